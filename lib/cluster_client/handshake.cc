#include "cluster_client/handshake.h"

#include <algorithm>

#include "base/printable.h"
#include "base/semantic_version.h"
#include "client/hosts.h"
#include "cluster/history_notice.h"
#include "cluster/session_details.h"
#include "cluster_client/endpoints.h"
#include "config/aliases.h"
#include "config/call_tag.h"
#include "config/text.h"
#include "connecting/connector.h"
#include "connecting/links.h"
#include "fulmar/route.h"
#include "fulmar/sbe/dispatch.h"

namespace fulmar::cluster_client {

using cluster::EventCode;

namespace {

/// How long a member has to answer before another one is asked. A request that a member swallowed, because it
/// was about to lead no more, is answered by nobody.
constexpr Duration kAnswerWithin = seconds(1);

constexpr std::size_t kReasonMax = 1024;

using Received = sbe::Messages<cluster::SessionEvent, cluster::Challenge>;

/// Stock members do not say what their log takes.
std::size_t told_command_max(std::string_view detail) {
    const auto told = config::parse_int64(cluster::session_detail::command_max_in(detail));
    return told && *told > 0 ? static_cast<std::size_t>(*told) : SIZE_MAX;
}

/// Returns the id under which a redirect lists the member's address, if the client knows it by another id.
std::optional<MemberEndpoint> other_id_of(const IngressMember& member, std::string_view endpoints) {
    const auto told = parse_endpoints(endpoints);
    const auto channel = config::ChannelUri::parse(member.channel);
    if (!told || !channel) {
        return std::nullopt;
    }
    const auto found = std::ranges::find_if(
        *told, [&](const MemberEndpoint& each) { return channel->find("endpoint") == each.endpoint; });
    return found != told->end() && found->member_id != member.id ? std::optional(*found) : std::nullopt;
}

}  // namespace

/// Answers to our requests; other sessions may share the stream.
struct Handshake::Receiver {
    Handshake* handshake;
    std::span<const std::byte> message;

