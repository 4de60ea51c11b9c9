#include "cluster_member/member_opening.h"

#include <string>

namespace fulmar::cluster {

LogOptions log_options_of(const MemberOptions& options) {
    LogOptions log;
    log.durability = options.durability;
    log.stream_id = options.log_stream_id;
    log.term_length = options.log_term_length;
    log.mtu = options.log_mtu;
    log.segment_length = options.segment_length;
    if (options.layer.reads_log) {
        log.memory_lag = options.log_term_length / 8;
    }
    return log;
}

MemberOpening::MemberOpening(archive::StorageHub& hub, const MemberOptions& options,
    const raft::DiskId& fresh_disk, std::int64_t epoch_ms)
    : hub_(hub), judge_(options), search_(hub, options.on_error, judge_.taker()), id_(options.id) {
    subject_.options = log_options_of(options);
    // Until the log names others, they are whom the configuration has, by whatever disk.
    for (const MemberAddress& member : options.members) {
        subject_.begin.membership.members.push_back({member.id, {}, true});
    }
    subject_.fresh_disk = fresh_disk;
    subject_.epoch_ms = epoch_ms;
    subject_.member = options.id;
}

void MemberOpening::poll(Instant now) {
    if (log_ != nullptr) {
        log_->poll(now);
        return log_->is_done() ? conclude() : void();
    }
    search_.poll();
    if (!search_.is_done()) {
        return;
    }
    if (search_.error()) {
        error_ = search_.error();
    } else {
        open_log();
    }
}

void MemberOpening::open_log() {
    if (const auto& snapshot = search_.newest()) {
        subject_.begin = {snapshot->position, snapshot->term, snapshot->membership, search_.history()};
    }
    subject_.has_old_copy = marks().old_copy_end.has_value();
    log_ = std::make_unique<LogOpening>(hub_, subject_);
}

void MemberOpening::conclude() {
    if (!log_->error()) {
        passed_over_ = is_snapshot_empty() && log_->store().begin_position() == 0;
        return check_owner();
    }
    if (log_->lacks_begin() && !search_.set_aside().empty()) {
        error_ = {log_->error()->code,
            log_->error()->message + "; or start the version of this program that can read the snapshots " +
                "that were set aside: " + search_.set_aside()};
    }
}

/// Two members on copies of one disk would count as two, and hold what one holds.
void MemberOpening::check_owner() {
    for (const raft::Member& member : log_->facts().memberships.back().membership.members) {
        if (member.id != id_ && member.disk.is_set() && member.disk == log_->disk()) {
            error_ = {ErrorCode::kGeneric, "its directory is that of member " + std::to_string(member.id) +
                                               ", or a copy: start member " + std::to_string(id_) +
                                               " with its own, or an empty one"};
        }
    }
}

std::vector<std::string> MemberOpening::notes() const {
    std::vector<std::string> notes = search_.notes();
    notes.insert(notes.end(), log_->notes().begin(), log_->notes().end());
    if (is_snapshot_empty()) {
        notes.push_back(
            // NOLINTNEXTLINE(bugprone-unchecked-optional-access): an empty snapshot exists
            snapshot_name(snapshot()->position) + " is empty" +
            (passed_over_ ? ", so the whole log is replayed; "
                          : ", and the log before it is gone, so any state from that log is lost; ") +
            judge_.why());
    }
    return notes;
}

}  // namespace fulmar::cluster
