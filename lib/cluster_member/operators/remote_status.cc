#include "cluster_member/operators/remote_status.h"

#include <algorithm>
#include <utility>

#include "cluster/tagged_request.h"
#include "cluster_member/channels.h"
#include "config/call_tag.h"

namespace fulmar::cluster {
namespace {

/// A tool asks again after a second without an answer, so a silent one has left.
constexpr Duration kVisitorSilenceMax = seconds(3);
constexpr int kRemoteRequestsMax = 8;

}  // namespace

RemoteStatus::RemoteStatus(const MemberOptions& options, Client& client, OperatorAnswers& answers)
    : options_(options), client_(client), answers_(answers), requests_(client) {
    requests_.listen(own_addresses(options, &MemberAddress::ingress), kOperatorRequestStream);
}

int RemoteStatus::poll(Instant now, OperatorHandler& handler) {
    int work = requests_.open() + requests_.poll([&](Subscription& subscription) {
        return subscription.poll(
            [&](std::span<const std::byte> message, const Header& header) {
                const auto request = sbe::Decoder<RemoteRequest>::decode(message);
                if (request && header.is_unfragmented()) {
                    take(*request, call_tag_in<RemoteRequest>(message), now);
                }
            },
            kRemoteRequestsMax);
    });
    for (auto visitor = visitors_.begin(); visitor != visitors_.end();) {
        work += visitor->egress->poll();
        if (visitor->question && visitor->egress->is_connected() && visitor->egress->is_clear()) {
            answer(*visitor, *std::exchange(visitor->question, std::nullopt), now, handler);
            ++work;
        }
        if (visitor->egress->is_broken() || now - visitor->heard > kVisitorSilenceMax) {
            visitor = visitors_.erase(visitor);
        } else {
            ++visitor;
        }
    }
    return work;
}

void RemoteStatus::take(const sbe::Decoder<RemoteRequest>& request, std::int64_t call_tag, Instant now) {
    const std::string endpoint(request.data<"endpoint">());
    const std::string channel =
        "aeron:udp?endpoint=" + endpoint + "|term-length=64k|linger=0" + config::call_tag_parameter(call_tag);
    auto visitor = std::ranges::find(visitors_, channel, &Visitor::channel);
    if (visitor == visitors_.end()) {
        if (visitors_.size() >= kVisitorsMax || !is_plain_endpoint(endpoint)) {
            return;
        }
        visitor = visitors_.insert(
            visitor, Visitor{channel, std::make_unique<Egress>(client_, channel, kOperatorAnswerStream)});
    }
    const auto credentials = request.data<"credentials">();
    visitor->heard = now;
    visitor->question = Question{.correlation_id = request.get<"correlationId">(),
        .challenge_id = request.get<"challengeId">(),
        .verb = request.get<"verb">(),
        .first = request.get<"memberId">(),
        .credentials = {credentials.begin(), credentials.end()}};
}

void RemoteStatus::answer(Visitor& visitor, const Question& question, Instant now, OperatorHandler& handler) {
    if (!log_in(visitor, question, now)) {
        return;
    }
    const std::int64_t id = question.correlation_id;
    visitor.egress->post(
        is_question(question.verb)
            ? answers_.status(handler, {question.verb, id, question.first}, now)
            : answers_.outcome(id, {"commands are not taken over the network: run it with a member's --dir"}),
        {});
}

bool RemoteStatus::log_in(Visitor& visitor, const Question& question, Instant now) {
    using Kind = archive::Authenticator::Decision::Kind;
    archive::Authenticator* const authenticator = options_.authenticator;
    if (authenticator == nullptr) {
        return true;
    }
    const bool is_response = question.challenge_id != 0;
    if (is_response && question.challenge_id != visitor.login.challenged_id()) {
        return false;  // A newer challenge is on its way, or the tool begins again.
    }
    const auto decision = is_response
                              ? visitor.login.respond(question.credentials, now)
                              : visitor.login.begin(*authenticator, ++logins_, question.credentials, now);
    if (decision.kind == Kind::kChallenge) {
        visitor.egress->post<LoginChallenge>([&](auto& challenge) {
            challenge.template set<"correlationId">(question.correlation_id)
                .template set<"challengeId">(visitor.login.challenged_id());
            challenge.template data<"challenge">(decision.bytes);
        });
    } else if (decision.kind == Kind::kReject) {
        visitor.egress->post(
            answers_.outcome(question.correlation_id, {login_advice(!question.credentials.empty())}), {});
    }
    return decision.kind == Kind::kAccept;
}

}  // namespace fulmar::cluster
