#include "sequencer/leader/application_listing.h"

#include <algorithm>

#include "cluster/state_machine.h"
#include "cluster_member/client_connects.h"
#include "cluster_member/requests/visit.h"
#include "sequencer/order/application_list.h"

namespace fulmar::sequencer {
namespace {

/// No application and no snapshot takes more of an answer than this, apart from the name.  units: bytes
constexpr std::size_t kListedLengthMax = 96;
/// Of each application, so many of the newest snapshots are listed. They fit into any answer.
constexpr std::size_t kListedSnapshotsMax = 200;

std::span<const KeptSnapshot> listed_snapshots(const ClaimedApplication& application) {
    return std::span(application.snapshots).last(std::min(application.snapshots.size(), kListedSnapshotsMax));
}

/// Returns how many of the applications fit into an answer of this length.
std::size_t listed_count(std::span<const ClaimedApplication> applications, std::size_t length_max) {
    std::size_t count = 0;
    for (std::size_t length = kListedLengthMax; count < applications.size(); ++count) {
        const ClaimedApplication& next = applications[count];
        length += next.name.size() + kListedLengthMax * (1 + listed_snapshots(next).size());
        if (length > length_max) {
            break;
        }
    }
    return count;
}

bool takes_snapshots(const ClaimedApplication& application) {
    return !application.snapshots.empty() ||
           std::ranges::any_of(application.versions,
               [](const VersionUse& use) { return use.seen_ns != 0 && use.unusable.empty(); });
}

void put_applications(sbe::Encoder<ApplicationList>& list, std::span<const ClaimedApplication> page) {
    auto applications = list.group<"applications">();
    for (const ClaimedApplication& each : page) {
        auto listed = applications.add();
        listed.set<"id">(each.id).set<"firstPosition">(each.first.position);
        listed.set<"firstIndex">(each.first.index).set<"firstTime">(each.first.time_ns);
        listed.set<"isRequired">(static_cast<std::uint8_t>(each.role != ReplicaRole::kObserver));
        listed.set<"takesSnapshots">(static_cast<std::uint8_t>(takes_snapshots(each)));
        listed.data<"name">(each.name);
    }
    auto snapshots = list.group<"snapshots">();
    for (const ClaimedApplication& each : page) {
        for (const KeptSnapshot& snapshot : listed_snapshots(each)) {
            put_snapshot(snapshots.add(), snapshot);
        }
    }
}

}  // namespace

bool list_applications(cluster::Visit& visit, const cluster::LayerPorts& ports, const Claims& claims) {
    const auto request = sbe::Decoder<ListApplications>::decode(visit.request());
    if (!request) {
        return false;
    }
    const cluster::HistoryId history{request->get<"historyHigh">(), request->get<"historyLow">()};
    if (!ports.leadership.is_ours) {
        visit.refuse(cluster::VisitFault::kNotLeader, "only the leader lists the applications");
    } else if (history != ports.state.history().id()) {
        visit.refuse(cluster::VisitFault::kOtherHistory, "the leader is of another history than the backup");
    } else {
        const std::span<const ClaimedApplication> all = claims.applications();
        const std::span rest(
            std::ranges::lower_bound(all, request->get<"first">(), {}, &ClaimedApplication::id), all.end());
        const std::size_t length_max = std::max(visit.answer_max(), cluster::kVisitMessageMax);
        const std::size_t count = listed_count(rest, length_max);
        visit.answer(cluster::encode_visit<ApplicationList>(
            [&](sbe::Encoder<ApplicationList>& list) {
                list.set<"appliedPosition">(ports.state.position());
                list.set<"next">(count < rest.size() ? rest[count].id : ApplicationId{0});
                put_applications(list, rest.first(count));
            },
            length_max));
    }
    return true;
}

}  // namespace fulmar::sequencer
