#include "operator_client/remote_connection.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cluster/tagged_request.h"
#include "connecting/connector.h"
#include "connecting/links.h"
#include "fulmar/sbe/encoder.h"
#include "operator_client/calls.h"

namespace fulmar::operator_client {
namespace {

using cluster_client::IngressMember;

/// A member that restarts, or that has too many visitors, loses a request.
constexpr Duration kAskAgainAfter = seconds(1);
/// After the first answer, the leader has this long to answer too.
constexpr Duration kFindLeaderTimeout = seconds(2);
constexpr std::int32_t kQuestionTermLength = 64 * 1024;

bool is_any_connected(const cluster_client::Ingress& streams) {
    return std::ranges::any_of(streams.members(), [](const auto& each) { return each->is_connected(); });
}

}  // namespace

Result<std::unique_ptr<RemoteConnection>> RemoteConnection::create(
    Client& client, ClusterClientOptions options, Reach reach) {
    FULMAR_TRY(channel, connecting::session_channel("--channel", options.egress_channel));
    options.term_length = kQuestionTermLength;
    auto connection =
        std::make_unique<RemoteConnection>(client, options, std::move(channel), std::move(reach));
    options.ingress_stream_id = cluster::kOperatorRequestStream;
    FULMAR_TRY(members, cluster_client::Ingress::create(client, options));
    connection->members_ = std::move(members);
    return connection;
}

RemoteConnection::RemoteConnection(
    Client& client, ClusterClientOptions options, config::ChannelUri channel, Reach reach)
    : Connection(options.message_timeout, std::move(reach)),
      client_(client),
      options_(std::move(options)),
      caller_(client, connecting::to_members(client, std::move(channel))),
      answers_(caller_.channel_to_subscribe(), cluster::kOperatorAnswerStream,
          [this](std::span<const std::byte> answer) { on_answer(answer); }) {}

CallProgress<Done> RemoteConnection::connect(Instant now, Duration wait_for_others) {
    if (!std::exchange(has_begun_, true)) {
        step_deadline_ = now + timeout();
    }
    if (endpoint_.empty()) {
        FULMAR_TRY(is_known, await_address());
        if (!is_known && now > step_deadline_) {
            return fail(
                ErrorCode::kGeneric, "the driver has not opened --channel in time: see `fulmar errors`");
        }
        if (!is_known) {
            return std::optional<Done>();
        }
        step_deadline_ = now + timeout();
    }
    return choose_best(now, wait_for_others);
}

Result<bool> RemoteConnection::await_address() {
    FULMAR_TRY(is_there, answers_.await_subscription(client_));
    FULMAR_TRY(is_known, is_there ? caller_.await_address(answers_.subscription()) : Result<bool>(false));
    if (!is_known) {
        return false;
    }
    endpoint_ = caller_.endpoint();
    if (endpoint_.empty()) {
        return fail(ErrorCode::kInvalidChannel, "--channel has no endpoint: give aeron:udp?endpoint=HOST:0");
    }
    return true;
}

CallProgress<Done> RemoteConnection::choose_best(Instant now, Duration wait_for_others) {
    const auto rank = [](const auto& each) {
        const MemberStatus& status = each.second;
        return std::tuple(status->get<"term">(), status->get<"isServing">(),
            status->get<"role">() == cluster::StatusRole::kLeader, status->get<"endPosition">());
    };
    for (const auto& member : members_->members()) {
        exchanges_.try_emplace(member->id, Exchange{request_for(sequencer::StatusQuestion{})});
    }
    FULMAR_TRY_VOID(poll_exchanges(now));
    auto found = statuses();
    if (!found) {
        // Another member's refusal does not undo the leader's answer.
        if (const auto best = heard_.find(chosen_);
            best != heard_.end() && best->second->get<"isServing">() != 0) {
            return std::optional(Done{});
        }
        return Unexpected{found.error()};
    }
    heard_ = *std::move(found);
    const bool is_over = now > step_deadline_;
    if (heard_.empty()) {
        if (is_over) {
            return Unexpected{why_nobody_answers()};
        }
        return std::optional<Done>();
    }
    const auto& [id, best] = *std::ranges::max_element(heard_, {}, rank);
    chosen_ = id;
    step_deadline_ = std::min(
        step_deadline_, now + (best->get<"isServing">() != 0 ? wait_for_others : kFindLeaderTimeout));
    if (now < step_deadline_ && heard_.size() != members_->members().size()) {
        return std::optional<Done>();
    }
    return std::optional(Done{});
}

bool RemoteConnection::choose(std::int32_t member) {
    const bool is_known = members_->find(member) != nullptr;
    chosen_ = is_known ? member : chosen_;
    return is_known;
}

void RemoteConnection::begin(const Request& request) {
    exchanges_ = {{chosen_, Exchange{request}}};
}

CallProgress<AnswerBytes> RemoteConnection::poll(Instant now) {
    FULMAR_TRY_VOID(poll_exchanges(now));
    const auto exchange = exchanges_.find(chosen_);
    if (exchange == exchanges_.end() || !exchange->second.answer) {
        return std::optional<AnswerBytes>();
    }
    return std::move(exchanges_.extract(exchange).mapped().answer);
}

Status RemoteConnection::poll_exchanges(Instant now) {
    members_->poll(now);
    if (const std::string trouble = members_->trouble(); !trouble.empty()) {
        return fail(ErrorCode::kGeneric, "no address of --members can be used: " + trouble);
    }
    for (auto& [id, exchange] : exchanges_) {
        IngressMember* member = members_->find(id);
        if (!exchange.answer && now >= exchange.send_at && member != nullptr && member->is_connected()) {
            FULMAR_TRY_VOID(send(*member, exchange, now));
        }
    }
    while (answers_.poll() > 0) {
    }
    const bool is_waiting = std::ranges::any_of(exchanges_, [this](const auto& each) {
        const IngressMember* member = members_->find(each.first);
        return !each.second.answer && member != nullptr && member->is_connected();
    });
    members_->poll_calls(caller_, answers_.subscription(), now, is_waiting);
    return failure_ ? Status(Unexpected{*failure_}) : Done{};
}

Status RemoteConnection::send(IngressMember& member, Exchange& exchange, Instant now) {
    const Request& request = exchange.request;
    const std::vector<std::byte> credentials = exchange.challenge_id != 0     ? exchange.response
                                               : options_.credentials.initial ? options_.credentials.initial()
                                                                              : std::vector<std::byte>();
    std::vector<std::byte> buffer(
        sbe::encoded_length<cluster::RemoteRequest> + endpoint_.size() + credentials.size());
    if (std::cmp_greater(buffer.size() + sizeof(std::int64_t) + request.rest.size(),
            member.publication->max_payload_length())) {
        return fail(ErrorCode::kGeneric, "the credentials do not fit into one packet: use a shorter secret");
    }
    exchange.correlation_id = exchange.correlation_id.value_or(client_.next_correlation_id());
    sbe::Encoder<cluster::RemoteRequest> to(buffer);
    to.set<"correlationId">(*exchange.correlation_id)
        .set<"challengeId">(exchange.challenge_id)
        .set<"memberId">(request.member_id)
        .set<"verb">(request.verb);
    to.data<"endpoint">(endpoint_);
    to.data<"credentials">(std::span<const std::byte>(credentials));
    auto tagged = cluster::with_call_tag<cluster::RemoteRequest>(*to.finish(), caller_.tag());
    tagged.insert(tagged.end(), request.rest.begin(), request.rest.end());
    if (member.publication->offer(std::span<const std::byte>(tagged)).is_ok()) {
        // A command whose answer is late may have been carried out.
        exchange.send_at = cluster::is_question(request.verb) ? now + kAskAgainAfter : Instant::never();
        exchange.challenge_id = 0;  // A repetition logs in from the beginning.
    }
    return Done{};
}

void RemoteConnection::on_answer(std::span<const std::byte> answer) {
    const auto found = std::ranges::find_if(exchanges_,
        [id = correlation_of(answer)](const auto& each) { return id && each.second.correlation_id == id; });
    if (found == exchanges_.end()) {
        return;
    }
    Exchange& exchange = found->second;
    const auto challenge = sbe::Decoder<cluster::LoginChallenge>::decode(answer);
    if (!challenge) {
        exchange.answer.emplace(answer.begin(), answer.end());
    } else if (options_.credentials.on_challenge) {
        exchange.challenge_id = challenge->get<"challengeId">();
        exchange.response = options_.credentials.on_challenge(challenge->data<"challenge">());
        exchange.send_at = {};
    } else {
        failure_ = {ErrorCode::kGeneric,
            "the members ask for more credentials: add the response as the third word of --credentials-file"};
    }
}

Result<std::map<std::int32_t, MemberStatus>> RemoteConnection::statuses() {
    std::map<std::int32_t, MemberStatus> found;
    for (const auto& [id, exchange] : exchanges_) {
        if (exchange.answer) {
            FULMAR_TRY(status, MemberStatus::read(*exchange.answer));
            for (const auto member : status->group<"members">()) {
                // A member without an address is refused, and stays unknown.
                (void)members_->learn(
                    std::to_string(member.get<"id">()) + "=" + std::string(member.data<"ingress">()));
            }
            found.emplace(id, std::move(status));
        }
    }
    return found;
}

std::string RemoteConnection::link_refusal() const {
    return connecting::refusal_during(client_, timeout());
}

CallError RemoteConnection::silence() const {
    return {CallCause::kSilence,
        "member " + std::to_string(chosen_) + " has stopped answering: try again" + link_refusal()};
}

CallError RemoteConnection::why_nobody_answers() const {
    const std::string refusal = link_refusal();
    if (is_any_connected(*members_)) {
        return {CallCause::kSilence,
            "no answer came to " + endpoint_ +
                ": give --channel an address of this machine that the members reach" + refusal};
    }
    return {CallCause::kSilence,
        "no member answers at " + options_.ingress_endpoints +
            (refusal.empty()
                    ? ": start the members, or correct --members; if they run, they are stopped or busy in a service's handler, so try a longer --timeout"
                    : refusal)};
}

}  // namespace fulmar::operator_client
