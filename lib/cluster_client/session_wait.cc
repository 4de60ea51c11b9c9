// Waiting for one reply while everything else goes on.
#include "base/printable.h"
#include "cluster_client/session.h"

namespace fulmar::cluster_client {

ClusterResult<ClusterAnswer> Session::await(OpenMessages& messages, std::span<const std::byte> message) {
    if (is_in_handler_) {
        return fail(ClusterErrorCode::kClient, "a handler must not wait; use send or read");
    }
    FULMAR_TRY_VOID(init_.client->check_may_wait());
    const Instant deadline = init_.client->now() + init_.options.message_timeout;
    FULMAR_TRY(number, say_until(messages, message, deadline));
    awaited_ = {&messages, number, std::nullopt, {}};
    while (!awaited_.outcome) {
        if (init_.client->now() >= deadline) {
            awaited_.of = nullptr;
            return Unexpected{timeout_error()};
        }
        wait_step();
    }
    const std::vector<std::byte>& bytes = awaited_.answer.bytes;
    const auto reason = [&bytes] {
        return base::printable({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
    };
    switch (*awaited_.outcome) {
        case ClusterOutcome::kOk: return std::move(awaited_.answer);
        case ClusterOutcome::kFailed:
            return fail(ClusterErrorCode::kRefused, "the question has no answer: " + reason());
        case ClusterOutcome::kForgotten:
            return fail(ClusterErrorCode::kUnknownOutcome,
                "the command was applied, but " +
                    (bytes.empty() ? "the cluster no longer has its reply" : reason()));
        case ClusterOutcome::kUnknown: break;
    }
    return fail(ClusterErrorCode::kUnknownOutcome, "its outcome is unknown: " + ended_->message);
}

ClusterResult<std::uint64_t> Session::say_until(
    OpenMessages& messages, std::span<const std::byte> message, Instant deadline) {
    for (;;) {
        const SendResult sent = say(messages, message);
        if (sent.is_ok()) {
            return sent.number();
        }
        if (sent.is_closed()) {
            return Unexpected{*ended_};
        }
        if (sent.is_bad_length()) {
            return fail(ClusterErrorCode::kClient,
                std::to_string(message.size()) + " bytes are more than the " + std::to_string(max_length_) +
                    " that a message may have; raise " +
                    (max_length_ < stream_max_ ? "the members' log-term-length" : "term_length"));
        }
        if (init_.client->now() >= deadline) {
            return fail(
                ClusterErrorCode::kClient, std::to_string(messages.size()) +
                                               " messages wait for replies, and none came; nothing was sent");
        }
        wait_step();
    }
}

void Session::wait_step() {
    const int work = poll(init_.client->now());
    if (!init_.client->wait_step()) {
        waiter_.idle(work, next_due(init_.client->now()));
    }
}

ClusterError Session::timeout_error() const {
    std::string text = "no reply from the cluster within " +
                       std::to_string(init_.options.message_timeout.ns / 1'000'000) + " ms";
    if (to_leader_ == nullptr || !to_leader_->is_connected()) {
        text += ": it has no leader, or none that can be reached";
    } else if (commands_.first() == 1 && questions_.first() == 1) {
        text += ": a stock Aeron cluster knows neither commands nor questions, use offer";
    }
    return {ClusterErrorCode::kTimeout, std::move(text)};
}

}  // namespace fulmar::cluster_client
