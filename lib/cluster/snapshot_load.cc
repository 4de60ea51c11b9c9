#include "cluster/snapshot_load.h"

#include <algorithm>
#include <string>
#include <utility>

#include "archive/checksum.h"
#include "base/plant.h"
#include "cluster/history_entries.h"
#include "cluster/membership_message.h"

namespace fulmar::cluster {

namespace {

/// Which part of a snapshot a record belongs to; parts come in this order.
enum class Part : std::uint8_t {
    kNone,
    kBegin,
    kBranches,
    kBackups,
    kMemberRecords,
    kSessions,
    kTimers,
    kLayer,
    kServices,
    kEnd
};

Part part_of(std::uint16_t template_id) {
    switch (template_id) {
        case 0: return Part::kNone;
        case SnapshotBegin::kId: return Part::kBegin;
        case SnapshotBranch::kId: return Part::kBranches;
        case SnapshotBackup::kId: return Part::kBackups;
        case SnapshotSeat::kId: return Part::kMemberRecords;
        case SnapshotSession::kId:
        case SnapshotReply::kId: return Part::kSessions;
        case SnapshotTimer::kId: return Part::kTimers;
        case SnapshotServiceRecord::kId: return Part::kServices;
        case SnapshotEnd::kId: return Part::kEnd;
        default: return Part::kLayer;
    }
}

/// Whether a record may follow one of template `last`.
bool may_follow(std::uint16_t last, std::uint16_t next) {
    const Part before = part_of(last);
    const Part part = part_of(next);
    switch (next) {
        case SnapshotBegin::kId: return last == 0;
        case SnapshotReply::kId: return before == part;
        case SnapshotEnd::kId: return before > Part::kNone && before < part;
        default:
            // A record of an unknown kind is refused later, and with a better reason.
            return before > Part::kNone && before != Part::kEnd &&
                   (before <= part || part == Part::kLayer || part == Part::kNone);
    }
}

}  // namespace

Status SnapshotLoad::take(std::span<const std::byte> record) {
    const auto header = sbe::read_header<SnapshotSchema>(record);
    if (!header) {
        return refuse("it is not a snapshot record");
    }
    if (!may_follow(last_, header->template_id)) {
        return refuse("it comes at the wrong place");
    }
    if (session_ && header->template_id != SnapshotReply::kId) {
        FULMAR_TRY_VOID(end_session());
    }
    FULMAR_TRY_VOID(take_any(header->template_id, record));
    last_ = header->template_id;
    checksum_ = archive::crc32c(record, checksum_);
    ++records_;
    return Done{};
}

Status SnapshotLoad::take_any(std::uint16_t template_id, std::span<const std::byte> record) {
    switch (template_id) {
        case SnapshotBegin::kId: return take_as<SnapshotBegin>(record);
        case SnapshotBranch::kId: return take_as<SnapshotBranch>(record);
        case SnapshotBackup::kId: return take_as<SnapshotBackup>(record);
        case SnapshotSeat::kId: return take_as<SnapshotSeat>(record);
        case SnapshotSession::kId: return take_as<SnapshotSession>(record);
        case SnapshotReply::kId: return take_as<SnapshotReply>(record);
        case SnapshotTimer::kId: return take_as<SnapshotTimer>(record);
        case SnapshotServiceRecord::kId: return take_as<SnapshotServiceRecord>(record);
        case SnapshotEnd::kId: return take_as<SnapshotEnd>(record);
        default: return take_for_layer(template_id, record);
    }
}

Status SnapshotLoad::take_for_layer(std::uint16_t template_id, std::span<const std::byte> record) {
    if (state_.layer == nullptr || part_of(last_) > Part::kLayer) {
        return refuse("its kind is unknown: it is of a newer version");
    }
    const Status loaded = state_.layer->load_snapshot(template_id, record);
    return loaded ? loaded : refuse(loaded.error().message);
}

template <class M>
Status SnapshotLoad::take_as(std::span<const std::byte> record) {
    const auto message = sbe::Decoder<M>::decode(record);
    if (!message) {
        return refuse(sbe::to_string(message.error().fault));
    }
    return on(*message, record.subspan(message->encoded_length()));
}

Status SnapshotLoad::on(const sbe::Decoder<SnapshotBegin>& begin, std::span<const std::byte> payload) {
    const std::size_t services = begin.get<"services">();
    if (services != services_.size()) {
        return refuse("it is of a cluster with " + std::to_string(services) + " services, this has " +
                      std::to_string(services_.size()));
    }
    state_.term = begin.get<"leadershipTermId">();
    state_.position = begin.get<"logPosition">();
    state_.time_ns = begin.get<"timestamp">();
    state_.hash = begin.get<"hash">();
    state_.next_session_id = begin.get<"nextSessionId">();
    state_.is_suspended = begin.get<"isSuspended">() == YesNo::kYes;
    const std::int64_t next_timer = begin.get<"nextTimer">();
    if (state_.term < 0 || state_.position < 0 || state_.next_session_id < 1 || next_timer < 1) {
        return refuse("its numbers are below their initial values");
    }
    state_.timers.restore_next_number(next_timer);
    if (!payload.empty()) {
        auto membership = decode_membership(payload);
        const std::int64_t position = begin.get<"membershipPosition">();
        if (!membership || position <= 0 || position > state_.position) {
            return refuse("its members cannot be");
        }
        state_.membership = {.position = position, .membership = *std::move(membership)};
    }
    return Done{};
}

Status SnapshotLoad::on(const sbe::Decoder<SnapshotBranch>& branch, std::span<const std::byte>) {
    const HistoryEntry entry = history_entry_of(branch);
    if (entry.branch.position >= state_.position) {
        return refuse("its history begins after the snapshot");
    }
    const Status extended = extend(state_.history, entry);
    return extended ? extended : refuse(extended.error().message);
}

Status SnapshotLoad::on(const sbe::Decoder<SnapshotBackup>& backup, std::span<const std::byte>) {
    BackupClaim claim{.name = std::string(backup.data<"name">()),
        .position = backup.get<"position">(),
        .time_ns = backup.get<"timestamp">()};
    const auto head = backup.data<"head">();
    if (state_.history.level < Level::kHistory || !BackupClaims::is_valid_name(claim.name) ||
        claim.position < 0 || claim.position > state_.position || head.size() != claim.head.size() ||
        state_.backups.find(claim.name) != nullptr) {
        return refuse("its backup's claim is invalid");
    }
    std::ranges::copy(head, claim.head.begin());
    return state_.backups.put(std::move(claim)) ? Status(Done{}) : refuse("it has too many backups");
}

Status SnapshotLoad::on(const sbe::Decoder<SnapshotSeat>& record, std::span<const std::byte>) {
    const std::optional<MemberRecord> member = decode_member_record(record.data<"seat">());
    if (!member || member->position >= state_.position || state_.history.level < Level::kFast ||
        !state_.member_records.emplace(member->id, *member).second) {
        return refuse("its member's seat is invalid");
    }
    return Done{};
}

Status SnapshotLoad::on(const sbe::Decoder<SnapshotSession>& session, std::span<const std::byte>) {
    const SessionId id = session.get<"clusterSessionId">();
    if (id < 1 || id >= state_.next_session_id) {
        return refuse("its session was never opened");
    }
    const auto principal = session.data<"principal">();
    session_ = SessionTable::Session{.opening = {.id = id,
                                         .position = session.get<"logPosition">(),
                                         .correlation_id = session.get<"correlationId">(),
                                         .response_stream_id = session.get<"responseStreamId">(),
                                         .response_channel = std::string(session.data<"responseChannel">()),
                                         .principal = {principal.begin(), principal.end()}},
        .active_ns = session.get<"timestamp">(),
        .applied = session.get<"applied">(),
        .acknowledged = session.get<"acknowledged">(),
        .replies = {}};
    return Done{};
}

Status SnapshotLoad::on(const sbe::Decoder<SnapshotReply>& reply, std::span<const std::byte> payload) {
    const std::uint64_t last = session_->acknowledged + session_->replies.size();
    const std::uint64_t sequence = reply.get<"sequence">();
    if (sequence == last && session_->replies.size() > 0) {
        session_->replies.extend(payload);
    } else if (sequence == last + 1 && last < session_->applied) {
        session_->replies.push(payload);
    } else {
        return refuse("its reply matches no command of its session");
    }
    return Done{};
}

Status SnapshotLoad::on(const sbe::Decoder<SnapshotTimer>& timer, std::span<const std::byte>) {
    const TimerTable::Timer restored{.number = timer.get<"number">(),
        .service = timer.get<"service">(),
        .id = timer.get<"correlationId">(),
        .deadline_ns = timer.get<"deadline">()};
    if (restored.service >= services_.size() || !state_.timers.restore(restored)) {
        return refuse("its timer is invalid");
    }
    return Done{};
}

Status SnapshotLoad::on(
    const sbe::Decoder<SnapshotServiceRecord>& record, std::span<const std::byte> payload) {
    const std::size_t service = record.get<"service">();
    if (service < service_ || service >= services_.size() || payload.empty()) {
        return refuse("it does not belong to the service that is being loaded");
    }
    service_ = service;
    const Status loaded = services_[service]->load_snapshot(payload);
    return loaded ? loaded : refuse("service " + std::to_string(service) + ": " + loaded.error().message);
}

Status SnapshotLoad::on(const sbe::Decoder<SnapshotEnd>& end, std::span<const std::byte>) {
    if (end.get<"records">() != records_ || end.get<"checksum">() != checksum_) {
        return refuse("the records before it are not what was written: use the snapshot of another member");
    }
    return Done{};
}

Status SnapshotLoad::end_session() {
    auto session = *std::exchange(session_, std::nullopt);
    if (FULMAR_PLANTED(kLostSessionTable)) {
        return Done{};
    }
    return state_.sessions.restore(std::move(session)) ? Status(Done{})
                                                       : refuse("the session before it is invalid");
}

Unexpected<Error> SnapshotLoad::refuse(std::string_view why) const {
    return fail(ErrorCode::kGeneric, "record " + std::to_string(records_) +
                                         " of the cluster's snapshot cannot be loaded: " + std::string(why));
}

}  // namespace fulmar::cluster
