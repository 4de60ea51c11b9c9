#include "sequencer/client/source_writer.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/plant.h"
#include "base/prng.h"
#include "client/link_state.h"
#include "client/own_placement.h"
#include "config/aliases.h"
#include "config/channel_uri.h"
#include "fulmar/sbe/dispatch.h"
#include "sequencer/client/ends.h"
#include "sequencer/order/eager_schema.h"
#include "sequencer/order/everybody.h"
#include "sequencer/order/group_copies.h"
#include "sequencer/order/long_answer.h"

namespace fulmar::sequencer {
namespace {

/// The open request is repeated, because a dying leader may lose it. The log records every copy that arrives.
constexpr Duration kOpenResendInterval = milliseconds(250);
constexpr Duration kReconnectPause = milliseconds(500);
constexpr Duration kReconnectSpreadMax = seconds(60);
constexpr std::size_t kNameMax = 255;
constexpr std::size_t kEagerPrefix = sbe::encoded_length<EagerBatch>;
/// The time that a replica gets to catch up before it sends to a new leader.
constexpr Duration kCatchUpTimeout = milliseconds(100);
/// The members keep two streams for each of thousands of gateways. Longer messages widen the ingress.
constexpr std::int32_t kInboxTermLength = 256 * 1024;
/// The egress streams of inboxes have ids from here to twice this.
constexpr std::int32_t kInboxStreamsFrom = 1 << 29;

EndReason reason_of(const ClusterError& failed_connect) {
    switch (failed_connect.cluster_code) {
        case ClusterErrorCode::kTimeout: return EndReason::kTimedOut;
        case ClusterErrorCode::kAuthenticationRejected: return EndReason::kAuthenticationRejected;
        case ClusterErrorCode::kRefused: return EndReason::kRefused;
        default: break;
    }
    return failed_connect.code == ErrorCode::kInvalidChannel ? EndReason::kInvalidOptions : EndReason::kOther;
}

}  // namespace

/// Filters the messages for this session. Other sessions may share the stream.
struct SourceWriter::Receiver {
    SourceWriter* writer;
    std::span<const std::byte> message;

