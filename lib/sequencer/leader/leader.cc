#include "sequencer/leader/leader.h"

#include <algorithm>
#include <array>
#include <string>

#include "base/plant.h"
#include "cluster_member/tenants.h"
#include "sequencer/order/inbox_schema.h"

namespace fulmar::sequencer {
namespace {

/// Every event begins with the message header, followed by the three fields that the leader stamps.
constexpr std::size_t kBlockAt = sbe::header_length<Batch>;
constexpr std::size_t kTermAt = kBlockAt + sbe::offset_of<Batch, "leadershipTerm">;
constexpr std::size_t kIndexAt = kBlockAt + sbe::offset_of<Batch, "index">;
constexpr std::size_t kTimeAt = kBlockAt + sbe::offset_of<Batch, "time">;
constexpr std::size_t kStampEnd = kTimeAt + sizeof(std::int64_t);
constexpr std::size_t kSourceAt = kBlockAt + sbe::offset_of<Batch, "source">;

constexpr Duration kRemovalInterval = milliseconds(5);
constexpr Duration kDisputeInterval = milliseconds(1);
/// An idle log gets a Tick this often.
constexpr std::int64_t kIdleTickNs = 1'000'000'000;

/// Returns the session that a writer's message names, or -1.
cluster::SessionId sender_of(std::span<const std::byte> message) {
    std::size_t at = kStampEnd;
    switch (base::load_le<std::uint16_t>(message.data(), cluster::kTemplateIdAt)) {
        case BatchRequest::kId: at = kBlockAt + sbe::offset_of<BatchRequest, "clusterSessionId">; break;
        case Report::kId:
        case ActsAs::kId:
        case ReadsAhead::kId:
        case Recipient::kId:
        case WantInbox::kId:
        case SnapshotFailed::kId:
        case ReplicaVersion::kId: at = kBlockAt; break;
        case Standby::kId: return -1;
        default: break;
    }
    return message.size() < at + sizeof(cluster::SessionId)
               ? -1
               : base::load_le<cluster::SessionId>(message.data(), at);
}

}  // namespace

ControlledAction Leader::refuse() {
    ++counts_.refused;
    return ControlledAction::kContinue;
}

cluster::ClientSessions::Session* Leader::open_session(cluster::SessionId id) {
    cluster::ClientSessions::Session* session = sessions_.find(id);
    return session == nullptr || session->is_ending ? nullptr : session;
}

bool Leader::admit(std::span<const std::byte> message, const LinkPeer& peer) {
    using cluster::Right;
    if (cluster::is_tenant(&peer)) {
        // A member that does not lead yet may not have applied the tenant's opening.
        const auto opening = sbe::Decoder<Opened>::decode(message);
        return order_ && tenants_.admit(message, peer) && (!opening || admit_open_id(*opening, peer));
    }
    if (sbe::Decoder<Standby>::decode(message)) {
        return cluster::has_right(&peer, Right::kReplica);  // Its heartbeat's answer says why not.
    }
    const auto eager = sbe::Decoder<EagerBatch>::decode(message);
    const auto own = eager ? message.subspan(eager->encoded_length()) : message;
    cluster::ClientSessions::Session* session =
        own.size() < kBlockAt ? nullptr : sessions_.find(sender_of(own));
    const auto opening = sbe::Decoder<Opened>::decode(message);
    return session != nullptr &&
           sessions_.admit(*session, &peer, opening ? Right::kSession : Right::kWrite) &&
           (!opening || admit_opening(*opening, peer));
}

bool Leader::admit_opening(const sbe::Decoder<Opened>& opening, const LinkPeer& peer) {
    if (!cluster::has_right(&peer, cluster::Right::kWrite)) {
        refuse_opening(sessions_, opening.get<"clusterSessionId">(), opening.get<"openId">(),
            cluster::explain_role(peer, cluster::Right::kWrite));
        return false;
    }
    return admit_open_id(opening, peer);
}

/// An opening with a known id moves that writer to the new session, and every reader of the feed knows the
/// id.
bool Leader::admit_open_id(const sbe::Decoder<Opened>& opening, const LinkPeer& peer) {
    const cluster::SessionId session = opening.get<"clusterSessionId">();
    const std::uint64_t open_id = opening.get<"openId">();
    const auto is_anothers = [&](const Writer& writer) {
        const auto* held = writer.open_id == open_id ? sessions_.find(writer.session) : nullptr;
        return held != nullptr && !cluster::is_owner(sessions_.options(), held->owner, peer);
    };
    const SourceState* source = applied_.find(opening.data<"name">());
    if (source != nullptr && std::ranges::any_of(source->writers, is_anothers)) {
        refuse_opening(
            sessions_, session, open_id, "that writer belongs to another peer: open the name with a new id");
        return false;
    }
    return true;
}

ControlledAction Leader::on_message(std::span<const std::byte> message, Instant now) {
    return order_ ? finish(dispatch(message, now), message, now) : refuse();
}

ControlledAction Leader::finish(ControlledAction action, std::span<const std::byte> message, Instant now) {
    if (action == ControlledAction::kAbort) {
        return back_pressure(message, now);
    }
    // Any message counts as a keep-alive, because a writer whose stream is full has no room for one.
    if (cluster::ClientSessions::Session* session = sessions_.find(sender_of(message))) {
        session->heard = now;
    }
    return ControlledAction::kContinue;
}

ControlledAction Leader::back_pressure(std::span<const std::byte> message, Instant now) {
    has_left_ = true;
    cluster::ClientSessions::Session* session = open_session(sender_of(message));
    if (session != nullptr && sessions_.hold(*session, now) && order_) {
        const auto batch = sbe::Decoder<BatchRequest>::decode(message);
        const SourceState* source = batch ? applied_.find(batch->get<"source">()) : nullptr;
        if (source != nullptr && source->has_session(session->id)) {
            progress_.send(session->id, *source, /*is_left=*/true);
            stalls_.on_batch_waiting(source->id);
        }
    }
    return ControlledAction::kAbort;
}

ControlledAction Leader::dispatch(std::span<const std::byte> message, Instant now) {
    switch (base::load_le<std::uint16_t>(message.data(), cluster::kTemplateIdAt)) {
        case Opened::kId: return on_opening(message);
        case StateHash::kId: return on_replica_event<StateHash>(message);
        case Diverged::kId: return on_replica_event<Diverged>(message);
        case Snapshot::kId: return on_replica_event<Snapshot>(message);
        case Report::kId: return on_report(message);
        case ReadsAhead::kId: return on_reads_ahead(message);
        case ReplicaVersion::kId: return on_version(message);
        case SnapshotFailed::kId: return on_failed_snapshot(message);
        case ActsAs::kId: return on_acts_as(message);
        case Recipient::kId: return on_recipient(message);
        case Standby::kId: return on_standby(message, now);
        default: return refuse();
    }
}

bool Leader::append(std::span<std::byte> head, std::span<const std::byte> rest, std::uint16_t count) {
    FULMAR_SIM_ASSERT(
        head.size() >= kStampEnd && count > 0, "an event has room for its stamp, and uses an index");
    Stamp stamp = order_->stamp(log_.time_ns());
    if (FULMAR_PLANTED(kTimeGivenTwice) && stamp.time_ns == order_->time_ns() + 1) {
        --stamp.time_ns;
    }
    FULMAR_SIM_ASSERT(stamp.index > applied_.index() && stamp.time_ns > applied_.time_ns(),
        "an event follows everything that is applied");
    const auto kind = [head] { return base::load_le<std::uint16_t>(head.data(), cluster::kTemplateIdAt); };
    const bool is_of_old_term = FULMAR_PLANTED(kTickOfOldTerm) && kind() == Tick::kId;
    base::store_le(head.data(), kTermAt, is_of_old_term ? log_.term() - 1 : log_.term());
    base::store_le(head.data(), kIndexAt, stamp.index);
    base::store_le(head.data(), kTimeAt, stamp.time_ns);
    if (eager_.has_tails() && (kind() == Batch::kId || kind() == Tick::kId)) [[unlikely]] {
        const SourceId from =
            kind() == Batch::kId ? base::load_le<SourceId>(head.data(), kSourceAt) : kEverybody;
        if (!eager_.append(head, rest, from, stamp.index + count - 1, now_)) {
            return false;
        }
    } else if (!log_.append_event(std::array<std::span<const std::byte>, 2>{head, rest})) {
        return false;
    }
    order_->on_appended(stamp, count);
    return true;
}

ControlledAction Leader::on_opening(std::span<const std::byte> message) {
    const auto opening = sbe::Decoder<Opened>::decode(message);
    const cluster::ClientSessions::Session* session = open_session(sender_of(message));
    if (!opening || session == nullptr || !sbe::known<SourceKindType>(opening->get<"kind">())) {
        return refuse();
    }
    const std::string_view name = opening->data<"name">();
    if (name.empty() || name.size() > kNameMax || opening->data<"replica">().size() > kNameMax) {
        return refuse();
    }
    const SourceState* source = applied_.find(name);
    const bool is_closing = source != nullptr && !source->is_gone && !order_->is_open(source->id);
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): only a leader takes an opening
    if (order_->is_opening(name) || is_closing || applied_.index() < halted_at_) {
        // The log has an event about this name that must be applied first.
        return ControlledAction::kAbort;
    }
    const auto tail = message.subspan(opening->encoded_length());
    const std::size_t sources = applied_.sources().size();
    if (source == nullptr && sources + order_->names_opening() >= OrderState::kSourcesMax) [[unlikely]] {
        if (sources < OrderState::kSourcesMax) {
            return ControlledAction::kAbort;  // The openings in the log may take the last ids.
        }
        const std::string why =
            "the order already has 65,535 names, which is its limit: use a name that it has";
        // After kNameTaken, a gateway that shares its name would try other numbers.
        picks_name(tail) ? refuse_opening(sessions_, session->id, opening->get<"openId">(), why)
                         : deny(session->id, opening->get<"openId">(), {DenialCause::kNameTaken, why});
        return refuse();
    }
    if (source == nullptr && session->is_tenant) {
        if (const auto action =
                tenants_.limit_names(*session, opening->get<"openId">(), order_->names_opening())) {
            return *action == ControlledAction::kContinue ? refuse() : *action;
        }
    }
    const auto holder = cluster::name_holder(session->is_tenant ? session->owner : "", session->principal);
    auto denial = openings_.judge(*opening, source, holder);
    const std::optional<bool> is_halted = denial ? false : is_kept_out(*opening, source, holder);
    if (!is_halted) {
        return refuse();  // The writer asks again.
    }
    denial = *is_halted ? Openings::halted() : denial;
    if (const auto terms = sbe::Decoder<OpenFor>::decode(tail); terms && !denial) {
        denial = Openings::judge_terms(*terms, opening->get<"openId">(), source,
            history_ != nullptr ? history_->id() : cluster::HistoryId{});
    }
    if (denial) {
        deny(session->id, opening->get<"openId">(), *denial);
        return refuse();
    }
    if (const Status admitted = session->is_tenant ? admit_tenants_application(*opening, tail)
                                                   : admit_application(*opening, tail);
        !admitted) {
        if (admitted.error().code == ErrorCode::kResourceTemporarilyUnavailable) {
            deny(session->id, opening->get<"openId">(), {DenialCause::kTooEarly, admitted.error().message});
        } else {
            refuse_opening(sessions_, session->id, opening->get<"openId">(), admitted.error().message);
        }
        return refuse();
    }
    std::array<std::byte, kStampEnd> head;
    std::copy_n(message.begin(), head.size(), head.begin());
    if (!append(head, message.subspan(kStampEnd, opening->encoded_length() - kStampEnd), 1)) {
        return ControlledAction::kAbort;
    }
    order_->on_opening(name, source, opening->get<"openId">());
    if (const Writer* replaced = source ? openings_.replace(*opening, *source) : nullptr) {
        deny(replaced->session, replaced->open_id, Openings::replaced(replaced->replica));
    }
    return ControlledAction::kContinue;
}

