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
    if (waits_for_older_ && result->fault == VisitFault::kUnsupported) {
        return std::nullopt;
    }
    if (Question::is_unsupported(*result)) {
        return HeartbeatAnswer{.standing = Standing::kFirstLevel};
    }
    if (result->fault == VisitFault::kAgain || result->fault == VisitFault::kNotLeader ||
        result->fault == VisitFault::kUnreachable) {
        return std::nullopt;
    }
    if (auto answer = result->is_ok() ? decode_heartbeat_answer(result->bytes) : std::nullopt) {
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
