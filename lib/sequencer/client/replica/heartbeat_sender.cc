#include "sequencer/client/replica/heartbeat_sender.h"

#include <utility>

namespace fulmar::sequencer {

void HeartbeatSender::send(Instant now, std::vector<std::byte> request, Duration interval) {
    send_at_ = now + interval;
    question_.ask(cluster_client::VisitTarget::leader(), std::move(request));
}

std::optional<Result<HeartbeatAnswer, Ending>> HeartbeatSender::poll(Instant now) {
    using cluster::VisitFault;
    const auto result = question_.poll(now);
    if (!result) {
        return std::nullopt;
    }
    trouble_ = result->text;
    if (result->fault == VisitFault::kAgain || result->fault == VisitFault::kNotLeader ||
        result->fault == VisitFault::kUnreachable) {
        return std::nullopt;
    }
    if (auto answer = result->is_ok() ? decode_heartbeat_answer(result->bytes) : std::nullopt) {
        if (!is_canary_ && answer->needs_upgrade()) {
            trouble_ =
                "a leader of 0.5.0 serves a log below level 6: upgrade that member, or run `fulmar cluster upgrade` with its --dir";
            return std::nullopt;
        }
        return *std::move(answer);
    }
    send_at_ = now + kAfterRefusal;
    if (result->is_ok()) {
        return Unexpected{Ending(EndReason::kOther,
            "member " + std::to_string(result->member) + " has sent a malformed answer to a replica")};
    }
    const bool is_name_taken = result->fault == VisitFault::kRefused && !visitor_.error();
    return Unexpected{
        is_name_taken ? Ending(EndReason::kNameTaken, result->text) : question_.ending_of(*result)};
}

std::string HeartbeatSender::why_waiting() const {
    std::string why = question_.why_waiting();
    return why.empty() ? trouble_ : why;
}

}  // namespace fulmar::sequencer