template <class M>
ControlledAction Leader::on_replica_event(std::span<const std::byte> message) {
    const auto event = sbe::Decoder<M>::decode(message);
    if (!event || open_session(event->template get<"clusterSessionId">()) == nullptr ||
        event->template data<"replica">().size() > kNameMax || !is_from_writer(*event)) {
        return refuse();
    }
    if (!is_witness(event->template get<"source">(), event->template get<"clusterSessionId">(),
            std::is_same_v<M, Diverged>)) {
        return ControlledAction::kContinue;
    }
    std::array<std::byte, kStampEnd> head;
    std::copy_n(message.begin(), head.size(), head.begin());
    return append(head, message.subspan(kStampEnd, event->encoded_length() - kStampEnd), 1)
               ? ControlledAction::kContinue
               : ControlledAction::kAbort;
}

ControlledAction Leader::on_report(std::span<const std::byte> message) {
    const auto report = sbe::Decoder<Report>::decode(message);
    cluster::ClientSessions::Session* session = open_session(sender_of(message));
    if (!report || session == nullptr) {
        return refuse();
    }
    if (is_from_writer(*report)) {
        const SourceState& source = *applied_.find(report->get<"source">());
        sessions_.mark_as_service(*session);
        const ReplicaReport told{session->id, report->get<"applied">(), report->get<"deadline">()};
        if (versions().judge(source, session->id) == VersionGate::Verdict::kDrop) {
            on_inactive_report(source, told);
        } else {
            reports_.take(told);
            admission_.on_handled(source.id, told.applied, now_);
            latency_.on_report(source.id, session->id, told.applied, last_taken(source));
        }
        return ControlledAction::kContinue;
    }
    // The replica has missed that another one took its name. It will open again, and one of the two is
    // denied.
    if (const SourceState* source = applied_.find(report->get<"source">()); source && !source->is_gone) {
        sessions_.end(*session, cluster::CloseReason::kServiceAction,
            "it is no longer a replica of '" + source->name + "'");
    }
    return refuse();
}

