#include "sequencer/client/replica/replica_writer.h"

#include <cstdlib>

#include "base/plant.h"
#include "cluster/used_log.h"
#include "sequencer/order/eager_schema.h"

namespace fulmar::sequencer {

int ReplicaWriter::poll(Instant now, std::uint64_t applied, std::int64_t term, bool is_live) {
    if (numbering_ != replica_.agreement().numbering()) [[unlikely]] {
        numbering_ = replica_.agreement().numbering();
        writer_.rewind(now);
    }
    const int work = writer_.poll(now);
    has_been_live_ = has_been_live_ || is_live;
    if (!has_been_live_ || !writer_.is_open() ||
        std::abs(writer_.leader_term() - term) >= cluster::kRecoveryTermStep) {
        declared_term_ = -1;
        return work;
    }
    if (declared_term_ != writer_.leader_term() && !declare(now)) [[unlikely]] {
        return work;
    }
    report_progress(now, replica_.may_write() ? applied : 0);
    // The leader's log may lack the end of what the replica has read. The feed finds that out before it
    // enters the leader's term.
    const bool is_ahead = applied < order_.index();
    if (term < writer_.leader_term() && !(is_ahead && FULMAR_PLANTED(kTakenInLaterTerm))) {
        return work;
    }
    if (is_live) {
        report_state(now, applied);
        report_snapshot();
        report_failed_snapshot();
    }
    // Output is also sent while the replica is catching up again. Otherwise replies would wait for the whole
    // backlog.
    const bool sends = replica_.may_write() && !replica_.agreement().is_yielding();
    return work + (sends ? writer_.send(true, {is_ahead ? term : 0, applied}) : 0);
}

void ReplicaWriter::send_inside_entry(Instant now, std::uint64_t applied, std::optional<std::int64_t> term) {
    if (declared_term_ < 0 || !replica_.may_write()) {
        return;
    }
    report_progress(now, applied);
    if (term == declared_term_ && numbering_ == replica_.agreement().numbering() &&
        !replica_.agreement().is_yielding()) {
        (void)writer_.send(true);
    }
}

bool ReplicaWriter::report_ahead(std::int32_t tail, std::uint64_t handled) {
    return writer_.send_control<ReadsAhead>(
        [&](auto& report) { report.template set<"tail">(tail).template set<"handled">(handled); });
}

void ReplicaWriter::report_progress(Instant now, std::uint64_t applied) {
    const std::int64_t deadline = replica_.deadline();
    const bool is_earlier = deadline != 0 && (reported_deadline_ == 0 || deadline < reported_deadline_);
    const bool has_changed = applied != reported_applied_ || deadline != reported_deadline_;
    const bool is_far = applied >= reported_applied_ + kReportMessages;
    // The report is repeated even if nothing has changed, because a new leader has not seen it.
    const bool is_due = now >= report_at_ + (has_changed ? Duration{} : kRepeatInterval);
    if (!is_earlier && !is_far && !is_due) {
        return;
    }
    const bool was_sent = writer_.send_control<Report>(
        [&](auto& report) { report.template set<"applied">(applied).template set<"deadline">(deadline); });
    if (was_sent) {
        report_at_ = now + kReportInterval;
        reported_applied_ = applied;
        reported_deadline_ = deadline;
        report_version(now);
    }
}

bool ReplicaWriter::declare(Instant now) {
    const auto fill = [this](auto& message) {
        message.template set<"position">(replica_.rules().rules_read())
            .template set<"version">(replica_.version())
            .template set<"knowsRepairs">(1);
    };
    if (!writer_.send_control<ActsAsWithRepairs>(fill)) {
        return false;
    }
    declared_term_ = writer_.leader_term();
    declare_at_ = now + kRepeatInterval;
    return true;
}

void ReplicaWriter::report_version(Instant now) {
    if (now >= declare_at_) {
        declare(now);  // A leader that did not serve yet has dropped the first one.
    }
    const auto fill = [this](auto& message) { message.template set<"version">(replica_.version()); };
    if (now >= report_version_at_ && writer_.send_control<ReplicaVersion>(fill)) {
        report_version_at_ = now + kVersionInterval;
    }
}

void ReplicaWriter::report_snapshot() {
    if (!snapshot_) [[likely]] {
        return;
    }
    const bool was_sent = writer_.send_control<Snapshot>([&](auto& snapshot) {
        snapshot.template set<"atIndex">(snapshot_->index).template set<"position">(snapshot_->position);
        snapshot.template data<"replica">(name_);
    });
    if (was_sent) {
        snapshot_.reset();
    }
}

void ReplicaWriter::report_failed_snapshot() {
    if (!failure_) [[likely]] {
        return;
    }
    const bool was_sent = writer_.send_control<SnapshotFailed>([&](auto& failed) {
        failed.template set<"position">(failure_->position);
        failed.template data<"reason">(failure_->reason);
    });
    if (was_sent) {
        failure_.reset();
    }
}

/// Sends each state hash once, and reports a divergence. Both wait until their index is committed.
void ReplicaWriter::report_state(Instant now, std::uint64_t applied) {
    if (unreported_.index == reported_hash_index_ &&
        replica_.states().compared_state().index != reported_hash_index_) [[unlikely]] {
        unreported_ = replica_.states().compared_state();
    }
    if (const StateAt& state = unreported_; state.index != reported_hash_index_ && state.index <= applied)
        [[unlikely]] {
        const auto full = [&](auto& hash) {
            hash.template set<"atIndex">(state.index).template set<"hash">(state.hash);
            hash.template set<"version">(state.version).template data<"replica">(name_);
        };
        const auto running = [&](auto& hash) {
            hash.template set<"runningIndex">(state.index).template set<"runningHash">(state.hash);
            hash.template set<"version">(state.version).template data<"replica">(name_);
        };
        const bool was_sent = state.is_running ? writer_.send_control<RunningStateHash>(running)
                              : replica_.states().names_its_hash()
                                  ? writer_.send_control<RunningStateHash>(full)
                                  : writer_.send_control<StateHash>(full);
        reported_hash_index_ = was_sent ? state.index : reported_hash_index_;
    }
    if (replica_.divergence() && replica_.divergence()->index <= applied) [[unlikely]] {
        report_divergence(now);
    }
}

/// Repeats the report until it appears in the log, where the leader counts the replicas that differ.
void ReplicaWriter::report_divergence(Instant now) {
    FULMAR_ASSERT(writer_.is_open(), "only an open writer has a session and a source id");
    const SourceState* group = order_.find(writer_.opening()->id);
    const bool is_logged = group != nullptr && group->dispute.find(writer_.session_id()) != nullptr;
    if (is_logged || now < report_divergence_at_) {
        return;
    }
    const Divergence& divergence = *replica_.divergence();
    const bool was_sent = writer_.send_control<Diverged>([&](auto& diverged) {
        diverged.template set<"atIndex">(divergence.index)
            .template set<"own">(divergence.own_digest)
            .template set<"logged">(divergence.logged_digest);
        diverged.template data<"replica">(name_);
    });
    if (was_sent) {
        report_divergence_at_ = now + kDivergenceInterval;
    }
}

}  // namespace fulmar::sequencer
