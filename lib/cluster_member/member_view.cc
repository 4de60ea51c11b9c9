// Gathers a member's troubles, finds their cause, and describes the members (lib/decisions/0143).
#include <algorithm>
#include <array>
#include <iterator>
#include <string>
#include <string_view>

#include "client/link_state.h"
#include "cluster/export_advice.h"
#include "cluster_member/member.h"
#include "raft/given_up_disks.h"

namespace fulmar::cluster {
namespace {

/// A leader cannot see these in a follower. Nor can it see the troubles of a follower's driver.
constexpr std::array kKnownOnlyToItself{health::Kind::kRingMissing, health::Kind::kMayFoundAlone,
    health::Kind::kSequencerDisabled, health::Kind::kSnapshotFailing, health::Kind::kMemberBehind,
    health::Kind::kAwaitsTakeover, health::Kind::kWaitsForRoom, health::Kind::kNoContainer,
    health::Kind::kContainerThrew, health::Kind::kSnapshotEmpty, health::Kind::kAuthenticatorSilent,
    health::Kind::kDiskSlow};

/// Returns the other zone that has all silent voters, if no leader can be elected without them.
std::string_view zone_that_holds_up(
    const MemberHealth& own, const raft::Membership& membership, const PeerSettings& settings) {
    const std::string_view own_zone = settings.zone_of(own.id);
    std::string_view far_zone;
    std::size_t answering = 0;
    for (const raft::Member& member : membership.members) {
        if (!member.is_voter) {
            continue;
        }
        if (member.id == own.id || own.peer(member.id).answers) {
            ++answering;
            continue;
        }
        const std::string_view zone = settings.zone_of(member.id);
        if (zone.empty() || zone == own_zone || (!far_zone.empty() && zone != far_zone)) {
            return {};
        }
        far_zone = zone;
    }
    return !own_zone.empty() && answering < membership.majority() ? far_zone : std::string_view();
}

/// Returns whether the voters that have room on their disks are too few to commit.
bool lacks_quorum_with_room(const MemberHealth& own, const raft::Membership& membership) {
    std::size_t low = 0;
    std::size_t answering = 0;
    for (const raft::Member& member : membership.members) {
        const PeerHealth peer = own.peer(member.id);
        if (member.is_voter && (member.id == own.id || peer.answers)) {
            ++answering;
            low += (member.id == own.id ? own.is_disk_low : peer.has(kSignDiskLow)) ? 1 : 0;
        }
    }
    return low > 0 && answering - low < membership.quorum();
}

/// A member that a recovery has kept never catches up if it has gone beyond the branch.
void mark_if_beyond_branch(
    health::Trouble& catching_up, const MemberHealth& own, const PeerHistories& histories) {
    for (const PeerHealth& peer : own.peers) {
        const PeerHistories::Report* report =
            histories.hears(peer.id) ? nullptr : histories.report_of(peer.id);
        if (report == nullptr || catching_up.subject != std::to_string(peer.id)) {
            continue;
        }
        if (const auto branch = recovered_at(histories.own_history(), report->lineage.history.id())) {
            catching_up.when("beyond", true).with("export", export_first(*branch));
        }
    }
}

}  // namespace

void Member::find_cause() {
    driver_watch_.watch_ingress(now_, node_.log_end());
    // A sequencer has its own limits for the log.
    is_out_of_room_ = is_serving() && health().is_snapshot_failing && !options_.layer.reads_log &&
                      lacks_quorum_with_room(health(), node_.membership());
    health::Troubles troubles = own_troubles();
    health::Troubles unseen;
    std::ranges::copy_if(troubles, std::back_inserter(unseen),
        [](const health::Trouble& each) { return each.figures.contains("at"); });
    for (health::Trouble& each : unseen) {
        each.figures.erase("stops");  // A leader reads this, and serves without this member.
    }
    views_.tell_report(driver_watch_.certificate_expiry(), driver_watch_.ports(), unseen);

    MemberHealth& facts = health_.facts();
    const bool leads = node_.role() == raft::Role::kLeader;
    const auto told = leads ? std::nullopt : views_.leaders_verdict(now_);
    facts.has_leaders_verdict = told.has_value();
    facts.is_stopped = false;
    if (told) {
        return cause_.adopt(now_, told->cause);
    }
    if (leads) {
        add_followers_troubles(troubles);
    } else if (health().has_leader && health().peer(node_.leader()).has(kSignStopped)) {
        troubles.emplace_back().with("leader", node_.leader());
    }
    // Only a leader hears from the replicas. One that catches up has the applications of an earlier time.
    if (leads && layer_ && health().is_current()) {
        std::ranges::move(layer_->derived_troubles(now_), std::back_inserter(troubles));
    }
    cause_.look(now_, std::move(troubles));
    if (leads) {
        facts.is_stopped = cause_.cause() && cause_.cause()->stops;
        views_.tell_cause(cause_.cause(), now_);
    }
}

health::Troubles Member::own_troubles() const {
    health::Troubles troubles = troubles_of(health());
    std::ranges::move(health_.link_troubles(now_), std::back_inserter(troubles));
    if (layer_) {
        std::ranges::move(layer_->troubles(), std::back_inserter(troubles));
    }
    const std::string id = std::to_string(options_.id);
    // A leader only passes on that a follower's snapshot has failed.
    const auto is_own = [&](const health::Trouble& trouble) {
        return trouble.subject == id && std::ranges::count(kKnownOnlyToItself, trouble.kind) > 0 &&
               (trouble.kind != health::Kind::kSnapshotFailing || !snapshots_.failure().empty());
    };
    for (health::Trouble& trouble : troubles) {
        trouble.when("login", options_.authenticator != nullptr && trouble.figures.contains("members"));
        if (is_own(trouble)) {
            trouble.with("at", id).with("dir", client_.dir());
        }
        if (trouble.kind == health::Kind::kNoQuorum) {
            trouble.with("zone", zone_that_holds_up(health(), node_.membership(), comparison_.settings()));
        } else if (trouble.kind == health::Kind::kAuthenticatorSilent) {
            trouble.when("stops", health().leads);
        } else if (trouble.kind == health::Kind::kDiskLow) {
            trouble.when("holds", is_out_of_room_);
        } else if (trouble.kind == health::Kind::kCatchingUp) {
            mark_if_beyond_branch(trouble, health(), membership_.histories);
        }
    }
    for (health::Trouble& trouble : driver_watch_.troubles(health().leads)) {
        troubles.push_back(trouble.with("at", id).with("dir", client_.dir()));
    }
    return troubles;
}

void Member::add_followers_troubles(health::Troubles& troubles) const {
    for (health::Trouble& told : views_.followers_troubles(now_)) {
        const auto is_same = [&told](const health::Trouble& each) {
            return each.kind == told.kind && each.subject == told.subject;
        };
        if (told.subject.empty() || std::ranges::none_of(troubles, is_same)) {
            troubles.push_back(std::move(told));
        }
    }
}

std::string Member::certificate_name(raft::MemberId member) const {
    if (member != options_.id) {
        return std::string(links_.name_of(member));
    }
    return options_.link_mode == layout::LinkMode::kOff ? "" : client::own_link_name(client_.counters());
}

void Member::on_members(sbe::Encoder<MembersAnswer>& answer) {
    auto members = answer.group<"members">();
    for (const raft::Member& member : node_.membership().members) {
        if (raft::stands_for_given_up(member)) {
            continue;
        }
        const MemberAddress* address = options_.find(member.id);
        const ViewExchange::Report report = views_.report_of(member.id);
        auto entry = members.add();
        entry.set<"certificateExpiry">(report.certificate_expiry).set<"id">(member.id);
        entry.data<"address">(address != nullptr ? std::string_view(address->consensus) : std::string_view());
        entry.data<"zone">(comparison_.settings().zone_of(member.id));
        entry.data<"ports">(report.ports);
        entry.data<"release">(report.release);
        entry.data<"certificateName">(certificate_name(member.id));
    }
    answer.data<"clusterName">(options_.cluster_name);
}

}  // namespace fulmar::cluster