ControlledAction Leader::on_reads_ahead(std::span<const std::byte> message) {
    const auto request = sbe::Decoder<ReadsAhead>::decode(message);
    if (!request || open_session(sender_of(message)) == nullptr || !is_from_writer(*request) ||
        applied_.find(request->get<"source">())->kind != SourceKind::kGroup) {
        return refuse();
    }
    eager_.on_request(*request, order_->index());
    return ControlledAction::kContinue;
}

ControlledAction Leader::on_version(std::span<const std::byte> message) {
    const auto version = sbe::Decoder<ReplicaVersion>::decode(message);
    if (!version || !is_from_writer(*version)) {
        return refuse();
    }
    roster_.set_version(version->get<"clusterSessionId">(), version->get<"version">());
    return ControlledAction::kContinue;
}

ControlledAction Leader::on_failed_snapshot(std::span<const std::byte> message) {
    const auto failed = sbe::Decoder<SnapshotFailed>::decode(message);
    if (!failed || !is_from_writer(*failed)) {
        return refuse();
    }
    instructions_.on_failed_snapshot(*failed);
    return ControlledAction::kContinue;
}

ControlledAction Leader::on_standby(std::span<const std::byte> message, Instant now) {
    const auto standby = sbe::Decoder<Standby>::decode(message);
    if (!standby || standby->data<"replica">().size() > kNameMax) {
        return refuse();
    }
    // An application that has only ever had standbys is not in the order.
    const SourceState* source = applied_.find(standby->data<"application">());
    if (source != nullptr && source->kind == SourceKind::kGroup) {
        roster_.take({.application = source->id,
            .name = std::string(standby->data<"replica">()),
            .version = standby->get<"version">(),
            .applied = standby->get<"applied">(),
            .heard = now});
    }
    return ControlledAction::kContinue;
}

