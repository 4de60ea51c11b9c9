#include "sequencer/leader/control/fault_verdict.h"

#include <algorithm>

#include "sequencer/order/rebuild.h"

namespace fulmar::sequencer {
namespace {

class FaultJudge {
  public:
    explicit FaultJudge(const FaultFacts& facts) : facts_(facts), application_(facts.of.application) {
        std::ranges::copy_if(facts.of.running, std::back_inserter(sound_), [&](const ReplicaHeartbeat* each) {
            const BuildReport& build = each->build;
            return !build.parked && (!build.fault || build.fault.is_survived()) && each->diverged_at == 0 &&
                   each->version == application_.active_version() &&
                   std::ranges::count(facts.hanging, each->instance, &ReplicaHeartbeat::instance) == 0;
        });
    }

    FaultVerdict judge() && {
        for (const ReplicaHeartbeat* each : facts_.hanging) {
            add_hang(*each);
        }
        verdict_.summary.parked = static_cast<std::uint64_t>(std::ranges::count_if(facts_.faulty, is_parked));
        const auto worst = std::ranges::max_element(facts_.faulty, {}, [](const ReplicaHeartbeat* each) {
            const Fault& fault = each->build.fault;
            return std::tuple(!fault.is_survived(), fault.index, fault.was_retried);
        });
        if (facts_.thrown.index != 0) {
            add_stop(facts_.thrown.fault);
        } else if (worst != facts_.faulty.end()) {
            add_replica(**worst);
        } else if (facts_.keeps_restarting) {
            stop("ends again and again before it has caught up");
        }
        name_parked();
        return std::move(verdict_);
    }

  private:
    static bool is_parked(const ReplicaHeartbeat* replica) {
        return replica->build.parked || (replica->build.can_retry && !replica->build.fault.is_survived());
    }
    static bool serves(const ReplicaHeartbeat* replica) {
        return replica->is_live && replica->role == ReplicaRole::kWriter;
    }
    static bool is_untried(const Fault& fault) {
        return (fault.failure == Failure::kDies || fault.failure == Failure::kExhausts) && !fault.was_retried;
    }

    /// The status has no other place for them.
    void name_parked() {
        if (verdict_.troubles.empty()) {
            return;
        }
        health::Trouble& trouble = verdict_.troubles.back();
        trouble.with("several", verdict_.summary.parked > 1 ? std::to_string(verdict_.summary.parked) : "");
        for (const ReplicaHeartbeat* each : facts_.faulty) {
            trouble.when(std::string(kParkedFigure) + each->replica, is_parked(each));
        }
    }

    /// Returns a sound replica that is beyond the call, or null.
    [[nodiscard]] const ReplicaHeartbeat* find_beyond(const Fault& fault) const {
        const auto found = std::ranges::find_if(sound_, [&](const ReplicaHeartbeat* each) {
            const bool has_index = fault.index != 0 && fault.callback != Callback::kLive;
            return has_index ? each->applied >= fault.index : each->is_live;
        });
        return found == sound_.end() ? nullptr : *found;
    }

    health::Trouble& add(health::Kind kind, const Fault& fault) {
        verdict_.summary.sentence = fault ? fault.sentence() : "";
        const bool lacks_memory = fault.failure == Failure::kExhausts;
        return verdict_.troubles.emplace_back(health::Trouble{kind, application_.name})
            .with("index", fault.index)
            .with("fault", verdict_.summary.sentence)
            .when("untried", is_untried(fault))
            .when("memory", lacks_memory)
            .when("absent", lacks_memory && verdict_.summary.parked == 0 && !fault.is_survived())
            .when("mild", application_.rules.is_optional());
    }

    void stop(const std::string& why) {
        if (facts_.of.unheard.empty() && std::ranges::none_of(sound_, serves)) {
            verdict_.stop = why;
        }
    }
    void stop_for(const Fault& fault) {
        stop((verdict_.summary.parked > 0 ? "is parked because it " : "") +
             (fault ? fault.bare_sentence() : "throws at index " + std::to_string(fault.index)));
    }

    void add_hang(const ReplicaHeartbeat& replica) {
        const Fault& fault = replica.build.fault;
        verdict_.summary.hung_process = fault.process;
        add(health::Kind::kHangs, fault)
            .with("replica", replica.replica)
            .with("process", fault.process == 0 ? "" : std::to_string(fault.process))
            .with("host", fault.text)
            .when("passed", fault.is_in_entry() && facts_.thrown.passed >= fault.index)
            .when("mild", find_beyond(fault) != nullptr);
    }