    void operator()(const sbe::Decoder<Delivery>& delivery) const {
        if (delivery.get<"clusterSessionId">() == writer->session_->id() && writer->on_delivery_ &&
            delivery.get<"leadershipTerm">() == writer->leader_term()) {
            writer->session_->heard_of(writer->leader_term());
            writer->on_delivery_(delivery, message.subspan(delivery.encoded_length()));
        }
    }
    void operator()(const sbe::Decoder<InboxOffer>& offer) const {
        if (offer.get<"clusterSessionId">() == writer->session_->id() &&
            offer.get<"openId">() == writer->open_id_ && offer.data<"name">().size() <= kNameMax) {
            writer->log_term_length_ = offer.get<"logTermLength">();
            writer->is_tenant_ = offer.get<"isTenant">() != 0;
            writer->offered_name_ = offer.data<"name">();
        }
    }
    void operator()(const sbe::Decoder<OpenAnswer>& answer) const {
        if (answer.get<"clusterSessionId">() == writer->session_->id()) {
            writer->on_answer(answer);
        }
    }
    void operator()(const sbe::Decoder<OpenHistory>& history) const {
        if (history.get<"clusterSessionId">() == writer->session_->id() &&
            history.get<"openId">() == writer->open_id_) {
            writer->history_ = {history.get<"historyHigh">(), history.get<"historyLow">()};
            writer->answer_term_ = history.get<"term">();
        }
    }
    void operator()(const sbe::Decoder<Recipient>& recipient) const {
        if (recipient.get<"clusterSessionId">() == writer->session_->id() && !writer->opening_) {
            writer->recipient_ = recipient.get<"application">();
        }
    }
    void operator()(const sbe::Decoder<OpenRefusal>& refusal) const {
        if (refusal.get<"clusterSessionId">() == writer->session_->id() &&
            refusal.get<"openId">() == writer->open_id_) {
            writer->end({writer->refusal_reason_,
                "'" + writer->shown_name() + "' cannot write: " + std::string(refusal.data<"reason">())});
        }
    }
    void operator()(const sbe::Decoder<Denial>& denial) const {
        if (denial.get<"clusterSessionId">() == writer->session_->id() &&
            denial.get<"openId">() == writer->open_id_) {
            writer->on_denial(denial.get<"cause">());
        }
    }
    void operator()(const sbe::Decoder<Progress>& progress) const {
        if (progress.get<"clusterSessionId">() == writer->session_->id()) {
            writer->on_progress(progress, message);
        }
    }
};

int SourceWriter::poll(Instant now, int fragments_max) {
    FULMAR_SIM_ASSERT(!sender_ || (session_ != nullptr && opening_ && !error_),
        "only a healthy, opened source has a sender");
    FULMAR_SIM_ASSERT(
        session_ == nullptr || connector_ == nullptr, "a writer connects only without a session");
    FULMAR_SIM_ASSERT(error_.has_value() == (end_reason_ != EndReason::kNone), "every end has a reason");
    now_ = now;
    if (denial_.is_denied(now, session_ != nullptr) && !error_) [[unlikely]] {
        end({EndReason::kRefused,
            "'" + shown_name() +
                "' cannot write, because the cluster has denied this tenant: ask its operator for access"});
    }
    if (error_) {
        session_.reset();
        return 0;
    }
    if (session_ == nullptr) {
        return now >= connect_at_ ? connect() : 0;
    }
    const int work = session_->poll(now, fragments_max);
    if (error_) {
        session_.reset();  // the writer ended in a callback, when the session could not be destroyed
    } else if (!session_->is_open()) {
        on_session_end();
    } else if (sender_) {
        sender_->watch(now);
        if (confirmation_ == Confirmation::kRequested && now >= resend_at_) [[unlikely]] {
            send_open();
        }
        if (now >= placement_due_) [[unlikely]] {
            tell_placement();
        }
    } else if (now >= resend_at_) {
        send_open();
    }
    return work;
}

/// A member that is removed tells nobody of its successors, so the leader may be the only way to them.
void SourceWriter::note_leader() {
    const auto told = cluster_client::parse_endpoints(session_->ingress_endpoints());
    if (known_ == nullptr || !told) {
        return;
    }
    const auto leader =
        std::ranges::find(*told, session_->leader().member_id, &cluster_client::MemberEndpoint::member_id);
    if (leader != told->end()) {
        known_->note(*leader, options_.sequencer.members);
    }
}

void SourceWriter::tell_placement() {
    if (!placement_counter_) {
        placement_counter_ = client::own_placement_counter(client_);
    }
    const std::int32_t placement = client::placement_in(client_, *placement_counter_);
    if (placement == told_placement_ || send_control<RecipientAndState>([&](auto& message) {
            message.template set<"application">(recipient_).template set<"placement">(placement);
        })) {
        told_placement_ = placement;
        placement_due_ = now_ + seconds(1);  // Another thread may come to its core, or leave it.
    }
}

ClusterClientOptions SourceWriter::session_options() const {
    ClusterClientOptions session;
    session.ingress_endpoints =
        known_ != nullptr ? known_->endpoints(options_.sequencer.members) : options_.sequencer.members;
    session.egress_channel = options_.sequencer.channel;
    session.message_timeout = options_.sequencer.connect_timeout;
    session.credentials = options_.sequencer.credentials;
    session.client_name = options_.replica.empty() ? options_.name : options_.name + "/" + options_.replica;
    session.client_name.resize(std::min(session.client_name.size(), std::size_t{100}));
    if (options_.wants_inbox || client::own_link_role(client_.counters()) == LinkRole::kTenant) {
        session.term_length = kInboxTermLength;
        session.ingress_channel = "aeron:udp?alias=" + std::string(config::kIdleAlias);
        if (const auto own = config::ChannelUri::parse(session.egress_channel);
            own && own->find("term-length")) {
            session.ingress_channel += "|term-length=" + std::string(*own->find("term-length"));
        }
        // Gateways may share a port. With one stream id they would read, and hold up, each other's inboxes.
        session.egress_stream_id =
            kInboxStreamsFrom + static_cast<std::int32_t>(client_.next_correlation_id() % kInboxStreamsFrom);
    } else if (options_.kind == SourceKind::kGroup) {
        session.ingress_channel += "?alias=" + std::string(config::kServiceAlias);
    }
    return session;
}

int SourceWriter::connect() {
    if (connector_ == nullptr) {
        if (options_.name.empty() || std::max({options_.name.size(), options_.replica.size(),
                                         options_.application.size()}) > kNameMax) {
            end({options_.name.empty() ? EndReason::kInvalidOptions : EndReason::kTooLong,
                "a source's name must have 1 to 255 characters, and a replica's name at most 255"});
            return 0;
        }
        if (known_ != nullptr) {
            known_->note_all(options_.sequencer.members);
        }
        auto connector = cluster_client::Connector::create(client_, session_options());
        if (!connector) {
            end({EndReason::kInvalidOptions, connector.error()});
            return 0;
        }
        connector_ = std::move(*connector);
        connect_at_ = now_;
    }
    auto session = connector_->poll();
    if (!session) {
        connector_.reset();
        on_connect_failure(session.error());
        return 0;
    }
    if (*session == nullptr) {
        return 0;
    }
    FULMAR_ASSERT(!sender_, "a sender ends with its session");
    connector_.reset();
    connect_spread_ = {};
    session_ = std::move(*session);
    progress_term_ = std::min(progress_term_, leader_term());
    session_->set_companion(this);
    if (known_ != nullptr && !session_->survey().shunned().empty()) {
        known_->survey = session_->survey();  // The process reads from the cluster that it writes to.
    }
    note_leader();
    unanswered_ = 0;
    if (open_id_ == 0) {
        // Session ids are unique in a cluster, so no other source has the same seed.
        open_id_ = base::Prng(static_cast<std::uint64_t>(session_->id()), static_cast<std::uint64_t>(now_.ns))
                       .next() |
                   1;
    }
    send_open();
    return 1;
}

void SourceWriter::on_connect_failure(const ClusterError& why) {
    if (client_.is_closed()) {
        return end(without_driver(client_));
    }
    const EndReason reason = reason_of(why);
    const bool was_open = opening_ || options_.terms.after;
    const bool is_temporary = why.code == ErrorCode::kResourceTemporarilyUnavailable;
    // After an outage, the writers' earlier sessions count towards the limit until they time out.
    if (reason == EndReason::kRefused && is_temporary && was_open) {
        connect_at_ = now_ + kReconnectPause;
        return report(why);
    }
    const Duration took = std::min(now_ - connect_at_, options_.sequencer.connect_timeout);
    const bool is_driver_slow = reason == EndReason::kTimedOut
                                    ? is_temporary
                                    : reason == EndReason::kOther && why.code == ErrorCode::kGeneric &&
                                          (was_open || took == options_.sequencer.connect_timeout);
    if (is_driver_slow && options_.waits_for_cluster && options_.kind == SourceKind::kGateway) {
        // The driver still executes what has timed out. If its gateways all asked again at once, it would
        // never catch up.
        connect_spread_ = std::min(connect_spread_ + took, kReconnectSpreadMax);
        base::Prng random(static_cast<std::uint64_t>(client_.next_correlation_id()), open_id_);
        connect_at_ = now_ + kReconnectPause + nanoseconds(random.between(0, connect_spread_.ns));
        return report(why);
    }
    // A replica reconnects for as long as the cluster is away.
    const bool retries = (opening_ && options_.kind == SourceKind::kGroup) ||
                         (options_.waits_for_cluster && reason == EndReason::kTimedOut);
    if (retries && reason != EndReason::kAuthenticationRejected) {
        return report(why);
    }
    end({reason, Error{why.code, "'" + shown_name() + "' cannot write: " + why.message}});
}

void SourceWriter::confirm() {
    if (confirmation_ == Confirmation::kNotRequested) {
        confirmation_ = Confirmation::kRequested;
        resend_at_ = {};
        if (sender_) {
            send_open();
        }
    }
}

std::string_view SourceWriter::replica_or_step() const {
    if (options_.kind == SourceKind::kGroup) {
        return options_.replica;
    }
    if (!opening_) {
        return options_.needs_confirmation ? gateway_step::kTrial : "";
    }
    return sender_ ? gateway_step::kConfirm : gateway_step::kReturn;
}

void SourceWriter::send_open() {
    FULMAR_ASSERT(session_ != nullptr && open_id_ != 0, "an open request has a session and an id");
    FULMAR_ASSERT(options_.name.size() <= kNameMax && options_.replica.size() <= kNameMax,
        "the names were checked before connecting");
    std::array<std::byte, sbe::encoded_length<Opened> + 2 * kNameMax> buffer;
    sbe::Encoder<Opened> opening(buffer);
    opening.set<"clusterSessionId">(session_->id()).set<"openId">(open_id_).set<"kind">(options_.kind);
    opening.data<"name">(options_.name);
    opening.data<"replica">(replica_or_step());
    std::array<std::byte, sbe::encoded_length<OpenFor> + kNameMax> tail;
    sbe::Encoder<OpenFor> wish(tail);
    wish.set<"needsFreeName">(options_.terms.needs_free_name ? kPicksName : std::uint8_t{0});
    if (const auto& after = options_.terms.after) {
        wish.set<"afterEpoch">(after->epoch)
            .set<"historyHigh">(after->history.high)
            .set<"historyLow">(after->history.low);
    }
    wish.data<"application">(options_.application);
    const std::array<std::span<const std::byte>, 2> pieces{*opening.finish(), *wish.finish()};
    const bool asks_for_recipient = !opening_ && needs_recipient();
    if (session_->offer_as_is(std::span(pieces).first(asks_for_recipient ? 2 : 1)).is_ok()) {
        resend_at_ = now_ + kOpenResendInterval;
        opened_at_ = unanswered_ == 0 ? now_ : opened_at_;
        unanswered_ += sender_ ? 0 : 1;
    }
}

void SourceWriter::on_session_end() {
    const ClusterError why = *session_->error();
    session_.reset();
    sender_.reset();
    if (client_.is_closed()) {
        return end(without_driver(client_));
    }
    report(why);
}

void SourceWriter::on_message(std::span<const std::byte> message) {
    denial_.on_heard();
    // Unknown messages are ignored. They may come from a later version.
    (void)sbe::dispatch<sbe::Messages<Delivery, Progress, OpenAnswer, OpenRefusal, Denial, OpenHistory,
        Recipient, InboxOffer>>(message, Receiver{this, message});
}

void SourceWriter::on_denial(DenialCause cause) {
    switch (cause) {
        case DenialCause::kFenced: return end(fenced(options_.name));
        case DenialCause::kHalted: return end(halted(options_.name));
        case DenialCause::kGone: return end(given_up(options_.name));
        case DenialCause::kOtherHistory: return end(cut_off(options_.name));
        case DenialCause::kTooEarly:
            refusal_reason_ = options_.terms.needs_recipient ? EndReason::kTimedOut : EndReason::kRefused;
            break;
        case DenialCause::kNameTaken: refusal_reason_ = EndReason::kNameTaken; break;
    }
}

void SourceWriter::on_answer(const sbe::Decoder<OpenAnswer>& answer) {
    if (answer.get<"openId">() != open_id_ || error_) {
        return;
    }
    if (unanswered_ > 0) {
        --unanswered_;
    } else if (sender_ && confirmation_ == Confirmation::kRequested) {
        confirmation_ = Confirmation::kLogged;
    }
    if (sender_) {
        return;  // a duplicate answer to a repeated request
    }
    if (opening_ && opening_->id != answer.get<"source">()) {
        return end({EndReason::kOtherHistory,
            "the order no longer has the opening of '" + options_.name +
                "': the cluster was recovered, restored or replaced; start this process again"});
    }
    // Only a leader of 0.5.0 with an old log offers no inbox. The request is repeated.
    lacks_offer_ = options_.kind == SourceKind::kGateway && log_term_length_ == 0;
    if (lacks_offer_) {
        return;
    }
    const std::uint32_t epoch = answer.get<"epoch">();
    if (opening_ && options_.kind == SourceKind::kGateway && opening_->epoch != epoch) {
        return end(given_up(options_.name));
    }
    const std::uint64_t sequence = answer.get<"sequence">();
    if (end_if_lost(sequence + 1)) {
        return;
    }
    if (!opening_) {
        opening_ = Opening{answer.get<"source">(), epoch, sequence, answer.get<"previous">(),
            answer.get<"previousIndex">(), answer.get<"index">(), answer.get<"position">(), history_,
            answer_term_, recipient_, log_term_length_, is_tenant_};
        if (options_.terms.needs_free_name && !offered_name_.empty()) {
            options_.name = offered_name_;
        }
    }
    if (max_length_ == 0) {
        max_length_ = session_->message_length() - length_in_batch(0) - kBatchHeader;
    }
    sender_.emplace(outbox_, session_->frame_length() - (options_.is_eager ? kEagerPrefix : 0));
    sender_->on_progress(sequence + 1, sequence, now_);
    told_placement_ = 0;
    placement_due_ = {};
    round_trip_ = now_ - opened_at_;
    catch_up_to_ = sequence;
    catch_up_deadline_ = now_ + kCatchUpTimeout;
    sequenced_ = std::max(sequenced_, sequence);
}

void SourceWriter::on_progress(const sbe::Decoder<Progress>& progress, std::span<const std::byte> message) {
    const std::int64_t term = progress.get<"leadershipTerm">();
    if (!sender_ || progress.get<"source">() != opening_->id ||
        term < std::max(session_->leader().leadership_term_id, progress_term_)) {
        return;
    }
    session_->heard_of(term);
    if (progress.get<"epoch">() != opening_->epoch) {
        return end(fenced(options_.name));
    }
    if (end_if_lost(progress.get<"next">())) {
        return;
    }
    sender_->on_progress(progress.get<"next">(), progress.get<"sequenced">(), now_);
    if (term > progress_term_) {
        progress_term_ = term;
        catch_up_to_ = progress.get<"sequenced">();
    }
    sequenced_ = std::max(sequenced_, progress.get<"sequenced">());
    on_queue(message);
}

void SourceWriter::on_queue(std::span<const std::byte> progress) {
    const auto told = sbe::Decoder<ProgressAndQueue>::decode(progress);
    if (!told) {
        queue_ = {.share = 0};
        return;
    }
    queue_.hold = told->get<"hold">();
    queue_.share = told->get<"share">();
    queue_.wait = microseconds(told->get<"wait">());
    queue_.heard_at = now_;
    if (queue_.hold != Hold::kNone) {
        queue_.application = told->data<"application">().substr(0, kNameMax);
        sender_->on_held(now_);
        queue_.waited_at = queue_.awaits_turn(now_) ? now_ : queue_.waited_at;
    }
}

bool SourceWriter::end_if_lost(std::uint64_t next) {
    if (next > sequenced_ || options_.kind != SourceKind::kGateway) [[likely]] {
        return false;
    }
    end({EndReason::kOtherHistory,
        "the order had the messages of '" + options_.name + "' up to number " + std::to_string(sequenced_) +
            ", and now lacks them from number " + std::to_string(next) +
            " on: the cluster was recovered or restored; open the gateway again with its bookmark"});
    return true;
}

void SourceWriter::on_new_leader() {
    note_leader();
    told_placement_ = 0;
    placement_due_ = {};
    queue_.hold = Hold::kNone;
    unanswered_ = 0;
    resend_at_ = {};
    if (sender_) {
        sender_->on_new_leader(now_);
        if (session_->leader().leadership_term_id > progress_term_) {
            catch_up_to_.reset();
        }
        catch_up_deadline_ = now_ + kCatchUpTimeout;
    } else {
        send_open();
    }
}

int SourceWriter::send(bool is_last_call, Uncommitted read) {
    is_widening_ = false;
    if (!is_open() || must_catch_up()) {
        return 0;
    }
    int sent = 0;
    while (const auto batch = sender_->next(is_last_call)) {
        std::array<std::byte, kEagerPrefix + kBatchHeader> prefixed;
        std::span<std::byte> head = std::span(prefixed).last(kBatchHeader);
        sbe::Encoder<BatchRequest> encoder(head);
        const CopySums copies = options_.kind == SourceKind::kGroup
                                    ? CopySums::of(outbox_, batch->sequence, batch->count)
                                    : CopySums();
        copies.write(encoder);
        encoder.set<"clusterSessionId">(session_->id())
            .set<"sequence">(batch->sequence)
            .set<"cause">(batch->cause)
            .set<"source">(opening_->id)
            .set<"count">(batch->count)
            .set<"epoch">(opening_->epoch);
        if (batch->is_of_timers) [[unlikely]] {
            mark_as_of_timers(head);
        } else if (batch->messages.size() > length_in_batch(max_length_) && is_last_answer(batch->sequence))
            [[unlikely]] {
            mark_as_last_answer(head);
        }
        if (read.term != 0) [[unlikely]] {
            // The longest messages leave no room for the prefix. Each is a batch of its own, and waits.
            if (batch->count > 1 || batch->messages.size() + kEagerPrefix <= length_in_batch(max_length_)) {
                head = prefixed;
                sbe::Encoder<EagerBatch>(head).set<"leadershipTerm">(read.term);
            } else if (batch->cause > read.after_index) {
                break;
            }
        }
        const std::array<std::span<const std::byte>, 2> pieces{head, batch->messages};
        OfferResult result = session_->offer_as_is(pieces);
        if (result.is_bad_length()) [[unlikely]] {
            result = offer_long(pieces[0], pieces[1]);
        }
        if (!result.is_ok()) {
            break;
        }
        sender_->on_sent(now_);
        ++sent;
    }
    return sent;
}

bool SourceWriter::is_last_answer(std::uint64_t number) const {
    const Outbox::Message answer = outbox_.at(number);
    while (++number < outbox_.next() && outbox_.at(number).cause == answer.cause) {
        if (outbox_.at(number).to == answer.to && !outbox_.is_of_timer(number)) {
            return false;
        }
    }
    return true;
}

/// Streams start with short terms to save memory. Few writers ever need longer ones.
OfferResult SourceWriter::offer_long(std::span<const std::byte> head, std::span<const std::byte> message) {
    if (message.size() > length_in_batch(max_length_)) {
        const std::array<std::span<const std::byte>, 2> announcement{head, message.first(kMessageHeader)};
        return session_->offer_as_is(announcement);
    }
    is_widening_ = true;
    const Result<bool> is_wide =
        now_ < widen_at_ ? Result<bool>(false) : session_->widen(head.size() + message.size(), now_);
    if (is_wide) {
        return OfferResult(OfferResult::kNotConnected);
    }
    // All replicas must write the same, so a replica waits for space.
    if (options_.kind != SourceKind::kGateway || is_wide.error().code != ErrorCode::kStorageSpace) {
        widen_at_ = now_ + kReconnectPause;
        report(is_wide.error());
        return OfferResult(OfferResult::kNotConnected);
    }
    // The message has its number, so later ones can follow only its refusal. No log takes this length.
    why_unsent_ = "it needs a stream with longer terms, but " + is_wide.error().message;
    std::array<std::byte, kMessageHeader> overlong;
    base::store_le(overlong.data(), 0,
        base::load_le<std::uint64_t>(message.data(), 0) | std::uint64_t{kMessageLengthMax});
    const std::array<std::span<const std::byte>, 2> announcement{head, overlong};
    return session_->offer_as_is(announcement);
}

std::string SourceWriter::shown_name() const {
    const bool is_undecided = options_.terms.needs_free_name && !opening_;
    return is_undecided ? options_.name.substr(0, options_.name.rfind('-')) : options_.name;
}

std::string_view SourceWriter::step() const {
    if (connector_ != nullptr) {
        return connector_->step();
    }
    if (now_ < connect_at_) {
        return "its next attempt to connect";
    }
    if (lacks_offer_) {
        return "a newer level of the log: upgrade the leader, or run `fulmar cluster upgrade` with its --dir";
    }
    return sender_ ? "nothing" : "the answer to its open request; is the cluster a sequencer?";
}

void SourceWriter::end(const Ending& ending) {
    if (error_) {
        return;
    }
    // The caller may be the session itself, so it is left for poll() to destroy.
    error_ = static_cast<const Error&>(ending);
    end_reason_ = ending.reason;
    sender_.reset();
    connector_.reset();
}

void SourceWriter::report(const Error& error) const {
    if (options_.sequencer.on_error) {
        options_.sequencer.on_error(error);
    }
}

}  // namespace fulmar::sequencer
