#include "sequencer/client/replica_writer.h"

namespace fulmar::sequencer {

int ReplicaWriter::poll(Instant now, std::uint64_t applied, bool is_live) {
    const int work = writer_.poll(now);
    has_been_live_ = has_been_live_ || is_live;
    if (!has_been_live_ || !writer_.is_open()) {
        return work;
    }
    report(now, replica_.may_write() ? applied : 0);
    if (is_live) {
        compare(now);
        tell_snapshot();
    }
    // Also on the way to the end: where much is to be read, answers would wait for all of it.
    return work + (replica_.may_write() ? writer_.send(true) : 0);
}

void ReplicaWriter::report(Instant now, std::uint64_t applied) {
    const std::int64_t deadline = replica_.deadline();
    const bool is_earlier = deadline != 0 && (told_deadline_ == 0 || deadline < told_deadline_);
    const bool has_changed = applied != told_applied_ || deadline != told_deadline_;
    const bool is_far = applied >= told_applied_ + kReportMessages;
    // A new leader knows nothing yet, so that it is told even when nothing changes.
    const bool is_due = now >= report_at_ + (has_changed ? Duration{} : kRepeatInterval);
    if (!is_earlier && !is_far && !is_due) {
        return;
    }
    const bool was_told = writer_.say<Report>(
        [&](auto& report) { report.template set<"applied">(applied).template set<"deadline">(deadline); });
    if (was_told) {
        report_at_ = now + kReportInterval;
        told_applied_ = applied;
        told_deadline_ = deadline;
        tell_version(now);
    }
}

void ReplicaWriter::tell_version(Instant now) {
    const auto fill = [this](auto& message) { message.template set<"version">(replica_.version()); };
    if (now >= tell_version_at_ && writer_.say<ReplicaVersion>(fill)) {
        tell_version_at_ = now + kVersionInterval;
    }
}

void ReplicaWriter::tell_snapshot() {
    if (!snapshot_) [[likely]] {
        return;
    }
    const bool was_told = writer_.say<Snapshot>([&](auto& snapshot) {
        snapshot.template set<"atIndex">(snapshot_->index).template set<"position">(snapshot_->position);
        snapshot.template data<"replica">(name_);
    });
    if (was_told) {
        snapshot_.reset();
    }
}

/// The log gets each hash once.
void ReplicaWriter::compare(Instant now) {
    if (const Replica::StateAt& state = replica_.compared_state(); state.index != told_state_) [[unlikely]] {
        const bool was_told = writer_.say<StateHash>([&](auto& hash) {
            hash.template set<"atIndex">(state.index)
                .template set<"hash">(state.hash)
                .template set<"version">(replica_.version());
            hash.template data<"replica">(name_);
        });
        told_state_ = was_told ? state.index : told_state_;
    }
    if (replica_.divergence()) [[unlikely]] {
        tell_divergence(now);
    }
}

/// Until it reads so in the log: the leader counts who differs.
void ReplicaWriter::tell_divergence(Instant now) {
    const SourceState* group = order_.find(writer_.opening()->id);
    const bool is_logged = group != nullptr && group->dispute.find(writer_.session_id()) != nullptr;
    if (is_logged || now < tell_divergence_at_) {
        return;
    }
    const Divergence& divergence = *replica_.divergence();
    const bool was_told = writer_.say<Diverged>([&](auto& diverged) {
        diverged.template set<"atIndex">(divergence.index)
            .template set<"own">(divergence.own_digest)
            .template set<"logged">(divergence.logged_digest);
        diverged.template data<"replica">(name_);
    });
    if (was_told) {
        tell_divergence_at_ = now + kDivergenceInterval;
    }
}

}  // namespace fulmar::sequencer
