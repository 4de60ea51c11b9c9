// Members come and go, are cut off, and have disks whose syncs fail.
#include <algorithm>
#include <string>
#include <utility>

#include "tests/sim/together/together_world.h"

namespace fulmar::sim {

void TogetherWorld::begin_change(ClusterHost& host) {
    const bool joins = !oracle_.is_member(host.id());
    if (changing_ != nullptr || (!joins && members().size() == 1)) {
        return;
    }
    changing_ = &host;
    verdict_.note("member " + std::to_string(host.id()) + (joins ? " is to be added" : " is to be removed"));
    if (joins) {
        start_empty(host);
    }
}

void TogetherWorld::start_empty(ClusterHost& host) {
    kill(host, {}, false);
    host.lose_disk();
    list_all_hosts(host);
}

/// The operator repeats each command until the membership shows its effect.
void TogetherWorld::advance_change(cluster::Member& leading) {
    const raft::MemberId id = changing_->id();
    const bool joins = !oracle_.is_member(id);
    const raft::Node& consensus = leading.consensus();
    const raft::Member* listed = consensus.membership().find(id);
    Status taken = Done{};
    if (joins && listed == nullptr) {
        taken = leading.operators().on_add(id, member_options_.find(id)->ingress, "");
    } else if (listed != nullptr && !(joins && listed->is_voter)) {
        taken = leading.operators().on_verb(
            joins ? cluster::OperatorVerb::kPromote : cluster::OperatorVerb::kRemove, id);
    } else if (consensus.membership_position() <= consensus.commit()) {
        verdict_.note(
            "member " + std::to_string(id) + (joins ? " is added" : " is removed, and keeps running"));
        result_.count(!joins                  ? HistoryCount::kRemoved
                      : members().size() == 1 ? HistoryCount::kGrownFromOne
                                              : HistoryCount::kAdded);
        oracle_.set_member(id, joins);
        changing_ = nullptr;
    }
    note_refusal(taken);
}

void TogetherWorld::note_refusal(const Status& answer) {
    if (!answer) {
        verdict_.note("the operator hears: " + answer.error().message);
    }
}

bool TogetherWorld::is_removed(const ClusterHost& host) const {
    return !oracle_.is_member(host.id()) && &host != changing_;
}

void TogetherWorld::with_members(std::size_t least, const std::function<void()>& event) {
    keeps_members_ = true;
    const auto settle = [this] {
        await("the members have changed", [this] { return changing_ == nullptr; });
    };
    settle();
    for (const auto& host : hosts_) {
        if (members().size() < least && !oracle_.is_member(host->id())) {
            begin_change(*host);
            settle();
        }
    }
    if (!verdict_.failed()) {
        event();
    }
    keeps_members_ = false;
}

/// A removed member ends at each start if a recovery has given up its disk.
void TogetherWorld::switch_off_refused() {
    for (const auto& host : hosts_) {
        const bool has_ended =
            std::exchange(ended_[static_cast<std::size_t>(host->id())], host->ended()) != host->ended();
        if (has_ended && is_removed(*host)) {
            kill(*host, kForEver, false);
        }
    }
}

/// Clients still reach it.
void TogetherWorld::cut_off(ClusterHost& host) {
    const Duration duration = milliseconds(draws_.between(50, 600));
    verdict_.note("member " + std::to_string(host.id()) + " is cut off");
    result_.count(HistoryCount::kCutOff);
    for (const auto& other : hosts_) {
        if (other.get() != &host) {
            net_.cut(host.id(), other->id(), time_.now + duration);
            net_.cut(other->id(), host.id(), time_.now + duration);
        }
    }
}

void TogetherWorld::read_beside(ClusterHost& host) {
    verdict_.note("readers start beside member " + std::to_string(host.id()));
    if (is_removed(host)) {
        result_.count(HistoryCount::kReadBesideRemoved);
    }
    observer_home_.options.sequencer.channel =
        "aeron:udp?endpoint=" + port::to_string(SimNet::address_of(host.id())) + ":0";
    observer_home_.options.start = draws_.chance(0.5) ? FirstIndex::kOldest : FirstIndex::kNow;
    observer_->move_to(host.node());
    end_seeker_->move_to(host.node());
}

void TogetherWorld::fail_sync(ClusterHost& host) {
    if (failing_.host == nullptr) {
        failing_ = {&host, host.member(), host.disk().syncs_lost()};
        host.set_faults({.sync_lost = 0.1});
    }
}

/// The member ends, and is restarted without a power cut. Its log must then be whole without the cache.
void TogetherWorld::slow_disks_down() {
    await("a member leads", [this] { return leader() != nullptr; });
    for (const auto& host : hosts_) {
        const Duration least = member_options_.election_timeout + milliseconds(draws_.between(1, 60));
        host->set_sync_times(least, least * 5 / 4);
    }
    if (ClusterHost* const first = leader()) {
        kill(*first, milliseconds(draws_.between(0, 1'000)), false);
    }
    await("slow disks elect a leader", [this] { return leader() != nullptr; });
    // Some input is always under way now, so the world's end checks that all were answered.
    await("slow disks commit inputs",
        [this, before = oracle_.index()] { return oracle_.last_input() > before + 20; });
    result_.count(HistoryCount::kSlowDisks);
}

void TogetherWorld::watch_failing_disk() {
    ClusterHost& host = *failing_.host;
    const cluster::Member* member = host.member();
    const bool votes = oracle_.is_member(host.id()) && !oracle_.replacing().contains(host.id());
    if (has_trouble_ && votes && member == failing_.process) {
        failing_.held = std::min(member->consensus().commit(), member->consensus().durable());
        return;
    }
    host.set_faults({});
    if (!has_trouble_ || !votes || host.disk().syncs_lost() == failing_.lost_before) {
        failing_ = {};
    } else if (member != nullptr) {
        result_.count(HistoryCount::kSyncFailed);
        host.disk().evict_all();
        oracle_.check_bytes(host, oracle_.claims().released().position, failing_.held, "after a failed sync");
        failing_ = {};
    }
}

}  // namespace fulmar::sim