void Leader::on_opened(
    cluster::SessionId session, std::uint64_t open_id, const SourceState* source, std::int64_t position) {
    if (order_ && source != nullptr) {
        order_->on_opened(*source);
        admission_.on_opened(source->id, now_);
        if (source->has_writer(open_id)) {
            answer_opening(session, open_id, *source, position);
        }
    }
}

int Leader::poll(Instant now, const cluster::Leadership& leadership) {
    now_ = now;
    has_left_ = false;
    if (!leadership.is_ours) {
        if (!FULMAR_PLANTED(kOrderNotRebuilt)) {
            order_.reset();
        }
        reports_.clear();
        roster_.clear();
        instructions_.clear();
        eager_.clear();
        return 0;
    }
    if (!order_) {
        begin_leading(now);
    }
    FULMAR_SIM_ASSERT(order_->index() >= applied_.index() && order_->time_ns() >= applied_.time_ns(),
        "the leader has appended everything that is applied in its term");
    if (latency_.wants_commit(applied_.index())) [[unlikely]] {
        latency_.on_commit(applied_.index(), now);
    }
    progress_.poll(now);
    if (now >= removal_due_) {
        removal_due_ = now + kRemovalInterval;
        remove_disconnected();
        eager_.maintain();
        loops_.check(now);
        feeds_.check(now, applied_);
        observe_latency(now);
        absences_.clear();
        tenants_.watch(now);
    }
    admission_.poll(now);
    if (now >= warnings_due_) {
        warnings_due_ = now + kDisputeInterval;
        dispute_warnings_.check(applied_, admission_);
        stalls_.check(now, applied_, reports_);
    }
    if (instructions_.has_pending()) [[unlikely]] {
        instructions_.poll(now, [this](const ReplicaInstructions::Step& wanted) {
            return append_own<Instruction>([&wanted](auto& instruction) {
                instruction.template set<"verb">(wanted.verb);
                instruction.template data<"application">(wanted.application);
                instruction.template data<"replica">(wanted.replica);
            });
        });
    }
    tick();
    return eager_.poll(now);
}

