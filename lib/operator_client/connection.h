/// Carries an operator's requests to one member, and the answers back. One request is open at a time.
///
/// Nothing in this module waits or reads a clock. The owner of a connection makes a call (calls.h), and polls
/// that call until it has a result.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "config/advice.h"
#include "config/advice_text.h"
#include "fulmar/time.h"
#include "operator_client/call_result.h"

namespace fulmar::operator_client {

/// How an operator reaches the members. A command that is advised to that operator must do the same.
struct Reach {
    std::string dir{};                   ///< a member's `driver-dir`, or empty if `options` are used
    std::vector<std::string> options{};  ///< such as `--members` and its value

    /// Returns a command without arguments in backquotes.
    [[nodiscard]] std::string advised(std::string verb) const {
        return config::advised({std::move(verb), {}, options}, dir);
    }
    /// Makes a member's text printable, and completes the commands in it.
    [[nodiscard]] std::string complete(std::string_view text) const {
        return options.empty() ? config::with_directory(base::printable(text), dir)
                               : config::with_members(base::printable(text), options);
    }
};

/// The fields of an OperatorRequest or a RemoteRequest. calls.h makes them from a question or a command.
struct Request {
    cluster::OperatorVerb verb = cluster::OperatorVerb::kStatus;
    std::int32_t member_id = -1;
    std::vector<std::byte> rest{};  ///< It follows the message.
};

class Connection {
  public:
    Connection(Duration timeout, Reach reach) : timeout_(timeout), reach_(std::move(reach)) {}
    virtual ~Connection() = default;
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    /// Opens a request. An earlier one is dropped.
    virtual void begin(const Request& request) = 0;
    /// Sends the open request when it can, and returns its answer once.
    [[nodiscard]] virtual CallProgress<AnswerBytes> poll(Instant now) = 0;
    /// Whether the member may have received the open request.
    [[nodiscard]] virtual bool may_have_arrived() const = 0;
    /// Returns the error for a request that has not been answered in time.
    [[nodiscard]] virtual CallError silence() const = 0;

    /// The time for each question, and for each command as a whole.
    [[nodiscard]] Duration timeout() const { return timeout_; }
    [[nodiscard]] const Reach& reach() const { return reach_; }

  protected:
    /// Every answer of a member begins with the correlation id of its request.
    [[nodiscard]] static std::optional<std::int64_t> correlation_of(std::span<const std::byte> answer) {
        constexpr std::size_t kAt = sbe::header_length<cluster::OperatorAnswer>;
        if (answer.size() < kAt + sizeof(std::int64_t)) {
            return std::nullopt;
        }
        return base::load_le<std::int64_t>(answer.data(), kAt);
    }

  private:
    const Duration timeout_;
    const Reach reach_;
};

}  // namespace fulmar::operator_client
