// What befalls a sequencer that lives long, and what its operator does about it.
#include <algorithm>
#include <utility>

#include "backup/restore.h"
#include "backup/restore_survey.h"
#include "cluster/visit_schema.h"
#include "cluster_log/quorum_recovery.h"
#include "sequencer/leader/control/operator_schema.h"
#include "tests/sim/history/history_world_inside.h"
#include "tests/sim/history_disk.h"

namespace fulmar::sim {

void HistoryWorld::kill(ClusterHost& host, Duration absence, bool cuts_power) {
    back_at_[static_cast<std::size_t>(host.id())] = time_.now + absence;
    if (host.is_up()) {
        verdict_.note("member " + std::to_string(host.id()) + " is killed");
        host.kill(cuts_power ? std::optional(drivers::MemoryDisk::PowerCut{.torn = draws_.chance(0.5)})
                             : std::nullopt);
    }
}

void HistoryWorld::disturb() {
    if (!draws_.chance(0.002)) {
        return;
    }
    const Duration absence = milliseconds(draws_.between(1, 300));
    const auto end = [&](SimProcess& process) {
        if (process.life() != nullptr) {
            verdict_.note(process.name() + " is killed");
            process.die(absence);
        }
    };
    if (const double draw = draws_.unit(); draw < 0.35) {
        kill(*members()[draws_.below(members().size())], absence, draws_.chance(0.5));
    } else if (draw < 0.6) {
        end(*replicas_[draws_.below(replicas_.size())].process);
    } else if (draw < 0.75) {
        result_.count(HistoryCount::kAllFoldersLost);
        for (Replica& replica : replicas_) {
            end(*replica.process);
            replica.home.files.stored.clear();
        }
    } else if (draw < 0.88) {
        end(*gateway_);
    } else {
        result_.count(HistoryCount::kBackupKilled);
        end(*backup_);
    }
}

void HistoryWorld::upgrade() {
    run_for(milliseconds(draws_.between(0, 500)));
    command_ = cluster::encode_visit<cluster::OperatorRequest>(
        [](auto& request) { request.template set<"verb">(cluster::OperatorVerb::kUpgrade); });
    await("the level is raised",
        [this] { return leader() != nullptr && leader()->member()->state().history().has_cautions(); });
    command_.clear();
    result_.count(HistoryCount::kUpgraded);
}

void HistoryWorld::join_late() {
    TallyLife::Home home{"audit", {}};
    home.options.writes = false;
    home.options.registers = true;
    home.options.start = draws_.chance(0.7) ? FirstIndex::kOldest : FirstIndex::kNow;
    home.files.has_folder = draws_.chance(0.5);
    late_ = &add_replica(std::move(home));
    await("the late application is live", [this] {
        const auto* life = static_cast<const TallyLife*>(late_->process->life());
        return (life != nullptr && life->has_reached(1)) || late_->home.last_end == EndReason::kLogPurged;
    });
    if (late_->home.last_end != EndReason::kLogPurged) {
        result_.count(HistoryCount::kJoinedLate);
    }
}

void HistoryWorld::retire() {
    const auto has_lost_log = [this] { return late_->home.last_end == EndReason::kLogPurged; };
    await("the late application runs", [&] {
        const auto* life = static_cast<const TallyLife*>(late_->process->life());
        return has_lost_log() || (life != nullptr && life->has_reached(oracle_.last_input()));
    });
    late_->home.last_end = has_lost_log() ? EndReason::kLogPurged : EndReason::kNone;
    command_ = sequencer_command(
        {.verb = sequencer::ControlVerb::kRetire, .name = late_->home.application, .gives_up_state = true});
    await("the late application is retired",
        [this] { return oracle_.claims().find(late_->home.application) == nullptr; });
    command_.clear();
    // The replica may first be told that its history is gone. Its next life then begins empty.
    await("its replica ends", [&] {
        const EndReason end = late_->home.last_end;
        return has_lost_log() || end == EndReason::kRetired || end == EndReason::kOtherHistory;
    });
    is_late_retired_ = true;
    result_.count(HistoryCount::kRetired);
}

void HistoryWorld::lose_disk(ClusterHost& host) {
    verdict_.note("member " + std::to_string(host.id()) + " loses its disk");
    host.lose_disk();
    list_all_hosts(host);
    oracle_.set_replacing(host.id(), true);
}

void HistoryWorld::replace_member() {
    ClusterHost& host = *members()[draws_.below(members().size())];
    kill(host, milliseconds(draws_.between(1, 200)), false);
    lose_disk(host);
    await("the new disk is promoted", [this] { return oracle_.replacing().empty(); });
}

void HistoryWorld::stop_cluster() {
    has_trouble_ = false;
    oracle_.follow();
    for (ClusterHost* host : members()) {
        kill(*host, kForEver, false);
        list_all_hosts(*host);
    }
    seeker_->die(kForEver);
    backup_->die(kForEver);
    run_for(milliseconds(100));
}

void HistoryWorld::run_tool(const std::vector<OpenDisk*>& disks, const std::function<bool(Instant)>& poll) {
    Instant now = time_.now;
    for (int turns = 0; !verdict_.failed() && !poll(now); ++turns) {
        now = now + microseconds(100);
        for (OpenDisk* disk : disks) {
            (void)disk->poll();
        }
        if (turns == 1'000'000) {
            verdict_.fail("a tool does not end");
        }
    }
}

bool HistoryWorld::is_fine(const char* tool, const std::optional<Error>& error) {
    if (!verdict_.failed() && error) {
        verdict_.fail(std::string(tool) + " fails: " + error->message);
    }
    return !verdict_.failed();
}

void HistoryWorld::await_new_history(cluster::BranchCause cause) {
    for (ClusterHost* host : members()) {
        if (!oracle_.replacing().contains(host->id())) {
            back_at_[static_cast<std::size_t>(host->id())] = time_.now;
        }
    }
    await("the new history begins",
        [&] { return !oracle_.branches().empty() && oracle_.branches().back().cause == cause; });
    seeker_->die({});
    backup_disks_.emplace_back();
    backup_->die({});
    await("all members vote", [this] { return oracle_.replacing().empty(); });
    has_trouble_ = true;
}

/// A follower falls behind, and then the other disks are lost.
void HistoryWorld::recover() {
    has_trouble_ = false;
    // Only a quorum must hold a snapshot, and nothing can replace that of a hand-over.
    const auto has_handed_over_state = [this](ClusterHost& host) {
        const sequencer::ClaimedApplication* engine = oracle_.claims().find(HistoryOracle::kRequired);
        const sequencer::RuleChange* last = engine == nullptr ? nullptr : engine->rules.last_switch();
        return last == nullptr || std::ranges::all_of(engine->snapshots, [&](const auto& each) {
            return !last->hands_over_at(each.place) || MemberDirectory(host.disk()).file(each.file_name());
        });
    };
    await("all members run", [&] {
        return leader() != nullptr && std::ranges::all_of(members(), [&](const auto& host) {
            return host->member() != nullptr && has_handed_over_state(*host) &&
                   host->member()->consensus().durable() >= oracle_.end() &&
                   host->member()->consensus().commit() >= oracle_.end();
        });
    });
    if (verdict_.failed()) {
        return;
    }
    const std::vector<ClusterHost*> all = members();
    ClusterHost& survivor =
        leader() == all.back() ? *all.front() : **std::next(std::ranges::find(all, leader()));
    const std::int64_t shared = oracle_.end();
    const Duration behind = milliseconds(draws_.between(0, 200));
    for (int other = 0; other < shape_.hosts; ++other) {
        if (other != survivor.id()) {
            net_.cut(other, survivor.id(), time_.now + behind);
        }
    }
    run_for(behind);
    stop_cluster();
    for (ClusterHost* host : members()) {
        if (host != &survivor) {
            lose_disk(*host);
        }
    }
    recover_from(survivor, shared);
}

void HistoryWorld::recover_from(
    ClusterHost& survivor, std::int64_t shared, std::span<const raft::MemberId> kept) {
    if (branch_log(survivor, kept)) {
        oracle_.on_recovered(survivor, shared);
        await_new_history(cluster::BranchCause::kRecovered);
    }
}

bool HistoryWorld::branch_log(ClusterHost& survivor, std::span<const raft::MemberId> kept) {
    OpenDisk disk(survivor.disk(), draws_.next());
    cluster::MemberOptions options = member_options_;
    options.id = survivor.id();
    const std::int64_t epoch_ms = survivor.node().clock().epoch_ms();
    cluster::MemberOpening opening(disk.hub, options, {1, 1}, epoch_ms);
    run_tool({&disk}, [&](Instant now) { return opening.poll(now), opening.is_done(); });
    if (verdict_.failed() || !is_fine("recover", opening.error())) {
        return false;
    }
    const auto plan = cluster::plan_recovery(
        opening.log(), {draws_.next(), {draws_.next() | 1, draws_.next()}}, epoch_ms, kept);
    cluster::LogBranching branching(opening.log().take_store(), plan);
    run_tool({&disk}, [&](Instant now) { return branching.poll(now), branching.is_done(); });
    if (is_fine("recover", branching.error())) {
        verdict_.note("the cluster is recovered from member " + std::to_string(survivor.id()));
        result_.count(HistoryCount::kRecovered);
    }
    return !verdict_.failed();
}

backup::Catalog HistoryWorld::list_backup() {
    OpenDisk disk(backup_disks_.back(), 1);
    backup::CatalogLoad load(disk.hub);
    run_tool({&disk}, [&](Instant) { return load.poll(), load.is_done(); });
    return is_fine("list", load.error()) ? std::move(load.catalog()) : backup::Catalog();
}

/// All members' disks are lost.
void HistoryWorld::restore(const std::function<void()>& last, std::optional<std::uint64_t> to) {
    has_trouble_ = false;
    const std::uint64_t wanted = oracle_.last_input();
    await("the backup can be restored", [&] {
        const auto* life = static_cast<const BackupLife*>(backup_->life());
        return life != nullptr && life->index() >= wanted && life->is_restorable() &&
               ends_restorable(list_backup());
    });
    if (verdict_.failed()) {
        return;
    }
    last();
    // The manual has every old member stopped. A removed one would serve the log beyond the cut.
    for (const auto& host : hosts_) {
        if (!oracle_.is_member(host->id())) {
            kill(*host, kForEver, false);
        }
    }
    stop_cluster();
    OpenDisk source(backup_disks_.back(), draws_.next());
    const backup::Catalog catalog = list_backup();
    if (verdict_.failed()) {
        return;
    }
    const backup::Stretch stretch = catalog.stretches().back();
    constexpr std::uint64_t kLostMax = 600;
    const std::uint64_t range = stretch.end.index - stretch.restorable_from.value_or(stretch.end).index;
    const std::uint64_t index =
        to.value_or(stretch.end.index - draws_.below(std::min({range, kLostMax, stretch.end.index / 2}) + 1));
    backup::RestoreSurvey survey(source.hub, catalog, {.to = {backup::Bound::Kind::kNumber, index}});
    run_tool({&source}, [&](Instant) { return survey.poll(), survey.is_done(); });
    if (!is_fine("restore", survey.error())) {
        return;
    }

    backup::Restore::Options how{.targets = {},
        .draw = {draws_.next(), {draws_.next() | 1, draws_.next()}, SimClock::true_epoch_ns(time_)}};
    std::deque<OpenDisk> targets;
    std::vector<OpenDisk*> disks{&source};
    for (ClusterHost* host : members()) {
        host->lose_disk();
        disks.push_back(&targets.emplace_back(host->disk(), draws_.next()));
        how.targets.push_back({host->id(), {draws_.next() | 1, draws_.next()}, &disks.back()->hub});
    }
    const backup::RestorePlan& plan = survey.plan();
    backup::Restore job(source.hub, catalog, plan, how);
    run_tool(disks, [&](Instant now) { return job.poll(now), job.is_done(); });
    if (is_fine("restore", job.error())) {
        verdict_.note("the cluster is restored to index " + std::to_string(index));
        result_.count(HistoryCount::kRestored);
        if (!plan.cut.batch.empty()) {
            result_.count(HistoryCount::kBatchShortened);
        }
        oracle_.on_restored(index, plan.begin.position, plan.cut.place.position);
        await_new_history(cluster::BranchCause::kRestored);
    }
}

void HistoryWorld::restore_during_opening() {
    const auto gateway = [this] { return static_cast<BookmarkLife*>(gateway_->life()); };
    restore([&] {
        await("the gateway has a bookmark", [&] { return gateway() != nullptr && gateway()->is_done(); });
        holds_opening_ = true;
        gateway_->die({});
        await("the gateway has its answers", [&] { return gateway() != nullptr && gateway()->is_held(); });
        run_for(milliseconds(30));  // Its first delivery arrives.
    });
    has_trouble_ = holds_opening_ = false;
    if (gateway() != nullptr) {
        gateway()->hold_opening(false);
    }
    await("the gateway opens across the cut", [this] { return oracle_.has_cut_opening(); });
    has_trouble_ = true;
}

}  // namespace fulmar::sim