Instant Leader::next_due(Instant now) const {
    if (!order_) {
        return Instant::never();
    }
    Instant due = earlier(eager_.next_due(), progress_.next_due());
    if (has_left_) {
        due = earlier(due, admission_.next_due());
    }
    // A tick that is due already waits for room in the log, and that wakes the member.
    if (const auto timer_ns = reports_.next_timer_after(log_.time_ns())) {
        due = earlier(due, log_.when(*timer_ns, now));
    }
    return due;
}

void Leader::begin_leading(Instant now) {
    order_.emplace(applied_);
    halted_at_ = 0;
    reports_.clear();
    admission_.on_elected(now);
    admission_.queues().on_turn([this](SourceId gateway) {
        for (const Writer& writer : applied_.find(gateway)->writers) {
            sessions_.call(writer.session);
        }
    });
    if (claims_ != nullptr) {
        versions().on_elected(*claims_);
    }
    dispute_warnings_.on_elected();
    stalls_.on_elected();
    loops_.clear();
    feeds_ = {};
    latency_.restart(now);
    // All gateways wait for the replicas, so their streams come first.
    for (const SourceState& application : applied_.applications()) {
        for (const Writer& replica : application.writers) {
            sessions_.open_stream(replica.session);
        }
    }
    progress_.on_elected(now);
}

bool Leader::append_gone(const SourceState& source, GoneReason reason) {
    FULMAR_SIM_ASSERT(!order_->is_opening(source.id), "no pending opening can change the epoch that ends");
    const bool is_appended = append_own<Gone>([&](auto& gone) {
        gone.template set<"source">(source.id)
            .template set<"epoch">(source.epoch)
            .template set<"reason">(reason);
    });
    if (is_appended) {
        order_->on_gone(source.id);
        if (reason == GoneReason::kHalted) {
            // NOLINTNEXTLINE(bugprone-unchecked-optional-access): only a leader appends
            halted_at_ = order_->index();
            owes_tick_ = true;  // Replicas end at the next event.
        }
    }
    return is_appended;
}

std::optional<Status> Leader::halt(std::string_view name) {
    const SourceState* source = applied_.find(name);
    if (!order_ || order_->is_opening(name)) {
        return std::nullopt;
    }
    if (source == nullptr) {
        return fail(ErrorCode::kGeneric,
            "nobody has written as '" + std::string(name) + "': `fulmar sequencer status` lists the names");
    }
    // A source that is already gone can be halted too, so that nobody waits for it and its name is free. A
    // Gone event that is appended but not applied must be applied first.
    const bool is_settled = order_->is_open(source->id) || source->is_gone;
    const bool is_done = source->is_halted || (is_settled && append_gone(*source, GoneReason::kHalted));
    return is_done ? std::optional<Status>(Done{}) : std::nullopt;
}

void Leader::remove_disconnected() {
    for (const SourceId id : applied_.disconnected()) {
        const SourceState& source = *applied_.find(id);
        FULMAR_SIM_ASSERT(order_->next(id) > source.sequence, "only appended messages are applied");
        if (order_->is_open(id) && !order_->is_opening(id) && !append_gone(source, GoneReason::kSilent)) {
            return;
        }
    }
    const auto is_open = [this](cluster::SessionId session) { return sessions_.find(session) != nullptr; };
    reports_.keep(is_open);
    versions().keep(is_open);
    roster_.keep(now_, is_open);
}

bool Leader::append_unindexed(std::span<const std::byte> entry) {
    if (!order_ || !log_.append_event({&entry, 1})) {
        return false;
    }
    owes_tick_ = true;
    tick();
    return true;
}

void Leader::tick() {
    if (owes_tick_) [[unlikely]] {
        owes_tick_ = !append_own<Tick>([](auto&) {});
        return;
    }
    const std::int64_t last = order_->time_ns();
    const std::int64_t clock = log_.time_ns();
    if (order_->index() == 0 || clock <= last) {
        return;
    }
    if (ticked_records_ != log_.records() && !is_superseded_) [[unlikely]] {
        ticked_records_ += append_own<Tick>([](auto&) {}) ? 1 : 0;
        return;
    }
    if ((clock - last >= kIdleTickNs || reports_.is_timer_due(last, clock)) && !is_superseded_) {
        (void)append_own<Tick>([](auto&) {});
    }
}

}  // namespace fulmar::sequencer
