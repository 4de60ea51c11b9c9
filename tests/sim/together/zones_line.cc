// The line between the zones is thin, long or cut, and the standby zone stays able to take over.
#include <algorithm>
#include <string>

#include "tests/sim/together/zones_world.h"

namespace fulmar::sim {

void ZonesWorld::cut_line(const std::function<bool(raft::MemberId)>& is_on_one_side, Duration duration) {
    for (const auto& from : hosts_) {
        for (const auto& to : hosts_) {
            if (is_on_one_side(from->id()) != is_on_one_side(to->id())) {
                net_.cut(from->id(), to->id(), time_.now + duration);
            }
        }
    }
}

void ZonesWorld::await_standby(int zone) {
    await("the standby zone has caught up", [this, zone, wanted = oracle_.end()] {
        run_for(milliseconds(20));  // Reading the disks takes longer than a step.
        return std::ranges::all_of(hosts_of(zone), [&](ClusterHost* host) {
            return host->member() != nullptr && host->member()->state().position() >= wanted &&
                   oracle_.copy_in(MemberDirectory(host->disk())).usable_end >= wanted;
        });
    });
}

void ZonesWorld::draw_line(int zone) {
    const std::int64_t log_rate = oracle_.end() * seconds(1).ns / time_.now.ns;
    const std::int64_t rate = choices_.chance(0.5) ? log_rate * choices_.between(7, 40) / 10 : 0;
    const Duration distance = milliseconds(choices_.chance(0.5) ? choices_.between(1, 150) : 0);
    verdict_.note("the line has " + std::to_string(rate) + " B/s and " +
                  std::to_string(distance.ns / 1'000'000) + " ms");
    net_.mend();
    for (const ClusterHost* near : hosts_of(zone)) {
        net_.set_bottleneck(near->id(), {.bytes_per_s = rate, .queue = 32 * 1024});
        for (const ClusterHost* far : hosts_of(1 - zone)) {
            net_.set_faults(near->id(), far->id(), {.distance = distance});
            net_.set_faults(far->id(), near->id(), {.distance = distance});
        }
    }
}

void ZonesWorld::mend_line() {
    net_.mend();
    for (const auto& from : hosts_) {
        for (const auto& to : hosts_) {
            net_.set_faults(from->id(), to->id(), {});
        }
    }
}

void ZonesWorld::fall_behind(int zone) {
    const std::vector<ClusterHost*> standby = hosts_of(zone);
    for (ClusterHost* host : standby) {
        usable_ends_[host] = -1;
    }
    for (std::int64_t cuts = choices_.between(1, 2); cuts > 0; --cuts) {
        verdict_.note("the standby zone is cut off");
        cut_line([zone](raft::MemberId id) { return zone_of(id) == zone; }, kForEver);
        run_for(milliseconds(choices_.between(200, 1'500)));
        if (choices_.chance(0.6)) {
            await("the cut has outlasted the log",
                [this, end = oracle_.end()] { return oracle_.claims().released().position > end; });
        }
        draw_line(zone);
        // A catch-up takes some milliseconds on a good line, and seconds on a bad one.
        for (std::int64_t steps = choices_.between(1, 4); steps > 0; --steps) {
            run_for(milliseconds(choices_.between(1, std::int64_t{1} << choices_.between(5, 11))));
            if (choices_.chance(0.3)) {
                kill(*standby[choices_.below(standby.size())], {}, true);
            }
        }
    }
}

void ZonesWorld::check_copies() {
    for (auto& [host, reached] : usable_ends_) {
        const cluster::Member* member = host->member();
        if (member == nullptr || member->snapshots().is_installing()) {
            continue;
        }
        const MemberDirectory present(host->disk());
        const std::int64_t old =
            oracle_.copy_in(MemberDirectory(host->disk(), port::kOldCopyFolder)).usable_end;
        const std::int64_t usable = oracle_.copy_in(present, member->consensus().durable()).usable_end;
        if (std::max(usable, old) < reached) {
            return verdict_.fail("member " + std::to_string(host->id()) + " could take over from position " +
                                 std::to_string(reached) + ", and now only from " +
                                 std::to_string(std::max(usable, old)));
        }
        if (usable < old) {
            result_.count(HistoryCount::kOldCopyKept);
        }
        if (host->disk().unsynced_names() == 0) {
            reached = std::max(reached, std::min(usable, member->state().position()));
        }
    }
}

}  // namespace fulmar::sim
