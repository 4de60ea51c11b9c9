#include "cluster_member/health/health_counters.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/printable.h"
#include "cluster/backup_claims.h"
#include "cluster_member/member_counters.h"

namespace fulmar::cluster {
namespace {

/// Sets a counter once the driver has made it. The first call asks the driver for it.
template <class Ask>
void set_when_ready(client::PendingCounter& counter, std::int64_t value, Ask&& ask) {
    if (!counter.is_asked()) {
        counter = ask();
    }
    if (counter.poll()) {
        counter.set(value);
    }
}

}  // namespace

client::PendingCounter& HealthCounters::next_counter() {
    if (next_ == counters_.size()) {
        counters_.emplace_back();
    }
    return counters_[next_++];
}

void HealthCounters::set_of_member(client::PendingCounter& counter, raft::MemberId member,
    std::int32_t type_id, std::string_view name, std::int64_t value) {
    set_when_ready(
        counter, value, [&] { return counter_about(member, options_, client_, type_id, std::string(name)); });
}

client::PendingCounter HealthCounters::named_counter(
    raft::MemberId member, const std::string& subject, std::int32_t type_id, const char* what) {
    static_assert(kZoneNameMax <= BackupClaims::kNameMax);
    const std::string name = base::printable(subject).substr(0, BackupClaims::kNameMax);
    std::array<std::byte, sizeof(std::int32_t) + BackupClaims::kNameMax> key{};
    base::store_le(key.data(), 0, static_cast<std::int32_t>(name.size()));
    std::ranges::copy(std::as_bytes(std::span(name)), key.begin() + sizeof(std::int32_t));
    return counter_about(member, options_, client_, type_id, what + name, key);
}

void HealthCounters::set_of_backup(client::PendingCounter& counter, const std::string& backup,
    std::int32_t type_id, const char* what, std::int64_t value) {
    set_when_ready(counter, value, [&] { return named_counter(options_.id, backup, type_id, what); });
}

void HealthCounters::set_histogram(
    std::int32_t bucket_type, std::int32_t sum_type, const char* name, const TimeHistogram& times) {
    for (std::size_t i = 0; i < TimeHistogram::kBounds.size(); ++i) {
        set_when_ready(next_counter(), times.counts()[i], [&] {
            const std::int64_t bound = TimeHistogram::kBounds[i];
            std::array<std::byte, sizeof bound> key{};
            base::store_le(key.data(), 0, bound);
            const std::string range =
                bound == INT64_MAX ? " beyond that" : " up to " + std::to_string(bound / 1'000) + " us";
            return counter_about(options_.id, options_, client_, bucket_type, name + range, key);
        });
    }
    set_when_ready(next_counter(), times.sum().ns, [&] {
        return counter_about(options_.id, options_, client_, sum_type, std::string(name) + " in all, ns");
    });
}

void HealthCounters::set_backups(const MemberHealth& health) {
    std::erase_if(backups_, [&health](const auto& each) {
        return std::ranges::count(health.backups, each.first, &BackupHealth::name) == 0;
    });
    for (const BackupHealth& backup : health.backups) {
        BackupCounters& counters = backups_[backup.name];
        set_of_backup(counters.bytes, backup.name, counter_type::kBackupClaimBytes,
            "Cluster backup claim bytes: ", backup.bytes);
        set_of_backup(counters.state, backup.name, counter_type::kBackupClaimState,
            "Cluster backup claim state: ", static_cast<std::int64_t>(backup.state));
    }
    std::erase_if(
        silent_backups_, [&health](const auto& each) { return !health.silent_backups.contains(each.first); });
    for (const auto& [name, silence] : health.silent_backups) {
        set_of_backup(silent_backups_[name], name, counter_type::kBackupSilence,
            "Cluster backup silence, ns: ", silence.ns);
    }
    std::erase_if(
        backup_gaps_, [&health](const auto& each) { return !health.backup_gaps.contains(each.first); });
    for (const auto& [name, gaps] : health.backup_gaps) {
        set_of_backup(backup_gaps_[name], name, counter_type::kBackupGaps, "Cluster backup gaps: ", gaps);
    }
}

void HealthCounters::set_peers(const MemberHealth& health) {
    const std::vector<PeerHealth>& peers = health.peers;
    std::erase_if(peers_,
        [&peers](const auto& each) { return std::ranges::count(peers, each.first, &PeerHealth::id) == 0; });
    for (const PeerHealth& peer : peers) {
        PeerCounters& counters = peers_[peer.id];
        set_of_member(counters.standing, peer.id, counter_type::kPeerStanding, "Cluster peer standing",
            static_cast<std::int64_t>(peer.standing));
        set_of_member(counters.clock_difference, peer.id, counter_type::kPeerClockDifference,
            "Cluster peer clock difference, ns", peer.clock_difference.value_or(Duration{}).ns);
        set_of_member(counters.signs, peer.id, counter_type::kPeerSigns, "Cluster peer signs", peer.signs);
        if (const auto refused = health.refusals.find(peer.id); refused != health.refusals.end()) {
            set_of_member(counters.refusal, peer.id, counter_type::kPeerRefusal,
                "Cluster peer refusal, counter id", refused->second.counter);
        } else {
            counters.refusal = {};
        }
    }
}

void HealthCounters::set_zones(const MemberHealth& health) {
    namespace type = counter_type;
    // The counters that stay in `former` are freed.
    auto former = std::exchange(zones_, {});
    for (const ZoneHealth& zone : health.zones) {
        const auto put = [&](raft::MemberId member, std::int32_t type_id, const char* what,
                             std::int64_t value) {
            const std::tuple key(zone.name, member, type_id);
            zones_.insert(former.extract(key));
            set_when_ready(
                zones_[key], value, [&] { return named_counter(member, zone.name, type_id, what); });
        };
        const raft::MemberId own = options_.id;
        put(own, type::kZoneIndexesBehind, "Cluster zone indexes behind: ",
            zone.indexes_behind ? static_cast<std::int64_t>(*zone.indexes_behind) : -1);
        put(own, type::kZoneTimeBehind,
            "Cluster zone time behind, ns: ", zone.time_behind ? zone.time_behind->ns : -1);
        put(own, type::kZoneRoundTrip,
            "Cluster zone round trip, ns: ", zone.round_trip ? zone.round_trip->ns : -1);
        put(own, type::kZoneLack, "Cluster zone lack: ", static_cast<std::int64_t>(zone.lack));
        put(own, type::kZoneBehind, "Cluster zone behind: ", zone.is_behind ? 1 : 0);
        put(own, type::kZoneNotReady, "Cluster zone not ready: ", zone.is_not_ready ? 1 : 0);
        for (const raft::MemberId member : zone.voters) {
            put(member, type::kZoneVoter, "Cluster zone voter: ", 1);
        }
        for (const raft::MemberId member : zone.learners) {
            put(member, type::kZoneVoter, "Cluster zone voter: ", 0);
        }
    }
}

void HealthCounters::set(const MemberHealth& health) {
    namespace type = counter_type;
    next_ = 0;
    for (const HealthFact& fact : kHealthFacts) {
        set_of_member(next_counter(), options_.id, fact.counter, fact.label, fact.get(health));
    }
    set_backups(health);
    set_peers(health);
    set_zones(health);
    set_histogram(type::kCommitTimeBucket, type::kCommitTimeSum, "Cluster commit times", commit_times_);
    set_histogram(type::kSyncTimeBucket, type::kSyncTimeSum, "Cluster sync times", sync_times_);
}

}  // namespace fulmar::cluster
