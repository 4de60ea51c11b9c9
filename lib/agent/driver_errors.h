/// Where the driver's errors go: the distinct error log, the error counter, and to whoever prints new ones.
/// threads: record() from any agent.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "fulmar/error.h"
#include "observe/counters.h"
#include "observe/distinct_error_log.h"

namespace fulmar::agent {

/// Hears of each distinct error once. threads: called by the agent that met the error.
class ErrorListener {
  public:
    virtual ~ErrorListener() = default;
    virtual void on_new_error(ErrorCode code, std::string_view text) = 0;
};

/// What an error code means, in the words that a stock driver logs, since tools search for them.
[[nodiscard]] constexpr std::string_view describe(ErrorCode code) {
    switch (code) {
        case ErrorCode::kInvalidChannel: return "invalid channel";
        case ErrorCode::kUnknownSubscription: return "unknown subscription";
        case ErrorCode::kUnknownPublication: return "unknown publication";
        case ErrorCode::kChannelEndpoint: return "channel endpoint error";
        case ErrorCode::kUnknownCounter: return "unknown counter";
        case ErrorCode::kUnknownCommand: return "unknown command type id";
        case ErrorCode::kMalformedCommand: return "malformed command";
        case ErrorCode::kNotSupported: return "not supported";
        case ErrorCode::kUnknownHost: return "unknown host";
        case ErrorCode::kResourceTemporarilyUnavailable: return "resource temporarily unavailable";
        case ErrorCode::kStorageSpace: return "insufficient storage space";
        case ErrorCode::kImageRejected: return "image rejected";
        case ErrorCode::kPublicationRevoked: return "publication revoked";
        case ErrorCode::kUnknown:
        case ErrorCode::kNone:
        case ErrorCode::kGeneric: return "generic error, see message";
    }
    return "generic error, see message";
}

class DriverErrors {
  public:
    DriverErrors(observe::DistinctErrorLog* log, const observe::Counter& count, ErrorListener* listener)
        : log_(log), count_(count), listener_(listener) {}

    void record(ErrorCode code, std::string_view text, std::int64_t now_ms) {
        if (log(code, text, now_ms) == observe::DistinctErrorLog::Outcome::kNew && listener_ != nullptr) {
            listener_->on_new_error(code, text);
        }
    }
    /// A client asked for what cannot be. The client is told, and the driver itself has no error to report.
    void record_refusal(ErrorCode code, std::string_view text, std::int64_t now_ms) {
        std::string entry = "(-" + std::to_string(static_cast<std::int32_t>(code)) + ") ";
        entry += describe(code);
        entry += ": ";
        entry += text;
        (void)log(code, entry, now_ms);
    }
    /// Tools tell it from an error by its first word, and it is not counted as one.
    void record_warning(std::string_view text, std::int64_t now_ms) {
        (void)log_->record(
            static_cast<std::int32_t>(ErrorCode::kGeneric), "WARNING: " + std::string(text), now_ms);
    }

  private:
    observe::DistinctErrorLog::Outcome log(ErrorCode code, std::string_view text, std::int64_t now_ms) {
        count_.increment_shared();
        return log_->record(static_cast<std::int32_t>(code), text, now_ms);
    }

    observe::DistinctErrorLog* log_;
    observe::Counter count_;
    ErrorListener* listener_;
};

}  // namespace fulmar::agent