    /// No running replica has got beyond this call.
    void add_stop(const Fault& fault) {
        const Status skip = check_skip(facts_.of, facts_.thrown, fault.index, facts_.outputs);
        const bool is_skippable = facts_.thrown.index != 0 && facts_.thrown.is_skippable() &&
                                  (skip || skip.error().code == ErrorCode::kResourceTemporarilyUnavailable);
        const bool is_undecided = std::ranges::any_of(sound_, &ReplicaHeartbeat::is_live);
        const RuleChange* open = application_.rules.hand_over();
        const bool has_way_out = is_skippable || (open != nullptr && open->is_parked);
        verdict_.summary.stopped_at = std::max<std::uint64_t>(fault.index, 1);
        add(health::Kind::kThrows, fault)
            .when("undecided", is_undecided)
            .when("absent", is_untried(fault) && verdict_.summary.parked == 0)
            .when("skippable", is_skippable && !is_undecided)
            .with("version", has_way_out ? "" : std::to_string(application_.active_version()));
        stop_for(fault);
    }

    void add_replica(const ReplicaHeartbeat& replica) {
        const Fault& fault = replica.build.fault;
        const ReplicaHeartbeat* beyond = find_beyond(fault);
        if (!fault) {
            add(health::Kind::kReplicaParked, fault).with("replica", replica.replica).when("beside", true);
            stop("is parked with another application of its process");
        } else if (fault.callback == Callback::kLoadSnapshot) {
            add_load(replica, beyond != nullptr);
        } else if (fault.is_survived() || (beyond != nullptr && !is_parked(&replica))) {
            add(health::Kind::kThrows, fault)
                .when("mild", true)
                .when("survived", fault.is_survived())
                .with("version", replica.version);
        } else if (beyond != nullptr) {
            const bool can_jump = fault.is_in_entry() && !replica.from_start && !beyond->from_start;
            // A standby's snapshot waits until somebody has written its outputs.
            const bool needs_writer =
                beyond->role == ReplicaRole::kStandby && std::ranges::none_of(sound_, serves);
            add(health::Kind::kReplicaParked, fault)
                .with("replica", replica.replica)
                .when("untried", !fault.was_retried)
                .when("promote", needs_writer)
                .with("other", can_jump ? beyond->replica : "");
            if (beyond->role != ReplicaRole::kWriter && beyond->is_live) {
                stop_for(fault);
            }
        } else {
            add_stop(fault);
        }
    }

    void add_load(const ReplicaHeartbeat& replica, bool has_other) {
        const Fault& fault = replica.build.fault;
        const auto is_it = [&](const KeptSnapshot& each) { return each.place.index == fault.index; };
        const bool is_kept = std::ranges::any_of(application_.snapshots, is_it);
        const auto others =
            find_starts(application_, {.log_begin = facts_.of.log_begin, .holds = std::not_fn(is_it)});
        const bool has_other_start = std::ranges::any_of(others, [&](const RebuildStart& each) {
            return each.suits(replica.version) &&
                   application_.rules.can_replay(replica.build.versions, each.place.position);
        });
        const bool is_spare = has_other_start && !has_other && facts_.may_withdraw(fault.index);
        // A build that loads nothing must not cost one sound snapshot after another.
        const bool has_fallen_back = application_.withdrawn_at > fault.index;
        verdict_.summary.unloadable = std::max<std::uint64_t>(fault.index, 1);
        health::Trouble& trouble = add(health::Kind::kCannotLoad, fault);
        const std::string bare = "cannot load its snapshot at index " + std::to_string(fault.index);
        verdict_.summary.sentence = bare + " (" +
                                    (fault.failure == Failure::kDies          ? "it dies in load_snapshot"
                                        : fault.failure == Failure::kExhausts ? "it runs out of memory"
                                                                              : fault.text) +
                                    ")";
        trouble.with("fault", verdict_.summary.sentence)
            .with("replica", replica.replica)
            .when("mild", has_other)
            .when("own", !is_kept)
            .when("spare", is_spare && !has_fallen_back)
            .when("second", is_spare && has_fallen_back);
        if (!has_other) {
            stop(bare);
        }
    }

    const FaultFacts& facts_;
    const ClaimedApplication& application_;
    std::vector<const ReplicaHeartbeat*> sound_;
    FaultVerdict verdict_;
};

}  // namespace

FaultVerdict judge_faults(const FaultFacts& facts) {
    return FaultJudge(facts).judge();
}

}  // namespace fulmar::sequencer
