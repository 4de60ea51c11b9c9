// Saying and hearing; what time does to a session is in session_watch.cc, waiting in session_wait.cc.
#include "cluster_client/session.h"

#include <algorithm>
#include <array>

#include "base/printable.h"
#include "cluster/session_details.h"
#include "cluster/used_log.h"
#include "fulmar/sbe/dispatch.h"

namespace fulmar::cluster_client {

using cluster::ReplyCode;

namespace {

/// What a cluster says to an open session, in its two schemas.
using OwnReceived = sbe::Messages<cluster::Reply, cluster::ReadReply>;
using AeronReceived =
    sbe::Messages<cluster::SessionMessageHeader, cluster::SessionEvent, cluster::NewLeaderEvent>;

static_assert(sbe::encoded_length<cluster::Read> <= Session::kHeaderMax);
static_assert(sbe::encoded_length<cluster::SessionMessageHeader> <= Session::kHeaderMax);

/// Offers a message of type M, whose fields `fill` sets, with the application's bytes behind it.
template <class M, class Fill>
OfferResult offer_with(ExclusivePublication& publication, std::span<const std::byte> bytes, Fill&& fill) {
    std::array<std::byte, sbe::encoded_length<M>> buffer;
    sbe::Encoder<M> encoder(buffer);
    fill(encoder);
    const std::array<std::span<const std::byte>, 2> pieces{*encoder.finish(), bytes};
    return offer(publication, pieces);
}

/// The application's bytes, which follow a message's block.
template <class M>
std::span<const std::byte> rest_of(std::span<const std::byte> message, const sbe::Decoder<M>& decoded) {
    return message.subspan(decoded.encoded_length());
}

}  // namespace

/// Messages to this session; others may share the stream.
struct Session::Receiver {
    Session* session;
    std::span<const std::byte> message;

