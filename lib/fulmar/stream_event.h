/// The events of a stream or a topic: gaps, and publishers that come or go.
/// threads: values, no sharing.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace fulmar {

/// Why messages are missing. The numbers never change, and later versions may add causes.
enum class GapCause : std::uint8_t {
    kPurged = 1,       ///< Retention has deleted the messages.
    kNotRecorded = 2,  ///< The archive was away, or could not record.
    kBrokenOff = 3,    ///< The stream has stopped before its end, so messages may be missing.
    kDamaged = 4,      ///< The archive's disk no longer has what was recorded.
    kOverrun = 5,      ///< A raw subscription has dropped datagrams, and knows how many.
    kOutage = 6,       ///< The archive was away, and cannot tell whether anybody has published meanwhile.
    kMissed = 7,       ///< The port of a raw subscription may have lost datagrams about here.
};

/// Returns the cause's name, such as `PURGED`.
[[nodiscard]] constexpr std::string_view to_string(GapCause cause) {
    switch (cause) {
        case GapCause::kPurged: return "PURGED";
        case GapCause::kNotRecorded: return "NOT_RECORDED";
        case GapCause::kBrokenOff: return "BROKEN_OFF";
        case GapCause::kDamaged: return "DAMAGED";
        case GapCause::kOverrun: return "OVERRUN";
        case GapCause::kOutage: return "OUTAGE";
        case GapCause::kMissed: return "MISSED";
    }
    return "UNKNOWN";
}

/// A place in a stream at which messages are or may be missing.
struct Gap {
    GapCause cause = GapCause::kBrokenOff;  ///< why they are missing
    std::int32_t session_id = 0;            ///< of the publisher; 0 if it is not known
    std::int64_t position = 0;              ///< where the gap begins in that publisher's stream
    std::int64_t length = 0;                ///< in bytes of the stream, or else datagrams(); 0: not known
    std::string text{};                     ///< one line for a log

    /// Whether a raw subscription has had this loss.
    [[nodiscard]] bool is_raw() const { return cause == GapCause::kOverrun || cause == GapCause::kMissed; }
    /// Returns how many datagrams were lost: exactly for kOverrun, and at most for kMissed. Otherwise it is
    /// 0.
    [[nodiscard]] std::int64_t datagrams() const { return is_raw() ? length : 0; }
};

/// A publisher has come or gone.
struct PublisherChange {
    std::int32_t session_id = 0;  ///< identifies the publisher
    bool has_come = true;         ///< Otherwise it has gone.
    std::int64_t position = 0;    ///< where its stream begins or ends for this reader
};

/// Handlers of a stream's events. They run on the thread that polls, in order with the messages.
struct StreamHandlers {
    std::function<void(const Gap&)> on_gap{};  ///< Without it, a gap goes to the error handler.
    /// Called when a publisher comes or goes.
    std::function<void(const PublisherChange&)> on_publisher{};
};

}  // namespace fulmar
