#include "tests/sim/profiles.h"

#include <algorithm>
#include <array>
#include <memory>

#include "tests/sim/aim.h"
#include "tests/sim/archive_disk_world.h"
#include "tests/sim/archive_world.h"
#include "tests/sim/bugs/bugs_counts.h"
#include "tests/sim/cluster_world.h"
#include "tests/sim/container/container_world.h"
#include "tests/sim/feeds/feeds_world.h"
#include "tests/sim/history/history_world.h"
#include "tests/sim/inboxes/gateways_world.h"
#include "tests/sim/inboxes/inbox_world.h"
#include "tests/sim/log/log_world.h"
#include "tests/sim/overload/overload_world.h"
#include "tests/sim/pauses/pauses_world.h"
#include "tests/sim/raft_world.h"
#include "tests/sim/raw/raw_world.h"
#include "tests/sim/sequencer/sequencer_world.h"
#include "tests/sim/site/site_world.h"
#include "tests/sim/topics/topic_world.h"
#include "tests/sim/world.h"

namespace fulmar::sim {
namespace {

using SealableRun = RunResult(std::uint64_t seed, bool verbose, SealedCounts* sealed);

template <SealableRun kRun>
RunResult run_plain(std::uint64_t seed, bool verbose) {
    return kRun(seed, verbose, nullptr);
}

/// Its counts follow those of the plain profile.
template <SealableRun kRun, const auto& kNames>
RunResult run_sealed(std::uint64_t seed, bool verbose) {
    SealedCounts sealed;
    RunResult result = kRun(seed, verbose, &sealed);
    std::ranges::copy(sealed.values, result.counts.values.begin() + kNames.size());
    return result;
}

template <const auto& kNames>
constexpr auto kSealedNames = [] {
    std::array<std::string_view, kNames.size() + kSealedCounts> names{};
    std::ranges::copy(kSealedCountNames, std::ranges::copy(kNames, names.begin()).out);
    return names;
}();

template <SealableRun kRun, const auto& kNames>
constexpr Profile sealed_profile(std::string_view name) {
    return {name, "the same on sealed links, with a meddler, an intruder and a stranger",
        kSealedNames<kNames>, run_sealed<kRun, kNames>};
}

RunResult run_transport(std::uint64_t seed, bool verbose, SealedCounts* sealed) {
    WorldPlan plan = draw_plan(seed);
    if (sealed != nullptr) {
        draw_denials(plan);
    }
    auto world = std::make_unique<World>(std::move(plan), verbose, sealed);
    return world->run();
}

constexpr auto kArchiveNames = [] {
    std::array<std::string_view, kArchiveCounts + kDiskCounts> names{};
    std::copy(kArchiveCountNames.begin(), kArchiveCountNames.end(), names.begin());
    std::copy(kDiskCountNames.begin(), kDiskCountNames.end(), names.begin() + kArchiveCounts);
    return names;
}();
static_assert(kArchiveNames.size() <= kCountKinds);

/// Two worlds from one seed: the whole archive with a client, and its way to the disk alone, which sees far
/// more of what disks do in the same time.
RunResult run_archive(std::uint64_t seed, bool verbose) {
    const DiskWorldResult disk = run_archive_disk_world(seed, verbose);
    auto world = std::make_unique<ArchiveWorld>(seed, verbose);
    const ArchiveWorld::Result archive = world->run();
    RunResult result;
    result.hash = disk.hash * 0x9e3779b97f4a7c15ULL ^ archive.hash;
    result.steps = archive.steps;
    std::copy(archive.counts.begin(), archive.counts.end(), result.counts.values.begin());
    std::copy(disk.counts.begin(), disk.counts.end(), result.counts.values.begin() + kArchiveCounts);
    result.failure = disk.failure.empty() ? archive.failure : "on its disk: " + disk.failure;
    return result;
}

RunResult run_topics(std::uint64_t seed, bool verbose) {
    const TopicWorldResult topic = run_topic_world(seed, verbose);
    RunResult result{.hash = topic.hash, .steps = 0, .counts = {}, .failure = topic.failure};
    std::ranges::copy(topic.counts, result.counts.values.begin());
    return result;
}

RunResult run_raft(std::uint64_t seed, bool verbose) {
    const RaftWorldResult raft = run_raft_world(seed, verbose);
    RunResult result{.hash = raft.hash, .steps = raft.steps, .counts = {}, .failure = raft.failure};
    std::copy(raft.counts.begin(), raft.counts.end(), result.counts.values.begin());
    return result;
}

RunResult run_cluster(std::uint64_t seed, bool verbose, SealedCounts* sealed) {
    const ClusterWorldResult cluster = run_cluster_world(seed, verbose, sealed);
    RunResult result{.hash = cluster.hash, .steps = cluster.steps, .counts = {}, .failure = cluster.failure};
    std::copy(cluster.counts.begin(), cluster.counts.end(), result.counts.values.begin());
    return result;
}

/// A sequencer's worlds add no members, close no port, and write too little to leave a follower behind. So
/// they lack the cluster's last counts.
constexpr auto kSharedCounts = static_cast<std::size_t>(ClusterCount::kMembersChanged);
static_assert(kSharedCounts + 3 == kClusterCounts);

constexpr std::size_t kFirstInboxCount = kSharedCounts + kSequencerCounts + kHistoryCounts;

constexpr auto kSequencerNames = [] {
    std::array<std::string_view, kFirstInboxCount + kInboxCountNames.size()> names{};
    std::copy_n(kClusterCountNames.begin(), kSharedCounts, names.begin());
    std::copy(kSequencerCountNames.begin(), kSequencerCountNames.end(), names.begin() + kSharedCounts);
    std::copy_n(kHistoryCountNames.begin(), kHistoryCounts, names.begin() + kSharedCounts + kSequencerCounts);
    std::ranges::copy(kInboxCountNames, names.begin() + kFirstInboxCount);
    return names;
}();
static_assert(kSequencerNames.size() <= kCountKinds);

/// Its counts begin at `first`.
RunResult run_history_at(std::size_t first, std::uint64_t seed, bool verbose, SealedCounts* sealed) {
    const HistoryWorldResult world = run_history_world(seed, verbose, sealed);
    RunResult result{.hash = world.hash, .steps = world.steps, .counts = {}, .failure = world.failure};
    std::copy_n(world.counts.begin(), kHistoryCounts, result.counts.values.begin() + first);
    return result;
}

RunResult run_history(std::uint64_t seed, bool verbose) {
    return run_history_at(0, seed, verbose, nullptr);
}

RunResult run_together(std::uint64_t seed, bool verbose) {
    const HistoryWorldResult world = run_together_world(seed, verbose);
    RunResult result{.hash = world.hash, .steps = world.steps, .counts = {}, .failure = world.failure};
    std::copy(world.counts.begin(), world.counts.end(), result.counts.values.begin());
    return result;
}

RunResult run_sequencer(std::uint64_t seed, bool verbose, SealedCounts* sealed) {
    if (aims_at_history(seed)) {
        return run_history_at(kSharedCounts + kSequencerCounts, seed, verbose, sealed);
    }
    if (aims_at_inboxes(seed)) {
        RunResult result = run_inbox_world(seed, verbose, sealed);
        auto& counts = result.counts.values;
        std::rotate(counts.begin(), counts.end() - kFirstInboxCount, counts.end());
        return result;
    }
    const SequencerWorldResult world = run_sequencer_world(seed, verbose, sealed);
    const ClusterWorldResult& cluster = world.cluster;
    RunResult result{.hash = cluster.hash, .steps = cluster.steps, .counts = {}, .failure = cluster.failure};
    std::copy_n(cluster.counts.begin(), kSharedCounts, result.counts.values.begin());
    std::copy(world.counts.begin(), world.counts.end(), result.counts.values.begin() + kSharedCounts);
    return result;
}

constexpr std::array kProfiles{
    Profile{"transport", "drivers, clients and a network", kCountNames, run_plain<run_transport>},
    sealed_profile<run_transport, kCountNames>("transport-sealed"),
    Profile{"raw", "raw channels with slow readers and floods, beside an Aeron stream", raw::kCountNames,
        raw::run_world},
    Profile{"feeds", "members' feeds that end and begin anew as readers come and go", feeds::kCountNames,
        feeds::run_world},
    Profile{"archive", "an archive with its client, on a disk that lies", kArchiveNames, run_archive},
    Profile{"topics", "a topic's writers and readers, while its archive fails or is restored",
        kTopicCountNames, run_topics},
    Profile{"raft", "a cluster's consensus alone", kRaftCountNames, run_raft},
    Profile{"log", "a member's log and its write-ahead ring alone, on a disk that lies", kLogCountNames,
        run_log_world},
    Profile{"cluster", "whole members and their clients: machines die, links part, disks fail",
        kClusterCountNames, run_plain<run_cluster>},
    sealed_profile<run_cluster, kClusterCountNames>("cluster-sealed"),
    Profile{"container", "members whose service runs in a stand-in for Aeron's Java container",
        kContainerCountNames, run_container_world},
    Profile{"sequencer", "a sequencer on such a cluster: gateways and an application's replicas come and go",
        kSequencerNames, run_plain<run_sequencer>},
    sealed_profile<run_sequencer, kSequencerNames>("sequencer-sealed"),
    Profile{"history", "only those worlds of the sequencer that purge, replace members, recover and restore",
        std::span(kHistoryCountNames).first(kHistoryCounts), run_history},
    Profile{"together",
        "such worlds with changes of members, switches, skips, prunes and failed syncs as well",
        kHistoryCountNames, run_together},
    Profile{"bugs", "such worlds whose application has bugs, and whose operator only follows the status",
        kBugCountNames, run_bugs_world},
    Profile{"pauses", "a saturated sequencer whose parties stall, or whose new member is slow",
        kPausesCountNames, run_pauses_world},
    Profile{"inboxes", "only those worlds of the sequencer whose gateways lag, stop, resume and are fenced",
        kInboxCountNames, run_plain<run_inbox_world>},
    Profile{"gateways", "a sequencer with 2,000 gateways, an election and a restart of all members",
        kGatewaysCountNames, run_gateways_world},
    Profile{"gateways-small", "the same with 130 gateways, and more of them than a lowered limit allows",
        kGatewaysCountNames, run_small_gateways_world},
    Profile{"overload",
        "a sequencer whose work takes time, under too much load; each 31 seeds play all scenes",
        kOverloadCountNames, run_overload_world},
    Profile{"site", "a site's folder and its deploys, on models of machines that fail", kSiteCountNames,
        run_site_world},
};

}  // namespace

std::span<const Profile> profiles() {
    return kProfiles;
}

const Profile* find_profile(std::string_view name) {
    const auto found = std::find_if(
        kProfiles.begin(), kProfiles.end(), [name](const Profile& profile) { return profile.name == name; });
    return found != kProfiles.end() ? &*found : nullptr;
}

std::optional<std::size_t> find_count(const Profile& profile, std::string_view name) {
    const auto found = std::ranges::find(profile.counts, name);
    if (found == profile.counts.end()) {
        return std::nullopt;
    }
    return static_cast<std::size_t>(found - profile.counts.begin());
}

}  // namespace fulmar::sim
