// What befalls a simulated cluster: machines die and stand still, disks are lost, the network parts.
#include <algorithm>
#include <optional>
#include <utility>

#include "tests/sim/closed_port.h"
#include "tests/sim/cluster_world_inside.h"
#include "tests/sim/sealed/sealing.h"

namespace fulmar::sim {

void ClusterWorld::kill(ClusterHost& host, std::uint64_t how) {
    if (!host.is_up()) {
        return;
    }
    std::optional<drivers::MemoryDisk::PowerCut> cut;
    if (how > 0) {
        cut.emplace();
        cut->torn = how == 2;
    }
    count(how == 0 ? ClusterCount::kKill : how == 1 ? ClusterCount::kPowerCut : ClusterCount::kTornPowerCut);
    if (verdict_.verbose()) {
        verdict_.note("member " + std::to_string(host.id()) + " is killed");
    }
    host.kill(cut);
    back_at_[static_cast<std::size_t>(host.id())] =
        time_.now + milliseconds(draws_.chance(0.5) ? draws_.between(0, 10) : draws_.between(10, 200));
}

/// One at a time.
void ClusterWorld::lose_disk(ClusterHost& host) {
    // A workload begins with the log's first message, which whoever begins with a snapshot does not have.
    const bool is_last_whole = workload_ != nullptr && std::ranges::none_of(hosts_, [&](const auto& other) {
        return other.get() != &host && other->installed() == 0;
    });
    // A cluster that changes may have two voters, and then needs both disks.
    if (changes_members_ || disk_lost_ != nullptr || is_last_whole) {
        return;
    }
    disk_lost_ = &host;
    if (host.is_up()) {
        kill(host, 1);
    }
    host.lose_disk();
    count(ClusterCount::kDiskLost);
}

void ClusterWorld::lose_disk_after_purge() {
    // The log before the last two snapshots goes, in whole segments.
    awaits_purge_ = std::ranges::any_of(hosts_, [](const auto& host) {
        return host->member() == nullptr ||
               host->member()->snapshots().newest() < kShortSegment + 4 * kShortInterval;
    });
    if (!awaits_purge_) {
        lose_disk(any_host());
    }
}

void ClusterWorld::replace_disk() {
    const ClusterHost* leading = leader();
    const cluster::Member* lost = disk_lost_->member();
    if (leading == nullptr || lost == nullptr) {
        return;
    }
    (void)leading->member()->replace(disk_lost_->id());  // refused until it was heard
    const raft::Node& consensus = leading->member()->consensus();
    const raft::Member* member = consensus.membership().find(disk_lost_->id());
    const bool is_back = member != nullptr && member->is_voter && member->disk == lost->consensus().disk();
    if (is_back && consensus.membership_position() <= consensus.commit()) {
        disk_lost_ = nullptr;
    }
}

void ClusterWorld::pause(ClusterHost& host, Duration duration) {
    if (!host.is_up()) {
        return;
    }
    count(ClusterCount::kStall);
    const Instant until = time_.now + duration;
    scheduler_.pause(host_ids_[static_cast<std::size_t>(host.id())], until);
    for (const Scheduler::Id agent : host.node().agents()) {
        scheduler_.pause(agent, until);
    }
}

void ClusterWorld::part() {
    const int from = any_machine();
    const Instant until = time_.now + milliseconds(draws_.between(5, 150));
    if (sealing_ != nullptr && draws_.chance(0.3)) {
        return sealing_->deny(from, until);
    }
    const bool is_one_way = draws_.chance(0.3);
    count(is_one_way ? ClusterCount::kOneWay : ClusterCount::kParted);
    for (int to = 0; to < machines(); ++to) {
        if (to != from && draws_.chance(0.7)) {
            net_.cut(from, to, until);
            if (!is_one_way) {
                net_.cut(to, from, until);
            }
        }
    }
}

void ClusterWorld::split(ClusterHost& leading) {
    split_until_ = time_.now + milliseconds(draws_.between(20, 300));
    const auto clients = static_cast<int>(members_ + draws_.below(kClientMachines));
    const ClusterHost& other = any_host();
    const int between = &other != &leading && draws_.chance(0.7) ? other.id() : -1;
    const auto is_with_leader = [&](int machine) { return machine == leading.id() || machine == clients; };
    count(ClusterCount::kSplit);
    for (int from = 0; from < machines(); ++from) {
        for (int to = 0; to < machines(); ++to) {
            if (is_with_leader(from) != is_with_leader(to) && from != between && to != between) {
                net_.cut(from, to, split_until_);
            }
        }
    }
    // It wakes beside a leader that it does not hear of, and takes itself for the only one.
    if (draws_.chance(0.7)) {
        pause(leading, (split_until_ - time_.now) / 2);
    }
}

bool ClusterWorld::pass_round() {
    if (time_.now >= round_until_) {
        if (!draws_.chance(0.001)) {
            return false;
        }
        round_until_ = time_.now + milliseconds(draws_.between(150, 400));
    }
    ClusterHost* leading = leader();
    if (leading != nullptr && time_.now >= next_pass_) {
        const Duration absence = milliseconds(draws_.between(40, 80));
        pause(*leading, absence);
        next_pass_ = time_.now + absence + milliseconds(draws_.between(5, 20));
    }
    return true;
}

void ClusterWorld::starve_follower() {
    const std::uint64_t before = std::exchange(answered_before_, answered());
    const ClusterHost* leading = leader();
    if (time_.now < std::max(starve_at_, split_until_) || answered_before_ == before || leading == nullptr) {
        return;
    }
    for (const auto& host : hosts_) {
        const cluster::Member* member = host->member();
        if (host.get() != leading && member != nullptr && !member->follower().is_catching_up() &&
            member->consensus().log_end() >= leading->member()->consensus().commit()) {
            starve_at_ = Instant::never();
            split_until_ = time_.now + milliseconds(draws_.between(50, 90));
            return net_.cut(leading->id(), host->id(), split_until_, kLogPort);
        }
    }
}

void ClusterWorld::disturb() {
    starve_follower();
    if (time_.now < split_until_ || (workload_ != nullptr && pass_round())) {
        return;
    }
    if (oracle_->newest_term() > newest_term_) {
        newest_term_ = oracle_->newest_term();
        if (draws_.chance(0.4)) {
            return kill(any_host(), 1);  // is a vote that was counted on its disk?
        }
    }
    if (!draws_.chance(0.012)) {
        return;
    }
    const double draw = draws_.unit();
    ClusterHost* leading = leader();
    ClusterHost& victim = leading != nullptr && draws_.chance(0.5) ? *leading : any_host();
    if (draw < 0.4) {
        count(ClusterCount::kLeaderKilled, &victim == leading ? 1 : 0);
        kill(victim, draws_.below(3));
    } else if (draw < 0.6) {
        pause(victim, milliseconds(draws_.between(5, 150)));
    } else if (draw < 0.7 && leading != nullptr) {
        split(*leading);
    } else if (draw < 0.85) {
        part();
    } else if (draw < 0.88) {
        lose_disk(any_host());
    } else if (draw < 0.95) {
        LinkFaults faults;
        faults.loss = draws_.unit() * 0.05;
        faults.duplicate = draws_.unit() * 0.02;
        faults.reorder = draws_.unit() * 0.05;
        faults.late = faults.reorder * 2;
        faults.late_by = milliseconds(2);
        const auto from = any_machine();
        const auto to = any_machine();
        if (from != to) {
            net_.set_faults(from, to, faults);
        }
        if (draws_.chance(0.4)) {
            net_.set_bottleneck(to, {draws_.between(2'000'000, 12'500'000), draws_.between(10'000, 30'000)});
        } else if (draws_.chance(0.3)) {
            net_.switch_off(to, time_.now + milliseconds(draws_.between(5, 150)));
        }
    } else {
        count(ClusterCount::kAllKilled);
        const std::uint64_t how = draws_.below(3);
        for (const auto& host : hosts_) {
            kill(*host, how);
        }
    }
}

void ClusterWorld::close_port() {
    ClosedPortStage stage{time_, net_, verdict_, {}, [this](Duration time) { advance(time_.now + time); }};
    for (const auto& host : hosts_) {
        stage.members.push_back(host.get());
    }
    count(ClusterCount::kStoppedByPort, try_closed_port(stage, plan_.seed) ? 1 : 0);
}

void ClusterWorld::heal() {
    is_quiet_ = true;
    net_.mend();
    if (sealing_ != nullptr) {
        sealing_->calm();
    }
    for (int from = 0; from < machines(); ++from) {
        for (int to = 0; to < machines(); ++to) {
            if (from != to) {
                net_.set_faults(from, to, {});
            }
        }
    }
    for (std::size_t i = 0; i < hosts_.size(); ++i) {
        hosts_[i]->set_faults({});
        back_at_[i] = earlier(back_at_[i], time_.now + milliseconds(5));
    }
}

}  // namespace fulmar::sim
