// The voting zone is lost, and the other one takes over with kept members.
#include <algorithm>
#include <string>
#include <utility>

#include "cluster/name_changes.h"
#include "tests/sim/aim.h"
#include "tests/sim/sealed/sealing.h"
#include "tests/sim/together/zones_world.h"

namespace fulmar::sim {
namespace {

bool takes_messages(const ClusterHost* host) {
    return host->member() != nullptr && host->member()->is_serving() &&
           !host->member()->state().is_suspended();
}

}  // namespace

void ZonesWorld::take_over(int zone) {
    has_trouble_ = false;
    const std::vector<ClusterHost*> standby = hosts_of(zone);
    await_standby(zone);
    await_standby(kRivalZone);
    fall_behind(zone);
    if (aims_at_takeover_in_move(plan_.seed) || aims_at_worse_log(plan_.seed)) {
        mend_line();
        await_standby(zone);
        usable_ends_.clear();
    }
    if (aims_at_takeover_in_move(plan_.seed)) {
        // The last of these changes may be under way, and the move is at least one change from its end.
        const int changes = static_cast<int>(choices_.between(1, 2 * kZoneSize - 1));
        begin_move(zone, changes);
        await("the move is under way", [&] { return vote_changes_ >= changes - 1; });
        run_for(milliseconds(choices_.between(0, 150)));
        operation_ = nullptr;
    }
    const ClusterHost* lagging = nullptr;
    if (aims_at_worse_log(plan_.seed)) {
        lagging = standby.front() == leader() ? standby.back() : standby.front();
    }
    strike_disaster(zone, lagging);
    std::vector<StoppedLog> kept = note_logs(zone);
    const auto recover = [&](const operator_client::TakeoverChoice& choice) {
        stop_all(kept);
        recover_zone(kept, choice.members.front(), choice.step.kept);
    };
    // In the middle of a move the zone may have the votes, and the operator then gives the other one up by
    // hand.
    if (lagging != nullptr || !run_takeovers(zone, recover)) {
        kept = note_logs(zone);
        recover_by_hand(kept, lagging);
    }
    await_new_history(cluster::BranchCause::kRecovered);
    if (verdict_.failed()) {
        return;
    }
    result_.count(HistoryCount::kTakenOver);
    has_trouble_ = false;
    settle_kept(kept);
    if (!given_up_.empty()) {
        await_suspension();
    }
    has_trouble_ = true;
}

void ZonesWorld::recover_by_hand(std::vector<StoppedLog>& logs, const ClusterHost* lagging) {
    stop_all(logs);
    if (verdict_.failed()) {
        return;
    }
    const auto rank = [](const StoppedLog& log) { return std::pair(log.last_term, log.end); };
    const StoppedLog survivor = lagging != nullptr ? *std::ranges::find(logs, lagging, &StoppedLog::host)
                                                   : std::ranges::max(logs, {}, rank);
    std::vector<raft::MemberId> kept;
    for (const StoppedLog& log : logs) {
        // The recipe has no marks, and needs the old zone stopped.
        if (aims_at_returning_zone(plan_.seed)) {
            put_mark(*log.host, cluster::TakeoverMark{survivor.last_term, survivor.host->id()});
        }
        kept.insert(kept.end(), log.host != survivor.host ? 1 : 0, log.host->id());
    }
    recover_zone(logs, survivor.host->id(), kept);
    for (const raft::MemberId id : kept) {
        back_at_[static_cast<std::size_t>(id)] = time_.now + milliseconds(choices_.between(0, 300));
    }
}

void ZonesWorld::recover_zone(
    std::vector<StoppedLog>& logs, raft::MemberId survivor, std::span<const raft::MemberId> kept) {
    const auto chosen =
        std::ranges::find(logs, survivor, [](const StoppedLog& log) { return log.host->id(); });
    const StoppedLog log = *chosen;
    logs.erase(chosen);
    oracle_.on_taken_over(survivor, log.end);
    if (aims_at_returning_zone(plan_.seed)) {
        restart_old_zone(1 - zone_of(survivor));
    }
    voters_position_ = 0;
    if (branch_log(*log.host, kept)) {
        oracle_.on_recovered(*log.host, log.committed);
    }
}

void ZonesWorld::strike_disaster(int zone, const ClusterHost* lagging) {
    // Clients still reach the old zone while the line is cut, and what it commits then is lost.
    const Duration apart = milliseconds(choices_.between(20, 200));
    if (lagging != nullptr) {
        const Duration lag = milliseconds(choices_.between(100, 200));
        cut_line([lagging](raft::MemberId id) { return id == lagging->id(); }, lag + apart);
        run_for(lag);
    }
    verdict_.note("the line between the zones is cut");
    cut_line([zone](raft::MemberId id) { return zone_of(id) == zone; }, kForEver);
    run_for(apart);
    if (std::ranges::any_of(
            hosts_of(zone), [this](const ClusterHost* host) { return oracle_.is_member(host->id()); })) {
        result_.count(HistoryCount::kTakenOverInMove);
    }
}

std::vector<ZonesWorld::StoppedLog> ZonesWorld::note_logs(int zone) {
    const std::vector<ClusterHost*> standby = hosts_of(zone);
    await("the standby zone runs", [&standby] {
        return std::ranges::none_of(standby, [](const ClusterHost* host) {
            return host->member() == nullptr || host->member()->snapshots().is_installing();
        });
    });
    if (verdict_.failed()) {
        return {};
    }
    std::vector<StoppedLog> logs;
    for (ClusterHost* host : standby) {
        const raft::Node& node = host->member()->consensus();
        const std::int64_t used_until = host->member()->state().used_until();
        logs.push_back({.host = host,
            .disk = node.disk(),
            .last_term = node.terms().last_term(),
            .end = node.log_end(),
            .committed = std::min(node.commit(), node.durable()),
            .used_until = used_until <= node.durable() ? used_until : 0});
    }
    return logs;
}

void ZonesWorld::stop_all(std::vector<StoppedLog>& logs) {
    for (const auto& host : hosts_) {
        if (!oracle_.is_member(host->id())) {
            kill(*host, kForEver, false);
        }
    }
    stop_cluster();
    mend_line();
    for (StoppedLog& log : logs) {
        list_all_hosts(*log.host);
        if (usable_ends_.erase(log.host) > 0) {
            go_back(log);
        }
    }
}

operator_client::HostLog ZonesWorld::cut_log(ClusterHost& host, std::int64_t position) {
    OpenDisk disk(host.disk(), 1);
    cluster::MemberOptions options = member_options_;
    options.id = host.id();
    cluster::MemberOpening opening(disk.hub, options, {1, 1}, host.node().clock().epoch_ms());
    opening.cut_at(position);
    run_tool({&disk}, [&](Instant now) { return opening.poll(now), opening.is_done(); });
    if (verdict_.failed() || !is_fine("going back", opening.error())) {
        return {};
    }
    const raft::LogFacts& facts = opening.log().facts();
    const auto store = opening.log().take_store();
    operator_client::HostLog left = host_log(facts.terms.last_term(), store->end(),
        facts.memberships.back().membership, opening.log().history().lineage().history);
    store->close();
    run_tool({&disk}, [&](Instant now) { return (void)store->poll(now), store->is_closed(); });
    return left;
}

void ZonesWorld::go_back(StoppedLog& log) {
    (void)cut_log(*log.host, INT64_MAX);  // The oracle does not read what only the write-ahead ring has.
    drivers::MemoryDisk& files = log.host->disk();
    HistoryOracle::Copy copy = oracle_.copy_in(MemberDirectory(files));
    if (copy.usable_end == copy.end) {
        return;
    }
    if (copy.usable_end < 0) {
        copy = oracle_.copy_in(MemberDirectory(files, port::kOldCopyFolder));
        OpenDisk disk(files, 1);
        cluster::NameChanges changes(disk.hub, cluster::DirectoryMarks::of(files.list()).steps_to_return());
        run_tool({&disk}, [&](Instant) { return changes.poll(), changes.is_done(); });
    }
    verdict_.note(
        "member " + std::to_string(log.host->id()) + " goes back to " + std::to_string(copy.usable_end));
    result_.count(HistoryCount::kWentBack);
    log = {log.host, log.disk, cut_log(*log.host, copy.usable_end).term, copy.usable_end, copy.usable_end};
}

void ZonesWorld::restart_old_zone(int zone) {
    verdict_.note("the old zone runs again");
    observer_->die(kForEver);
    end_seeker_->die(kForEver);
    const ZoneClients& clients = run_apart(zone);
    std::vector<int> ids;
    for (const ClusterHost* host : given_up_) {
        ids.push_back(host->id());
        back_at_[static_cast<std::size_t>(host->id())] = time_.now;
    }
    if (sealing_ != nullptr) {
        sealing_->shut_out(ids);
    }
    await("the old zone answers", [&clients] { return clients.answers > 0; });
    run_for(milliseconds(choices_.between(100, 600)));
}

void ZonesWorld::await_suspension() {
    await("the old zone serves no more", [this] { return std::ranges::none_of(given_up_, takes_messages); });
    if (watch_answers(clients_apart_.back()) > 0) {
        verdict_.fail("the old zone answers although it has suspended itself");
    }
    result_.count(sealing_ != nullptr ? HistoryCount::kDeniedZoneSuspended : HistoryCount::kOldZoneReturned);
    switch_off_apart();
    if (sealing_ != nullptr) {
        sealing_->shut_out({});
    }
}

/// A member with a longer log that it has not committed may be kept or refused.
void ZonesWorld::settle_kept(const std::vector<StoppedLog>& kept) {
    const cluster::Branch branch = oracle_.branches().back();
    const auto is_longer = [&branch](const StoppedLog& log) { return log.end > branch.position; };
    if (std::ranges::any_of(kept, is_longer)) {
        run_for(seconds(1));  // A refusal shows only in that the member does not follow.
    }
    for (const StoppedLog& log : kept) {
        const raft::MemberId id = log.host->id();
        const std::string name = "kept member " + std::to_string(id);
        const cluster::Member* member = log.host->member();
        const bool follows = member != nullptr && member->state().history().id() == branch.id;
        const bool is_beyond = log.used_until > branch.position;
        if (follows && is_beyond) {
            return verdict_.fail(name + " has committed up to " + std::to_string(log.used_until) +
                                 ", and follows a history that branches at " +
                                 std::to_string(branch.position));
        }
        if (is_longer(log) && !follows) {
            verdict_.note(name + " is refused");
            if (is_beyond) {
                result_.count(HistoryCount::kKeptRefused);
            }
            kill(*log.host, kForEver, false);
            lose_disk(*log.host);
        } else {
            await(name + " votes with its disk", [&] {
                const ClusterHost* leading = leader();
                return leading != nullptr && oracle_.is_member(id) &&
                       leading->member()->consensus().membership().is_voter(id, log.disk);
            });
            result_.count(HistoryCount::kKeptPromoted);
        }
    }
    await("the refused members vote with new disks", [this] { return oracle_.replacing().empty(); });
}

}  // namespace fulmar::sim
