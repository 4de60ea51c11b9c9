#include "apps/fulmar/cluster/member_troubles.h"

#include <algorithm>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <set>

#include "apps/watch/overview.h"
#include "health/trouble_list.h"

namespace fulmar::cli {

cluster::MemberHealth health_in(const MemberStatus& status) {
    cluster::MemberHealth health;
    health.id = status->get<"memberId">();
    health.standing = static_cast<cluster::Standing>(status->get<"standing">().value_or(0));
    health.has_leader = status->get<"leaderId">() >= 0;
    health.failures_bearable = status->get<"failuresBearable">().value_or(1);
    health.needs_recovery = status->get<"needsRecovery">().value_or(0) != 0;
    health.is_in_memory = status->get<"durability">() == static_cast<std::uint8_t>(raft::Durability::kMemory);
    health.is_suspended = status->get<"isSuspended">() != 0;
    health.has_differences = status->group<"differences">().size() > 0;
    health.has_lost_clients = status->get<"hasLostClients">().value_or(0) != 0;
    health.is_clock_wrong = status->get<"isClockWrong">().value_or(0) != 0;
    health.time_ahead = nanoseconds(status->get<"timeAhead">().value_or(0));
    health.disk_free = status->get<"diskFree">().value_or(-1);
    health.is_disk_low = status->get<"isDiskLow">().value_or(0) != 0;
    health.snapshot_failure = status->data<"snapshotFailure">();
    health.is_snapshot_failing = !health.snapshot_failure.empty();
    for (const auto member : status->group<"members">()) {
        if (member.get<"isVoter">() != 0) {
            ++health.voters;
            health.is_new |=
                !health.has_leader && member.get<"diskHigh">() == 0 && member.get<"diskLow">() == 0;
        }
        if (!member.data<"ingress">().empty()) {
            health.addresses += fmt::format(
                "{}{}={}", health.addresses.empty() ? "" : ",", member.get<"id">(), member.data<"ingress">());
        }
    }
    const health::Troubles listed = health::decode_troubles(status->data<"troubles">());
    const auto has_restarted = [&listed](std::int32_t id) {
        return std::ranges::any_of(listed, [id](const health::Trouble& each) {
            return each.kind == health::Kind::kRestarted && each.subject == std::to_string(id);
        });
    };
    health.ran_in_memory = has_restarted(health.id);
    for (const auto peer : status->group<"peers">()) {
        const Duration difference = nanoseconds(std::max(peer.get<"clockDifference">(), -INT64_MAX));
        health.peers.push_back({peer.get<"id">(), static_cast<cluster::Standing>(peer.get<"standing">()),
            peer.get<"hasClock">() != 0 ? std::optional(difference) : std::nullopt});
        if (has_restarted(peer.get<"id">())) {
            health.peers.back().signs = cluster::kSignRanInMemory;
        }
    }
    return health;
}

health::Troubles troubles_in(const MemberStatus& status) {
    if (const auto list = status->data<"troubles">(); !list.empty()) {
        return health::decode_troubles(list);
    }
    health::Troubles troubles = troubles_of(health_in(status));
    if (const std::string_view text = status->data<"layerTrouble">(); !text.empty()) {
        troubles.emplace_back().with("text", text);
    }
    return troubles;
}

nlohmann::ordered_json troubles_json(const health::Troubles& troubles, const health::Reader& reader) {
    // Scripts take an empty `advice` for a sound service, also during a rolling restart.
    using enum health::Kind;
    std::set unadvised{kNoSpareVoter, kUnreachable, kCatchingUp, kMemberBehind, kMayFoundAlone, kStarting,
        kApplicationBehind, kInputsHeld, kCanaryDiffers, kPeersRefused, kLastReplica, kBackupSilent};
    if (reader.verb == "sequencer status") {
        unadvised.insert(kEvenVoters);
    }
    std::vector<std::string> advice;
    for (const health::Trouble& trouble : troubles) {
        if (!unadvised.contains(trouble.kind)) {
            advice.push_back(words_for(trouble, reader).text);
        }
    }
    return {{"advice", advice}, {"troubles", watch::to_json(troubles, reader)}};
}

void print_troubles(health::Troubles troubles, const health::Reader& reader) {
    std::ranges::stable_sort(troubles, std::greater(), &health::Trouble::severity);
    for (const health::Trouble& trouble : troubles) {
        fmt::print("{}: {}\n", to_string(trouble.severity()), words_for(trouble, reader).text);
    }
}

}  // namespace fulmar::cli