    void operator()(const sbe::Decoder<cluster::SessionEvent>& event) const {
        handshake->on_event(event, message.subspan(event.encoded_length()));
    }
    void operator()(const sbe::Decoder<cluster::Challenge>& challenge) const {
        handshake->on_challenge(challenge);
    }
};

ClusterResult<std::unique_ptr<Handshake>> Handshake::create(Client& client, ClusterClientOptions options) {
    FULMAR_TRY(egress_channel, connecting::session_channel("egress_channel", options.egress_channel));
    if (!egress_channel.find("term-length")) {
        egress_channel.set("term-length", std::to_string(options.term_length));
    }
    // A session's mark holds for both directions.
    for (const std::string_view alias : {config::kIdleAlias, config::kServiceAlias}) {
        if (config::has_alias(options.ingress_channel, alias) && !egress_channel.find("alias")) {
            egress_channel.set("alias", std::string(alias));
        }
    }
    FULMAR_TRY(ingress, Ingress::create(client, options));
    return std::make_unique<Handshake>(
        client, std::move(options), std::move(ingress), std::move(egress_channel));
}

Handshake::Handshake(Client& client, ClusterClientOptions options, std::unique_ptr<Ingress> ingress,
    config::ChannelUri egress_channel)
    : client_(client),
      options_(std::move(options)),
      ingress_(std::move(ingress)),
      egress_(std::move(egress_channel), options_.egress_stream_id,
          [this](std::span<const std::byte> message) { on_message(message); }) {}

void Handshake::receive_at(const std::string& endpoint) {
    egress_.channel().set("endpoint", endpoint);
    options_.egress_channel = "aeron:udp?endpoint=" + endpoint;
    if (options_.egress_channel == kLocalChannel) {
        egress_.channel().erase("gtag");  // Loopback has no NAT.
    }
}

std::string_view Handshake::step() const {
    switch (step_) {
        case Step::kSubscription: return "the subscription to the egress channel";
        case Step::kPort: return "the port of the egress channel";
        case Step::kMember: return redirect_ ? "the cluster's leader" : "a member of the cluster";
        case Step::kAnswer: return "the answer to the connect request";
        case Step::kChallengeAnswer: return "the answer to the answered challenge";
        case Step::kSurvey: return "the histories of the other members";
        case Step::kDone: return "nothing";
    }
    return "nothing";
}

ClusterResult<bool> Handshake::advance(Instant now) {
    ingress_->poll(now);
    if (step_ > Step::kPort) {
        ingress_->poll_calls(
            *caller_, egress_.subscription(), now, asked_ != nullptr && step_ <= Step::kAnswer);
    }
    FULMAR_TRY(has_advanced, take_step(now));
    if (const std::string trouble = has_advanced ? "" : ingress_->trouble(); !trouble.empty()) {
        return fail(ClusterErrorCode::kClient, "connect: no stream to any member: " + trouble);
    }
    return has_advanced;
}

ClusterResult<bool> Handshake::take_step(Instant now) {
    switch (step_) {
        case Step::kSubscription: return await_subscription();
        case Step::kPort: return await_port();
        case Step::kMember: return ask_member(now);
        case Step::kAnswer:
        case Step::kChallengeAnswer: return await_answer(now);
        case Step::kSurvey: return await_survey(now);
        case Step::kDone: return false;
    }
    return false;
}

ClusterResult<bool> Handshake::await_subscription() {
    if (caller_ == nullptr) {
        caller_ =
            std::make_unique<connecting::Caller>(client_, connecting::to_members(client_, egress_.channel()));
        egress_.channel() = caller_->channel_to_subscribe();
    }
    FULMAR_TRY(is_there, egress_.await_subscription(client_));
    step_ = is_there ? Step::kPort : step_;
    return is_there;
}

ClusterResult<bool> Handshake::await_port() {
    FULMAR_TRY(is_known, caller_->await_address(egress_.subscription()));
    if (!is_known) {
        return false;
    }
    step_ = Step::kMember;
    return true;
}

ClusterResult<bool> Handshake::ask_member(Instant now) {
    if (redirect_ && now >= ask_again_at_) {
        redirect_.reset();  // who was said to lead is not there
    }
    IngressMember* member = choose_member();
    if (member == nullptr) {
        return false;
    }
    FULMAR_TRY(was_taken, send_connect(*member));
    if (!was_taken) {
        return false;  // it has just connected, and has no window yet
    }
    asked_ = member;
    ask_again_at_ = now + kAnswerWithin;
    step_ = Step::kAnswer;
    return true;
}

IngressMember* Handshake::choose_member() {
    if (redirect_ && !known_->survey.shuns(*redirect_)) {
        IngressMember* leader = ingress_->find(*redirect_);
        return leader != nullptr && leader->is_connected() ? leader : nullptr;
    }
    const auto& members = ingress_->members();
    for (std::size_t tried = 0; tried < members.size(); ++tried) {
        IngressMember& member = *members[turn_++ % members.size()];
        if (member.is_connected() && !known_->survey.shuns(member.id)) {
            return &member;
        }
    }
    return nullptr;
}

ClusterResult<bool> Handshake::send_connect(IngressMember& member) {
    const connecting::Introduction own(options_.client_name, options_.credentials);
    std::vector<std::byte> buffer(sbe::encoded_length<cluster::SessionConnectRequest> +
                                  caller_->address().size() + own.credentials.size() + own.info.size());
    sbe::Encoder<cluster::SessionConnectRequest> request(buffer);
    request.set<"correlationId">(requests_.emplace(client_.next_correlation_id(), &member).first->first);
    request.set<"responseStreamId">(options_.egress_stream_id);
    request.set<"version">(cluster::kClientProtocolVersion);
    request.data<"responseChannel">(caller_->address());
    request.data<"encodedCredentials">(std::span<const std::byte>(own.credentials));
    request.data<"clientInfo">(own.info);
    const std::span<const std::byte> encoded = *request.finish();
    const OfferResult sent = offer(*member.publication, {&encoded, 1});
    if (sent.is_bad_length()) {
        return fail(ClusterErrorCode::kClient, "connect: the credentials are longer than a message may be, " +
                                                   std::to_string(member.publication->max_message_length()) +
                                                   " bytes; raise term_length");
    }
    return sent.is_ok();
}

ClusterResult<bool> Handshake::await_answer(Instant now) {
    const int received = egress_.poll();
    if (failure_) {
        return Unexpected{*failure_};
    }
    if (received == 0 && now >= ask_again_at_) {
        redirect_.reset();
        step_ = Step::kMember;
        return true;
    }
    return received > 0;
}

/// The visitor holds its answer back until the survey has a verdict. Without one in time, the session stands.
ClusterResult<bool> Handshake::await_survey(Instant now) {
    const HistorySurvey& survey = known_->survey;
    if (visitor_ && survey.is_pending()) {
        (void)visitor_->poll(now);
        if (survey.is_pending() && !visitor_->take(hello_)) {
            return false;
        }
    }
    visitor_.reset();
    // The ingress drops its stream to a member that has been silent. The client then asks again.
    const bool has_stream = opened_.member->publication != nullptr;
    if (has_stream && survey.conflict().empty() && !survey.shuns(opened_.member->id)) {
        opened_.survey = survey.is_pending() ? HistorySurvey() : survey;
        step_ = Step::kDone;
        return true;
    }
    (void)opened_.member->tell<cluster::SessionCloseRequest>([this](auto& request) {
        request.template set<"leadershipTermId">(opened_.leader.leadership_term_id);
        request.template set<"clusterSessionId">(opened_.session_id);
    });
    if (!survey.conflict().empty()) {
        return fail(ClusterErrorCode::kRefused, "connect: " + survey.conflict());
    }
    requests_.clear();
    redirect_.reset();
    step_ = Step::kMember;
    return true;
}

void Handshake::on_notice(std::span<const std::byte> bytes) {
    if (const auto notice = sbe::Decoder<cluster::HistoryNotice>::decode(bytes)) {
        if (auto others = parse_endpoints(notice->data<"alike">())) {
            opened_.others = *std::move(others);
        }
    }
    const std::vector<MemberEndpoint> listed = ingress_->endpoints(opened_.member->id);
    known_->survey.on_notice(opened_.member->id, bytes, listed, client_.now());
    if (known_->survey.is_pending()) {
        const std::string endpoint(caller_->own().find("endpoint").value_or(""));
        visitor_.emplace(client_,
            Visitor::Options{.members = endpoints_text(listed),
                .channel = "aeron:udp?endpoint=" + endpoint + config::call_tag_parameter(caller_->tag()),
                .known = known_});
        hello_ = visitor_->ask(VisitTarget::any(), hello_request(), options_.message_timeout / 3);
    }
}

void Handshake::on_message(std::span<const std::byte> message) {
    // What is no answer to us is not ours to judge: the stream may carry other sessions.
    (void)sbe::dispatch<Received>(message, Receiver{this, message});
}

void Handshake::on_event(const sbe::Decoder<cluster::SessionEvent>& event, std::span<const std::byte> rest) {
    const std::int64_t id = event.get<"correlationId">();
    if (!requests_.contains(id)) {
        return;
    }
    const EventCode code = event.get<"code">();
    const bool is_last = id == requests_.rbegin()->first;
    if (code == EventCode::kOk) {
        const ClusterLeader leader{event.get<"leaderMemberId">(), event.get<"leadershipTermId">()};
        IngressMember* opener = is_last ? asked_ : ingress_->find(leader.member_id);
        opened_ = {event.get<"clusterSessionId">(), leader,
            nanoseconds(event.get<"leaderHeartbeatTimeoutNs">().value_or(0)),
            opener != nullptr && opener->publication != nullptr ? opener : asked_,
            told_command_max(event.data<"detail">())};
        on_notice(rest);
        step_ = Step::kSurvey;
        const std::int32_t version = event.get<"version">().value_or(0);
        if (version >> 16 != cluster::kClientProtocolVersion >> 16) {
            give_up({ClusterErrorCode::kRefused,
                "connect: the cluster speaks version " + base::semantic_version_text(version) +
                    " of the client protocol, " +
                    base::semantic_version_text(cluster::kClientProtocolVersion) + " is spoken here"});
        }
        return;
    }
    // An authenticator may take longer than kAnswerWithin.
    if (!is_last && (code != EventCode::kAuthenticationRejected || step_ > Step::kAnswer)) {
        return;
    }
    switch (code) {
        case EventCode::kOk: return;
        case EventCode::kRedirect: return on_redirect(event);
        case EventCode::kClosed:  // It leads no more, or its cluster is superseded. Another member may serve.
            turned_away_ = base::printable(event.data<"detail">());
            redirect_.reset();
            step_ = Step::kMember;
            return;
        case EventCode::kAuthenticationRejected:
            return give_up({ClusterErrorCode::kAuthenticationRejected,
                "connect: the cluster does not accept the credentials: " +
                    config::quoted(event.data<"detail">())});
        case EventCode::kError: break;
    }
    const std::string_view detail = event.data<"detail">().substr(0, kReasonMax);
    ClusterError refusal{
        ClusterErrorCode::kRefused, "connect: the cluster opens no session: " + base::printable(detail)};
    if (cluster::session_detail::is_at_session_limit(detail)) {
        refusal.code = ErrorCode::kResourceTemporarilyUnavailable;
    }
    give_up(std::move(refusal));
}

void Handshake::on_redirect(const sbe::Decoder<cluster::SessionEvent>& event) {
    const Status learnt = ingress_->learn(event.data<"detail">());
    if (!learnt) {
        return give_up({ClusterErrorCode::kRefused,
            "connect: redirected by a text that names no members: " + learnt.error().message});
    }
    redirect_ = event.get<"leaderMemberId">();
    // The client would ask the wrong member for as long as that leader lasts.
    if (const IngressMember* leader = ingress_->find(*redirect_);
        leader != nullptr && leader->id == *redirect_) {
        const std::string_view told = event.data<"detail">();
        if (const auto right = other_id_of(*leader, told)) {
            return give_up({ClusterErrorCode::kRefused,
                "connect: the member ids are wrong: " + right->endpoint + " is member " +
                    std::to_string(right->member_id) + ", not " + std::to_string(leader->id) +
                    "; list the members as the cluster does: " + base::printable(told)});
        }
    }
    was_redirected_ = true;
    ask_again_at_ = client_.now() + kAnswerWithin;
    step_ = Step::kMember;
}

void Handshake::on_challenge(const sbe::Decoder<cluster::Challenge>& challenge) {
    const auto request = requests_.find(challenge.get<"correlationId">());
    if (request == requests_.end() || request->second->publication == nullptr ||
        (std::next(request) != requests_.end() && step_ > Step::kAnswer)) {
        return;
    }
    asked_ = request->second;
    if (!options_.credentials.on_challenge) {
        return give_up({ClusterErrorCode::kAuthenticationRejected,
            "connect: the cluster asks for more credentials, and there is no credentials.on_challenge"});
    }
    const std::vector<std::byte> credentials =
        options_.credentials.on_challenge(challenge.data<"encodedChallenge">());
    std::vector<std::byte> buffer(sbe::encoded_length<cluster::ChallengeResponse> + credentials.size());
    sbe::Encoder<cluster::ChallengeResponse> response(buffer);
    response.set<"correlationId">(requests_.emplace(client_.next_correlation_id(), asked_).first->first);
    response.set<"clusterSessionId">(challenge.get<"clusterSessionId">());
    response.data<"encodedCredentials">(std::span<const std::byte>(credentials));
    const std::span<const std::byte> encoded = *response.finish();
    (void)offer(*asked_->publication, {&encoded, 1});
    // An authenticator may think for long, and asking anew would begin another session.
    ask_again_at_ = client_.now() + options_.message_timeout;
    step_ = Step::kChallengeAnswer;
}

ClusterError Handshake::timeout_error(std::string text) const {
    if (!turned_away_.empty()) {
        text += ": a member has turned the request away: " + turned_away_;
    } else if (step_ == Step::kMember) {
        text += ": nobody takes requests on " + ingress_->text() + "; is the cluster running there?";
    } else if (step_ == Step::kAnswer) {
        const auto member = config::ChannelUri::parse(asked_->channel);
        text += ": nothing came to " + caller_->address() +
                (member && client::may_be_unreachable(caller_->own(), *member)
                        ? ", a loopback address, which a member on another machine cannot reach; "
                          "set egress_channel to an address of this machine, or check that the cluster "
                          "has a leader"
                        : "; does the cluster have a leader, and can it reach that address?");
    }
    if (was_redirected_) {
        text +=
            " A member named a leader that opened no session: check that the leader can be reached and has a "
            "quorum, and that each address has its member's id";
    }
    ClusterError timeout{ClusterErrorCode::kTimeout, std::move(text)};
    if (step_ == Step::kSubscription) {
        timeout.code = ErrorCode::kResourceTemporarilyUnavailable;  // The client's own driver is slow.
    }
    return timeout;
}

std::unique_ptr<Session> Handshake::finish() {
    auto egress = egress_.take();
    const auto images = egress->images();  // once, because the conductor may empty the list at any time
    opened_.egress_term_length = images.empty() ? options_.term_length : images.back()->term_length();
    return std::make_unique<Session>(SessionInit{
        &client_, std::move(options_), std::move(ingress_), std::move(egress), opened_, std::move(caller_)});
}

}  // namespace fulmar::cluster_client
