#include "cluster_member/health/zone_watch.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace fulmar::cluster {
namespace {

constexpr std::size_t kZoneMarksMax = 1024;
constexpr std::size_t kGoneListedMax = 16;
/// Old marks stay this share of their age apart, so a few hundred cover years.
constexpr std::int64_t kZoneMarkGapShare = 16;

/// The sum of one zone's members.
struct ZoneTally {
    ZoneHealth zone;
    std::size_t answering = 0;
    std::int64_t position = -1;
    bool is_complete = false;
    bool has_leader = false;
    bool lacks_logins = false;

    void add(const ZoneWatch::MemberView& member) {
        zone.name = member.zone;
        (member.is_voter ? zone.voters : zone.learners).push_back(member.id);
        position = std::max(position, member.position);
        has_leader = has_leader || member.leads;
        if (member.answers) {
            ++answering;
            lacks_logins = lacks_logins || member.lacks_logins;
            is_complete = is_complete || member.is_complete;
            zone.round_trip = std::max(zone.round_trip, member.round_trip);
        }
    }

    [[nodiscard]] bool hosts(const ZoneReplica& replica) const {
        return std::ranges::count(zone.voters, replica.member) > 0 ||
               std::ranges::count(zone.learners, replica.member) > 0;
    }

    void find_lack(const ZoneWatch::View& view, bool lags) {
        const auto first_without = [&](bool counts_slow) {
            return std::ranges::find_if(view.required, [&](const std::string& application) {
                return std::ranges::none_of(view.replicas, [&](const ZoneReplica& each) {
                    return each.application == application && hosts(each) && (counts_slow || !each.is_behind);
                });
            });
        };
        const auto unserved = first_without(true);
        if (answering * 2 <= zone.voters.size() + zone.learners.size()) {
            zone.lack = ZoneLack::kMembers;
        } else if (!is_complete) {
            zone.lack = ZoneLack::kSnapshots;
        } else if (unserved != view.required.end()) {
            zone.lack = ZoneLack::kReplica;
            zone.application = *unserved;
        } else if (lacks_logins) {
            zone.lack = ZoneLack::kLogins;
        } else if (lags) {
            zone.lack = ZoneLack::kLog;
        } else if (const auto slow = first_without(false); slow != view.required.end()) {
            zone.lack = ZoneLack::kSlowReplica;
            zone.application = *slow;
        }
    }
    void find_gone(const ZoneWatch::View& view, auto& seen) {
        std::erase_if(seen, [&](const auto& each) {
            return !hosts(each.second) || std::ranges::count(view.required, each.second.application) == 0;
        });
        auto missing = seen;
        for (const ZoneReplica& replica : view.replicas) {
            if (hosts(replica)) {
                missing.erase({replica.application, replica.member});
                seen[{replica.application, replica.member}] = replica;
            }
        }
        for (const auto& [place, replica] : missing) {
            zone.gone.push_back(replica);
        }
    }
};

bool has_settled(bool is_so, Instant& since, Instant now) {
    since = is_so ? earlier(since, now) : Instant::never();
    return is_so && now - since >= ZoneWatch::kSettlesAfter;
}

}  // namespace

void ZoneWatch::note(const Mark& mark) {
    if (!marks_.empty() && marks_.back().position == mark.position) {
        marks_.pop_back();
    }
    marks_.push_back(mark);
    if (marks_.size() >= kZoneMarksMax) {
        thin_out();
    }
}

void ZoneWatch::thin_out() {
    const Instant now = marks_.back().at;
    std::size_t kept = 1;
    for (std::size_t i = 1; i < marks_.size(); ++i) {
        if ((marks_[i].at - marks_[kept - 1].at).ns >= (now - marks_[i].at).ns / kZoneMarkGapShare) {
            marks_[kept++] = marks_[i];
        }
    }
    marks_.resize(kept);
}

void ZoneWatch::measure_lag(std::int64_t position, Progress& progress, ZoneHealth& zone) const {
    std::optional<Mark>& reached = progress.reached;
    if (reached && reached->position > position) {
        reached.reset();  // Its best member has left, or has lost its disk.
    }
    // The mark at which a zone has stopped may have been thinned out since.
    const auto beyond = std::ranges::upper_bound(marks_, position, {}, &Mark::position);
    if (beyond != marks_.begin() && (!reached || std::prev(beyond)->at > reached->at)) {
        reached = *std::prev(beyond);
    }
    if (!reached) {
        return;
    }
    const Mark& end = marks_.back();
    zone.time_behind = end.at - reached->at;
    if (end.index && reached->index) {
        zone.indexes_behind = *end.index - std::min(*reached->index, *end.index);
    }
}

std::vector<ZoneHealth> ZoneWatch::judge(const View& view) {
    std::map<std::string, ZoneTally> tallies;
    for (const MemberView& member : view.members) {
        tallies[member.zone].add(member);
    }
    std::erase_if(zones_, [&tallies](const auto& each) { return !tallies.contains(each.first); });

    const Instant now = marks_.back().at;
    std::vector<ZoneHealth> zones;
    for (auto& named : tallies) {
        ZoneTally& tally = named.second;
        ZoneHealth& zone = tally.zone;
        Progress& progress = zones_[named.first];
        measure_lag(tally.has_leader ? marks_.back().position : tally.position, progress, zone);
        const bool lags = !zone.time_behind || *zone.time_behind > kLagMax;
        tally.find_lack(view, lags);
        tally.find_gone(view, progress.seen);
        std::ranges::copy_if(view.replicas, std::back_inserter(zone.standbys),
            [&tally](const ZoneReplica& each) { return each.is_standby && tally.hosts(each); });

        const bool stands_by = tallies.size() >= 2 && !tally.has_leader;
        zone.is_behind = has_settled(stands_by && lags, progress.behind_since, now);
        zone.is_not_ready =
            has_settled(stands_by && zone.lack != ZoneLack::kNone, progress.lacking_since, now);
        zones.push_back(std::move(zone));
    }
    return zones;
}

void encode_zones(sbe::Encoder<ZonesAnswer>& answer, const std::vector<ZoneHealth>& zones) {
    auto entries = answer.group<"zones">();
    for (const ZoneHealth& zone : zones) {
        auto entry = entries.add();
        entry.set<"indexesBehind">(zone.indexes_behind ? static_cast<std::int64_t>(*zone.indexes_behind) : -1)
            .set<"timeBehind">(zone.time_behind ? zone.time_behind->ns : -1)
            .set<"roundTrip">(zone.round_trip ? zone.round_trip->ns : -1)
            .set<"isBehind">(zone.is_behind ? 1 : 0);
        auto members = entry.group<"members">();
        for (const std::int32_t id : zone.voters) {
            members.add().set<"id">(id).set<"isVoter">(1);
        }
        for (const std::int32_t id : zone.learners) {
            members.add().set<"id">(id).set<"isVoter">(0);
        }
        auto standbys = entry.group<"standbys">();
        for (const ZoneReplica& replica : zone.standbys) {
            auto standby = standbys.add();
            standby.data<"application">(replica.application);
            standby.data<"replica">(replica.name);
        }
        entry.data<"name">(zone.name);
        entry.data<"lack">(zone.lack_text());
    }
    auto gone = answer.group<"gone">();
    for (const ZoneHealth& zone : zones) {
        for (const ZoneReplica& replica :
            std::span(zone.gone).first(std::min(zone.gone.size(), kGoneListedMax))) {
            auto entry = gone.add();
            entry.set<"member">(replica.member);
            entry.data<"application">(replica.application);
            entry.data<"replica">(replica.name);
        }
    }
}

}  // namespace fulmar::cluster