    /// A session outlives a recovery, and the old cluster may still answer it.
    template <class M>
    [[nodiscard]] bool is_ours(const sbe::Decoder<M>& decoded) const {
        const std::int64_t term = decoded.template get<"leadershipTermId">();
        const std::int64_t known = session->leader_.leadership_term_id;
        return decoded.template get<"clusterSessionId">() == session->id_ &&
               (term == known || !cluster::is_term_after_cut(term, known));
    }
    void operator()(const sbe::Decoder<cluster::Reply>& reply) const {
        if (is_ours(reply)) {
            session->on_reply(reply, rest_of(message, reply));
        }
    }
    void operator()(const sbe::Decoder<cluster::ReadReply>& answer) const {
        if (is_ours(answer)) {
            session->on_answer(answer, rest_of(message, answer));
        }
    }
    void operator()(const sbe::Decoder<cluster::SessionMessageHeader>& header) const {
        if (is_ours(header)) {
            session->heard_of(header.get<"leadershipTermId">());
            session->call_handler(session->init_.options.on_message,
                ClusterEgress{rest_of(message, header), header.get<"timestamp">()});
        }
    }
    void operator()(const sbe::Decoder<cluster::SessionEvent>& event) const {
        if (is_ours(event)) {
            session->on_event(event);
        }
    }
    void operator()(const sbe::Decoder<cluster::NewLeaderEvent>& event) const {
        if (is_ours(event)) {
            session->on_new_leader(event);
        }
    }
};

Session::Session(SessionInit init)
    : init_(std::move(init)),
      id_(init_.opening.session_id),
      leader_(init_.opening.leader),
      to_leader_(init_.opening.member) {
    stream_max_ = static_cast<std::size_t>(to_leader_->publication->max_message_length()) - kHeaderMax;
    max_length_ = std::min(stream_max_, init_.opening.command_max);
    frame_length_ = static_cast<std::size_t>(to_leader_->publication->max_payload_length());
    const Instant now = init_.client->now();
    watched_at_ = well_at_ = said_at_ = now;
}

Session::~Session() {
    if (!ended_) {
        say_goodbye();
    }
}

std::size_t Session::max_reply_length() const {
    static_assert(sbe::encoded_length<cluster::ReadReply> <= sbe::encoded_length<cluster::Reply>);
    return static_cast<std::size_t>(term::message_length_max(init_.opening.egress_term_length)) -
           sbe::encoded_length<cluster::Reply>;
}

std::string Session::ingress_endpoints() const {
    std::vector<MemberEndpoint> members = init_.ingress->endpoints(leader_.member_id);
    for (const MemberEndpoint& other : init_.opening.others) {
        if (members.size() < kMembersMax &&
            std::ranges::count(members, other.member_id, &MemberEndpoint::member_id) == 0) {
            members.push_back(other);
        }
    }
    return init_.options.ingress_endpoints.empty() ? "" : endpoints_text(members);
}

int Session::poll(Instant now, int fragments_max) {
    if (ended_ || is_in_handler_) {
        return 0;
    }
    const int received = init_.egress->poll(assembler_, fragments_max);
    if (ended_) {
        return received;
    }
    flush();
    if (now >= watch_at_) {
        watch(now);
    }
    return received;
}

SendResult Session::say(OpenMessages& messages, std::span<const std::byte> message) {
    if (ended_) {
        return SendResult::closed();
    }
    // A question takes no place in the log.
    if (message.size() > max_length_ && (&messages == &commands_ || message.size() > stream_max_)) {
        return SendResult::bad_length();
    }
    if (messages.is_full()) {
        return SendResult::back_pressured();
    }
    const std::uint64_t number = messages.add(message);
    flush();
    return SendResult::taken(number);
}

OfferResult Session::offer(std::span<const std::byte> message) {
    if (ended_) {
        return OfferResult(OfferResult::kClosed);
    }
    if (to_leader_ == nullptr || to_leader_->publication == nullptr) {
        return OfferResult(OfferResult::kNotConnected);
    }
    const OfferResult result =
        offer_with<cluster::SessionMessageHeader>(*to_leader_->publication, message, [&](auto& header) {
            header.template set<"leadershipTermId">(leader_.leadership_term_id);
            header.template set<"clusterSessionId">(id_);
        });
    has_said_ = has_said_ || result.is_ok();
    return result;
}

OfferResult Session::offer_as_is(term::Buffers pieces) {
    if (ended_) {
        return OfferResult(OfferResult::kClosed);
    }
    if (to_leader_ == nullptr || to_leader_->publication == nullptr) {
        return OfferResult(OfferResult::kNotConnected);
    }
    return cluster_client::offer(*to_leader_->publication, pieces);
}

void Session::flush() {
    if (to_leader_ != nullptr && !is_asking_) [[likely]] {
        return flush_to(*to_leader_);
    }
    for (const auto& member : init_.ingress->members()) {
        flush_to(*member);
    }
}

void Session::flush_to(IngressMember& member) {
    if (member.publication == nullptr) {
        return;
    }
    const auto flush_all = [&](const OpenMessages& messages, std::uint64_t& next, auto&& offer_one) {
        next = std::max(next, messages.first());
        while (next < messages.next() && (!messages.is_open(next) || offer_one(next))) {
            ++next;
        }
    };
    flush_all(
        commands_, member.next_command, [&](std::uint64_t number) { return offer_command(member, number); });
    flush_all(questions_, member.next_question,
        [&](std::uint64_t number) { return offer_question(member, number); });
}

bool Session::offer_command(IngressMember& member, std::uint64_t number) {
    const OfferResult result =
        offer_with<cluster::Command>(*member.publication, commands_.message(number), [&](auto& command) {
            command.template set<"leadershipTermId">(leader_.leadership_term_id);
            command.template set<"clusterSessionId">(id_);
            command.template set<"sequence">(number);
            command.template set<"acknowledged">(commands_.first() - 1);
        });
    has_said_ = has_said_ || result.is_ok();
    return result.is_ok();
}

bool Session::offer_question(IngressMember& member, std::uint64_t number) {
    const OfferResult result =
        offer_with<cluster::Read>(*member.publication, questions_.message(number), [&](auto& question) {
            question.template set<"leadershipTermId">(leader_.leadership_term_id);
            question.template set<"clusterSessionId">(id_);
            question.template set<"correlationId">(static_cast<std::int64_t>(number));
        });
    has_said_ = has_said_ || result.is_ok();
    return result.is_ok();
}

void Session::on_message(std::span<const std::byte> message) {
    if (ended_) {
        return;
    }
    const Receiver receiver{this, message};
    const auto own = sbe::read_header<cluster::CommandSchema>(message);
    if (!own && companion_ != nullptr && own.error().fault == sbe::Fault::kWrongSchema &&
        own.error().have == companion_->schema_id()) {
        return companion_->on_message(message);
    }
    const sbe::Error error =
        own ? sbe::dispatch<OwnReceived>(message, receiver) : sbe::dispatch<AeronReceived>(message, receiver);
    // Later versions may send what we do not know; the rest has to be right.
    if (error && error.fault != sbe::Fault::kWrongTemplate) {
        report(
            {ClusterErrorCode::kRefused, "the cluster sent an invalid message: " + std::string(error.member) +
                                             ": " + std::string(to_string(error.fault))});
    }
}

void Session::on_reply(const sbe::Decoder<cluster::Reply>& reply, std::span<const std::byte> bytes) {
    const ReplyCode code = reply.get<"code">();
    if (code == ReplyCode::kUnknown) {
        return end_as_unknown();
    }
    heard_of(reply.get<"leadershipTermId">());
    const std::uint64_t number = reply.get<"sequence">();
    if (!commands_.is_open(number)) {
        return;  // said twice, answered twice
    }
    if (code == ReplyCode::kFull) {
        // All replies before it have come; saying so with the command makes room for it.
        if (number == commands_.first() && to_leader_ != nullptr) {
            to_leader_->rewind();
        }
        return;
    }
    const ClusterReply heard{number,
        code == ReplyCode::kOk ? ClusterOutcome::kOk : ClusterOutcome::kForgotten, reply.get<"position">(),
        bytes};
    if (number != commands_.first()) {
        return commands_.keep_reply(heard);
    }
    commands_.settle(number);
    deliver(commands_, heard);
    while (commands_.has_reply()) {
        deliver(commands_, commands_.take_reply());
    }
}

void Session::on_answer(const sbe::Decoder<cluster::ReadReply>& answer, std::span<const std::byte> bytes) {
    const ReplyCode code = answer.get<"code">();
    if (code == ReplyCode::kUnknown) {
        return end_as_unknown();
    }
    const auto number = static_cast<std::uint64_t>(answer.get<"correlationId">());
    if ((code != ReplyCode::kOk && code != ReplyCode::kFailed) || !questions_.is_open(number)) {
        return;  // of who does not lead: as if nobody had answered
    }
    heard_of(answer.get<"leadershipTermId">());
    questions_.settle(number);
    const ClusterOutcome outcome = code == ReplyCode::kOk ? ClusterOutcome::kOk : ClusterOutcome::kFailed;
    deliver(questions_, {number, outcome, answer.get<"position">(), bytes});
}

void Session::on_event(const sbe::Decoder<cluster::SessionEvent>& event) {
    if (event.get<"code">() != cluster::EventCode::kClosed) {
        return;
    }
    const std::string_view detail = event.data<"detail">();
    const EndReason reason = cluster::session_detail::end_reason_in(detail);
    end(reason, {ClusterErrorCode::kNotConnected,
                    "the cluster ended the session: '" + base::printable(detail) + "'"});
}

void Session::end_as_unknown() {
    end(EndReason::kDeclaredGone,
        {ClusterErrorCode::kNotConnected, "the cluster does not know this session any more"});
}

void Session::on_new_leader(const sbe::Decoder<cluster::NewLeaderEvent>& event) {
    const ClusterLeader told{event.get<"leaderMemberId">(), event.get<"leadershipTermId">()};
    const bool is_known = told.leadership_term_id == leader_.leadership_term_id && to_leader_ != nullptr;
    if (told.leadership_term_id < leader_.leadership_term_id || is_known) {
        return;
    }
    if (const Status learnt = init_.ingress->learn(event.data<"ingressEndpoints">()); !learnt) {
        report({ClusterErrorCode::kRefused,
            "a new leader sent an invalid list of members: " + learnt.error().message});
    }
    leader_ = told;
    to_leader_ = init_.ingress->find(told.member_id);
    has_heard_ = true;
    if (to_leader_ == nullptr) {
        return report({ClusterErrorCode::kRefused,
            "member " + std::to_string(told.member_id) + " leads, but its ingress address is unknown"});
    }
    // What is open goes there at once, in order.
    is_asking_ = false;
    to_leader_->rewind();
    flush();
    if (companion_ != nullptr) {
        companion_->on_new_leader();
    }
    call_handler(init_.options.on_new_leader, leader_);
}

void Session::heard_of(std::int64_t leadership_term_id) {
    if (leadership_term_id < leader_.leadership_term_id) {
        return;  // the last words of an earlier leader
    }
    has_heard_ = true;
    if (leadership_term_id > leader_.leadership_term_id) {
        // A leader of whom we were not told: all members hear us until we are.
        leader_ = {-1, leadership_term_id};
        to_leader_ = nullptr;
        watch_at_ = {};
    }
}

void Session::deliver(const OpenMessages& of, const ClusterReply& reply) {
    if (awaited_.of == &of && awaited_.number == reply.number) {
        awaited_.of = nullptr;
        awaited_.outcome = reply.outcome;
        awaited_.answer = {reply.position, {reply.bytes.begin(), reply.bytes.end()}};
        return;
    }
    call_handler(&of == &commands_ ? init_.options.on_reply : init_.options.on_answer, reply);
}

}  // namespace fulmar::cluster_client
