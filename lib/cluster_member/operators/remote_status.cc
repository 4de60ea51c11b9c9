#include "cluster_member/operators/remote_status.h"

#include <algorithm>
#include <utility>

#include "cluster/command_record.h"
#include "cluster/member_record_schema.h"
#include "cluster/tagged_request.h"
#include "cluster_member/channels.h"
#include "cluster_member/peers.h"
#include "config/advice.h"
#include "config/call_tag.h"

namespace fulmar::cluster {
namespace {

/// A tool asks again after a second without an answer, so a silent one has left.
constexpr Duration kVisitorSilenceMax = seconds(3);
constexpr int kRemoteRequestsMax = 8;

}  // namespace

RemoteStatus::RemoteStatus(
    const MemberOptions& options, Client& client, OperatorAnswers& answers, OperatorCommands& commands)
    : options_(options), client_(client), answers_(answers), commands_(commands), requests_(client) {
    requests_.listen(own_channels(options, &MemberAddress::ingress), kOperatorRequestStream);
}

int RemoteStatus::poll(Instant now, OperatorHandler& handler) {
    int work = requests_.open() +
               requests_.poll_images(
                   [&](const Image& image, std::span<const std::byte> message, const Header& header) {
                       const auto request = sbe::Decoder<RemoteRequest>::decode(message);
                       if (request && header.is_unfragmented() && !handler.lacks_logins()) {
                           take(*request, message, image, now);
                       }
                   },
                   kRemoteRequestsMax);
    for (auto visitor = visitors_.begin(); visitor != visitors_.end();) {
        work += visitor->egress->poll();
        if (visitor->question && visitor->egress->is_connected() && visitor->egress->is_clear() &&
            (!is_question(visitor->question->verb) || !visitor->question->role_refusal.empty() ||
                OperatorAnswers::prepare(handler, visitor->question->verb, visitor->question->member_id))) {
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

void RemoteStatus::take(const sbe::Decoder<RemoteRequest>& request, std::span<const std::byte> message,
    const Image& image, Instant now) {
    const LinkPeer* const peer = image.peer();
    const std::string endpoint(request.data<"endpoint">());
    const std::string channel = "aeron:udp?endpoint=" + endpoint + "|term-length=64k|linger=0" +
                                config::call_tag_parameter(call_tag_in<RemoteRequest>(message)) +
                                owner_parameter(options_, peer_name(peer));
    auto visitor = std::ranges::find(visitors_, channel, &Visitor::channel);
    if (visitor == visitors_.end()) {
        if (visitors_.size() >= kVisitorsMax || !is_plain_endpoint(endpoint) ||
            std::ranges::count(visitors_, image.correlation_id(), &Visitor::image_id) >=
                kVisitorsOfImageMax) {
            return;
        }
        visitor = visitors_.insert(
            visitor, Visitor{channel, std::make_unique<Egress>(client_, channel, kOperatorAnswerStream),
                         image.correlation_id()});
    }
    const auto credentials = request.data<"credentials">();
    // Nothing else of the rest is kept, so that a visitor cannot name the command's author.
    const auto rest = message.subspan(request.encoded_length());
    const auto wanted = sbe::Decoder<SeatWanted>::decode(rest);
    const auto address_request = rest.first(wanted ? wanted->encoded_length() : 0);
    const Right needed = is_question(request.get<"verb">()) ? Right::kRead : Right::kCommand;
    visitor->heard = now;
    visitor->question = Question{.correlation_id = request.get<"correlationId">(),
        .challenge_id = request.get<"challengeId">(),
        .verb = request.get<"verb">(),
        .member_id = request.get<"memberId">(),
        .credentials = {credentials.begin(), credentials.end()},
        .address_request = {address_request.begin(), address_request.end()},
        .role_refusal = has_right(peer, needed) ? "" : explain_role(*peer, needed)};
}

void RemoteStatus::answer(Visitor& visitor, const Question& question, Instant now, OperatorHandler& handler) {
    if (!question.role_refusal.empty()) {
        return visitor.egress->post(answers_.outcome(question.correlation_id, {question.role_refusal}), {});
    }
    const auto principal = log_in(visitor, question, now);
    if (!principal) {
        return;
    }
    const std::int64_t id = question.correlation_id;
    if (is_question(question.verb)) {
        visitor.egress->post(answers_.status(handler, {question.verb, id, question.member_id}, now), {});
    } else if (options_.remote_commands && options_.is_admin(*principal)) {
        give(visitor, question, *principal, now, handler);
    } else {
        const std::string member = "member " + std::to_string(options_.id);
        const std::string why =
            options_.remote_commands
                ? "only the `admins` of " + member + " may do this: log in as one of them"
                : member +
                      " takes no commands over the network: give it `admins` and `remote-commands = true`";
        visitor.egress->post(answers_.outcome(id, {why + ", or run the command on its machine with --dir " +
                                                      config::shell_word(client_.dir())}),
            {});
    }
}

void RemoteStatus::give(Visitor& visitor, const Question& question, std::span<const std::byte> principal,
    Instant now, OperatorHandler& handler) {
    visitor.given = Given{question.correlation_id, client_.next_correlation_id()};
    std::vector<std::byte> command(sbe::encoded_length<OperatorRequest>);
    sbe::Encoder<OperatorRequest>(command)
        .set<"correlationId">(visitor.given->own_id)
        .set<"verb">(question.verb)
        .set<"memberId">(question.member_id);
    for (const std::vector<std::byte>& part : {question.address_request, encode_login_author(principal)}) {
        command.insert(command.end(), part.begin(), part.end());
    }
    commands_.take(command, now, handler);
}

bool RemoteStatus::on_outcome(std::int64_t correlation_id, const CommandOutcome& outcome) {
    const auto visitor = std::ranges::find_if(visitors_,
        [correlation_id](const Visitor& each) { return each.given && each.given->own_id == correlation_id; });
    if (visitor != visitors_.end()) {
        visitor->egress->post(answers_.outcome(visitor->given->correlation_id, outcome), {});
    }
    return visitor != visitors_.end();
}

std::optional<std::vector<std::byte>> RemoteStatus::log_in(
    Visitor& visitor, const Question& question, Instant now) {
    using Kind = archive::Authenticator::Decision::Kind;
    archive::Authenticator* const authenticator = options_.authenticator;
    if (authenticator == nullptr) {
        return std::vector<std::byte>();
    }
    const bool is_response = question.challenge_id != 0;
    if (is_response && question.challenge_id != visitor.login.challenged_id()) {
        return std::nullopt;  // A newer challenge is on its way, or the tool begins again.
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
        visitor.egress->post(answers_.outcome(question.correlation_id,
                                 {login_advice(options_, !question.credentials.empty())}),
            {});
    }
    return decision.kind == Kind::kAccept ? std::optional(decision.bytes) : std::nullopt;
}

}  // namespace fulmar::cluster
