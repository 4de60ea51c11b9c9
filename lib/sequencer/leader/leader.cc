#include "sequencer/leader/leader.h"

#include <algorithm>
#include <array>
#include <string>

#include "base/plant.h"

namespace fulmar::sequencer {
namespace {

/// What every event begins with, and a leader fills in: the message's header, term, index and time.
constexpr std::size_t kBlockAt = sbe::header_length<Batch>;
constexpr std::size_t kTermAt = kBlockAt + sbe::offset_of<Batch, "leadershipTerm">;
constexpr std::size_t kIndexAt = kBlockAt + sbe::offset_of<Batch, "index">;
constexpr std::size_t kTimeAt = kBlockAt + sbe::offset_of<Batch, "time">;
constexpr std::size_t kHead = kTimeAt + sizeof(std::int64_t);

/// A writer that sends much hears no more often how far it is.
constexpr Duration kTellInterval = milliseconds(1);
constexpr Duration kSilentInterval = milliseconds(5);
constexpr Duration kGuardInterval = milliseconds(1);
/// In a log where nothing happens time passes so often.
constexpr std::int64_t kQuietNs = 1'000'000'000;

/// The session that a writer's message names, or -1.
cluster::SessionId sender_of(std::span<const std::byte> message) {
    std::size_t at = kHead;
    switch (base::load_le<std::uint16_t>(message.data(), cluster::kTemplateIdAt)) {
        case BatchRequest::kId: at = kBlockAt + sbe::offset_of<BatchRequest, "clusterSessionId">; break;
        case Report::kId:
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

ControlledAction Leader::on_message(std::span<const std::byte> message, Instant now) {
    if (!order_) {
        return refuse();
    }
    if (dispatch(message, now) == ControlledAction::kAbort) {
        return leave(message, now);
    }
    // A writer that keeps its stream full finds no room there for a keep-alive.
    if (cluster::ClientSessions::Session* session = sessions_.find(sender_of(message))) {
        session->heard = now;
    }
    return ControlledAction::kContinue;
}

ControlledAction Leader::leave(std::span<const std::byte> message, Instant now) {
    cluster::ClientSessions::Session* session = open_session(sender_of(message));
    if (session != nullptr && cluster::ClientSessions::hold(*session, now) && order_) {
        const auto batch = sbe::Decoder<BatchRequest>::decode(message);
        const SourceState* source = batch ? applied_.find(batch->get<"source">()) : nullptr;
        if (source != nullptr && source->has_session(session->id)) {
            tell_writer(session->id, *source);
        }
    }
    return ControlledAction::kAbort;
}

ControlledAction Leader::dispatch(std::span<const std::byte> message, Instant now) {
    switch (base::load_le<std::uint16_t>(message.data(), cluster::kTemplateIdAt)) {
        case BatchRequest::kId: return on_batch(message);
        case Opened::kId: return on_opening(message);
        case StateHash::kId: return on_word<StateHash>(message);
        case Diverged::kId: return on_word<Diverged>(message);
        case Snapshot::kId: return on_word<Snapshot>(message);
        case Report::kId: return on_report(message);
        case ReplicaVersion::kId: return on_version(message);
        case Standby::kId: return on_standby(message, now);
        default: return refuse();
    }
}

bool Leader::append(std::span<std::byte> head, std::span<const std::byte> rest, std::uint16_t count) {
    Stamp stamp = order_->stamp(log_.time_ns());
    if (FULMAR_PLANTED(kTimeGivenTwice) && stamp.time_ns == order_->time_ns() + 1) {
        --stamp.time_ns;
    }
    const bool is_tick = base::load_le<std::uint16_t>(head.data(), cluster::kTemplateIdAt) == Tick::kId;
    const bool is_of_old_term = FULMAR_PLANTED(kTickOfOldTerm) && is_tick;
    base::store_le(head.data(), kTermAt, is_of_old_term ? log_.term() - 1 : log_.term());
    base::store_le(head.data(), kIndexAt, stamp.index);
    base::store_le(head.data(), kTimeAt, stamp.time_ns);
    const std::array<std::span<const std::byte>, 2> pieces{head, rest};
    if (!log_.append_event(pieces)) {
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
    const bool is_going = source != nullptr && !source->is_gone && !order_->is_open(source->id);
    if (order_->is_opening(name) || is_going) {
        return ControlledAction::kAbort;  // what the log has about this name decides, once it is applied
    }
    if (const auto denial = source ? openings_.judge(*opening, *source, session->principal) : std::nullopt) {
        deny(session->id, opening->get<"openId">(), *denial);
        return refuse();
    }
    std::array<std::byte, kHead> head;
    std::copy_n(message.begin(), head.size(), head.begin());
    if (!append(head, message.subspan(kHead, opening->encoded_length() - kHead), 1)) {
        return ControlledAction::kAbort;
    }
    order_->on_opening(name, source);
    if (const Writer* replaced = source ? openings_.replace(*opening, *source) : nullptr) {
        deny(replaced->session, replaced->open_id, Openings::replaced(replaced->replica));
    }
    return ControlledAction::kContinue;
}

template <class M>
ControlledAction Leader::on_word(std::span<const std::byte> message) {
    const auto word = sbe::Decoder<M>::decode(message);
    if (!word || open_session(word->template get<"clusterSessionId">()) == nullptr ||
        word->template data<"replica">().size() > kNameMax || !writes(*word)) {
        return refuse();
    }
    std::array<std::byte, kHead> head;
    std::copy_n(message.begin(), head.size(), head.begin());
    return append(head, message.subspan(kHead, word->encoded_length() - kHead), 1)
               ? ControlledAction::kContinue
               : ControlledAction::kAbort;
}

ControlledAction Leader::on_report(std::span<const std::byte> message) {
    const auto report = sbe::Decoder<Report>::decode(message);
    cluster::ClientSessions::Session* session = open_session(sender_of(message));
    if (!report || session == nullptr) {
        return refuse();
    }
    if (writes(*report)) {
        reports_.take({session->id, report->get<"applied">(), report->get<"deadline">()});
        return ControlledAction::kContinue;
    }
    // A replica has missed that another one took its name. It opens again, and one of the two is denied.
    if (const SourceState* source = applied_.find(report->get<"source">()); source && !source->is_gone) {
        sessions_.end(*session, cluster::CloseReason::kServiceAction,
            "it is no replica of '" + source->name + "' any more");
    }
    return refuse();
}

ControlledAction Leader::on_version(std::span<const std::byte> message) {
    const auto told = sbe::Decoder<ReplicaVersion>::decode(message);
    if (!told || !writes(*told)) {
        return refuse();
    }
    roster_.set_version(told->get<"clusterSessionId">(), told->get<"version">());
    return ControlledAction::kContinue;
}

ControlledAction Leader::on_standby(std::span<const std::byte> message, Instant now) {
    const auto standby = sbe::Decoder<Standby>::decode(message);
    if (!standby || standby->data<"replica">().size() > kNameMax) {
        return refuse();
    }
    // The order knows no application of which only standbys have run.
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

void Leader::on_source(
    cluster::SessionId session, std::uint64_t open_id, const SourceState* source, std::int64_t position) {
    if (order_ && source != nullptr) {
        order_->on_opened(*source);
        guard_.on_opened(source->id, now_);
        if (source->has_writer(open_id)) {
            answer_opening(session, open_id, *source, position);
        }
    }
}

int Leader::poll(Instant now, const cluster::Leadership& leadership) {
    now_ = now;
    if (!leadership.is_ours) {
        if (!FULMAR_PLANTED(kOrderNotRebuilt)) {
            order_.reset();
        }
        reports_.clear();
        roster_.clear();
        instructions_.clear();
        return 0;
    }
    if (!order_) {
        order_.emplace(applied_);
        moved_.clear();
        told_.clear();
        reports_.clear();
        guard_.begin(now);
        notices_.begin();
        // Writers go on from where they are.
        for (const SourceState& source : applied_.sources()) {
            tell(source);
        }
    }
    if (!moved_.empty() && now >= tell_at_) {
        tell_at_ = now + kTellInterval;
        tell_moved();
    }
    look_around(now);
    if (instructions_.is_any_open()) [[unlikely]] {
        instructions_.poll(now, [this](const ReplicaInstructions::Instructed& wanted) {
            return append_own<Instruction>([&wanted](auto& instruction) {
                instruction.template set<"verb">(wanted.verb);
                instruction.template data<"application">(wanted.application);
                instruction.template data<"replica">(wanted.replica);
            });
        });
    }
    tick();
    return 0;
}

void Leader::look_around(Instant now) {
    if (now >= look_at_) {
        look_at_ = now + kSilentInterval;
        end_silent();
    }
    if (now >= guard_at_) {
        guard_at_ = now + kGuardInterval;
        guard_.look(now, applied_, reports_);
        notices_.look(applied_, guard_);
    }
}

bool Leader::give_up(const SourceState& source, GoneReason reason) {
    const bool was_logged = append_own<Gone>([&](auto& gone) {
        gone.template set<"source">(source.id)
            .template set<"epoch">(source.epoch)
            .template set<"reason">(reason);
    });
    if (was_logged) {
        order_->on_gone(source.id);
    }
    return was_logged;
}

std::optional<Status> Leader::halt(std::string_view name) {
    const SourceState* source = applied_.find(name);
    if (!order_ || order_->is_opening(name)) {
        return std::nullopt;
    }
    if (source == nullptr) {
        return fail(ErrorCode::kGeneric,
            "nobody has written as '" + std::string(name) + "': `fulmar sequencer status` has the names");
    }
    // One that is gone by itself is halted, too: nobody is to wait for it, and its name is free. What is
    // appended about it decides first.
    const bool is_settled = order_->is_open(source->id) || source->is_gone;
    const bool is_done = source->is_halted || (is_settled && give_up(*source, GoneReason::kHalted));
    return is_done ? std::optional<Status>(Done{}) : std::nullopt;
}

/// Sources whose writers have all left the cluster.
void Leader::end_silent() {
    for (const SourceState& source : applied_.sources()) {
        const bool is_silent = !source.is_connected() && !source.is_gone && order_->is_open(source.id) &&
                               !order_->is_opening(source.id);
        if (!is_silent) {
            continue;
        }
        if (!give_up(source, GoneReason::kSilent)) {
            return;
        }
    }
    const auto is_open = [this](cluster::SessionId session) { return sessions_.find(session) != nullptr; };
    reports_.keep(is_open);
    roster_.keep(now_, is_open);
}

/// A message carries time; where none comes, a tick does.
void Leader::tick() {
    const std::int64_t last = order_->time_ns();
    const std::int64_t clock = log_.time_ns();
    if (order_->index() == 0 || clock <= last) {
        return;
    }
    if (clock - last >= kQuietNs || reports_.is_timer_due(last, clock)) {
        (void)append_own<Tick>([](auto&) {});
    }
}

}  // namespace fulmar::sequencer
