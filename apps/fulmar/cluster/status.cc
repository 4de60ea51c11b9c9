#include "apps/fulmar/cluster/status.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "apps/fulmar/cluster/member_troubles.h"
#include "apps/fulmar/cluster/status_history.h"
#include "apps/watch/service/zones.h"
#include "base/units.h"
#include "config/advice_text.h"
#include "raft/types.h"

namespace fulmar::cli {

namespace {

using cluster::Standing;

constexpr std::array<std::string_view, 4> kRoles{"learner", "follower", "candidate", "leader"};

template <std::size_t kSize, class Index>
std::string_view word(const std::array<std::string_view, kSize>& words, Index index) {
    return static_cast<std::size_t>(index) < kSize ? words[static_cast<std::size_t>(index)] : "?";
}

/// A member of the configuration as the answering member sees it.
struct SeenMember {
    std::optional<Standing> standing;
    std::optional<std::int64_t> clock_difference_ns;
};

SeenMember seen_by(const MemberStatus& status, std::int32_t id) {
    if (const auto own = status->get<"standing">(); own && id == status->get<"memberId">()) {
        return {static_cast<Standing>(*own), std::nullopt};
    }
    for (const auto peer : status->group<"peers">()) {
        if (peer.get<"id">() == id) {
            return {static_cast<Standing>(peer.get<"standing">()),
                peer.get<"hasClock">() != 0 ? std::optional(peer.get<"clockDifference">()) : std::nullopt};
        }
    }
    return {};
}

nlohmann::ordered_json members_json(const MemberStatus& status) {
    nlohmann::ordered_json members = nlohmann::ordered_json::array();
    for (const auto member : status->group<"members">()) {
        const SeenMember seen = seen_by(status, member.get<"id">());
        members.push_back({{"id", member.get<"id">()},
            {"voter", member.get<"isVoter">() != 0 && seen.standing != Standing::kOtherDisk},
            {"connected", member.get<"isConnected">() != 0}, {"acknowledged", member.get<"acknowledged">()},
            {"disk", fmt::format("{:016x}{:016x}", member.get<"diskHigh">(), member.get<"diskLow">())},
            {"ingress", member.data<"ingress">()}, {"protocol", member.get<"protocol">().value_or(0)},
            {"standing", seen.standing ? nlohmann::ordered_json(word(cluster::kStandingNames, *seen.standing))
                                       : nullptr},
            {"clock_difference_ns",
                seen.clock_difference_ns ? nlohmann::ordered_json(*seen.clock_difference_ns) : nullptr}});
    }
    return members;
}

/// The member's own words lack the directory that a command needs.
std::string unreadiness_of(const MemberStatus& status, const health::Reader& reader) {
    const cluster::MemberHealth own = health_in(status);
    return config::with_directory(own.standing == Standing::kOtherDisk
                                      ? own.why_not_ready(reader)
                                      : std::string(status->data<"whyNotReady">()),
        reader.dir);
}

nlohmann::ordered_json health_json(const MemberStatus& status, const health::Reader& reader) {
    const auto if_known = [](std::int64_t value) {
        return value < 0 ? nullptr : nlohmann::ordered_json(value);
    };
    const cluster::MemberHealth own = health_in(status);
    return {{"standing", word(cluster::kStandingNames, own.standing)},
        {"ready", status->data<"whyNotReady">().empty()}, {"why_not_ready", unreadiness_of(status, reader)},
        {"failures_bearable", own.failures_bearable}, {"needs_recovery", own.needs_recovery},
        {"removed", members_that_are(status, Standing::kRemoved)}, {"clients_lost", own.has_lost_clients},
        {"clock_wrong", own.is_clock_wrong}, {"time_ahead_ns", own.time_ahead.ns},
        {"disk_free", if_known(own.disk_free)}, {"disk_low", own.is_disk_low},
        {"snapshot_age_ns", if_known(own.snapshot_age_ns)}, {"snapshot_failure", own.snapshot_failure},
        {"failed_queries", own.failed_queries}, {"driver_dir", status->data<"directory">()}};
}

nlohmann::ordered_json status_json(
    const MemberStatus& status, const std::vector<ZoneStatus>& zones, const health::Reader& reader) {
    nlohmann::ordered_json differences = nlohmann::ordered_json::array();
    for (const auto difference : status->group<"differences">()) {
        differences.push_back(difference.data<"text">());
    }
    nlohmann::ordered_json object{{"member", status->get<"memberId">()},
        {"role", word(kRoles, status->get<"role">())}, {"leader", status->get<"leaderId">()},
        {"term", status->get<"term">()}, {"serving", status->get<"isServing">() != 0},
        {"suspended", status->get<"isSuspended">() != 0},
        {"durability", word(raft::kDurabilityNames, status->get<"durability">())},
        {"log_begin", status->get<"beginPosition">()}, {"log_end", status->get<"endPosition">()},
        {"durable", status->get<"durablePosition">()}, {"commit", status->get<"commitPosition">()},
        {"position", status->get<"appliedPosition">()}, {"snapshot", status->get<"snapshotPosition">()},
        {"state_hash", fmt::format("{:016x}", status->get<"stateHash">())},
        {"sessions", status->get<"sessions">()}, {"members", members_json(status)},
        {"differences", std::move(differences)}};
    object.update(troubles_json(troubles_in(status), reader));
    object.update(health_json(status, reader));
    object.update(history_json(status));
    object["zones"] = zones_json(zones);
    return object;
}

void print_members(const MemberStatus& status) {
    for (const auto member : status->group<"members">()) {
        const SeenMember seen = seen_by(status, member.get<"id">());
        const bool has_lost_disk = seen.standing == Standing::kOtherDisk;
        const bool is_heard = member.get<"isConnected">() != 0 && seen.standing != Standing::kUnreachable;
        const std::int64_t acknowledged = member.get<"acknowledged">();
        std::string notes = acknowledged < 0 || has_lost_disk ? "" : fmt::format("has {}", acknowledged);
        if (const auto difference = seen.clock_difference_ns) {
            notes += fmt::format("{}clock {}{}", notes.empty() ? "" : ", ", *difference < 0 ? '-' : '+',
                base::duration_text(nanoseconds(std::abs(*difference))));
        }
        fmt::print("  member {:<3} {:<7} {:<13} {:<24} {}\n", member.get<"id">(),
            has_lost_disk                  ? "no vote"
            : member.get<"isVoter">() != 0 ? "voter"
                                           : "learner",
            has_lost_disk
                ? (health_in(status).has_only_restarted(member.get<"id">()) ? "restarted"
                                                                            : to_string(Standing::kOtherDisk))
            : !is_heard                              ? "not heard"
            : seen.standing == Standing::kCatchingUp ? to_string(Standing::kCatchingUp)
                                                     : "connected",
            base::printable(member.data<"ingress">()), notes);
    }
}

void print_health(const MemberStatus& status, const health::Reader& reader) {
    const cluster::MemberHealth own = health_in(status);
    const int bearable = own.failures_bearable;
    if (bearable > 0) {
        fmt::print("the cluster can bear {}\n", base::count_text(bearable, "more failure"));
    } else if (!own.is_new) {  // A new member does not know who the voters are.
        fmt::print("{}\n", bearable == 0 ? "the cluster can bear no more failures: the next one stops it"
                                         : "too few voters are there for a quorum");
    }
    const std::string why = unreadiness_of(status, reader);
    fmt::print("member {} is {}{}", status->get<"memberId">(),
        why.empty() ? "ready" : "not ready: ", base::printable(why));
    if (own.disk_free >= 0) {
        fmt::print("; its disk has {} free", base::size_text(own.disk_free));
    }
    if (own.failed_queries > 0) {
        fmt::print("; failed queries: {}", own.failed_queries);
    }
    fmt::print("\n");
}

void print_status(
    const MemberStatus& status, const std::vector<ZoneStatus>& zones, const health::Reader& reader) {
    const std::int32_t leader = status->get<"leaderId">();
    fmt::print("member {}: {} in term {}, {}\n", status->get<"memberId">(),
        word(kRoles, status->get<"role">()), status->get<"term">(),
        leader < 0 ? std::string("no leader known") : fmt::format("leader is member {}", leader));
    fmt::print("durability {}, {}{}\n", word(raft::kDurabilityNames, status->get<"durability">()),
        base::count_text(status->get<"sessions">(), "session"),
        status->get<"isSuspended">() != 0 ? ", suspended" : "");
    fmt::print("log {} to {}, durable {}, commit {}, applied {}, state {:016x}\n",
        status->get<"beginPosition">(), status->get<"endPosition">(), status->get<"durablePosition">(),
        status->get<"commitPosition">(), status->get<"appliedPosition">(), status->get<"stateHash">());
    if (const std::int64_t snapshot = status->get<"snapshotPosition">(); snapshot >= 0) {
        const std::int64_t age = health_in(status).snapshot_age_ns;
        fmt::print("newest snapshot {}{}\n", snapshot,
            age < 0 ? "" : fmt::format(" ({} old)", base::duration_text(nanoseconds(age))));
    }
    print_history(status, reader);
    print_members(status);
    for (const ZoneStatus& zone : zones) {
        fmt::print("{}\n", zone_line(zone));
    }
    print_health(status, reader);
    for (const auto difference : status->group<"differences">()) {
        fmt::print("differs: {}\n", base::printable(difference.data<"text">()));
    }
    print_troubles(troubles_in(status), reader);
}

/// The line is closed before anything is printed, so that a closed pipe leaves no driver's directory behind.
Result<MemberStatus> fetch_status(const StatusOptions& options, std::vector<ZoneStatus>& zones) {
    FULMAR_TRY(line, open_line(options, "cluster"));
    FULMAR_TRY(status, line->status());
    zones = zones_to_show(*line, status);
    return status;
}

}  // namespace

std::vector<std::int32_t> members_that_are(const MemberStatus& status, Standing standing) {
    std::vector<std::int32_t> ids;
    if (seen_by(status, status->get<"memberId">()).standing == standing) {
        ids.push_back(status->get<"memberId">());
    }
    for (const auto peer : status->group<"peers">()) {
        if (static_cast<Standing>(peer.get<"standing">()) == standing) {
            ids.push_back(peer.get<"id">());
        }
    }
    std::ranges::sort(ids);
    return ids;
}

Run add_cluster_status(CLI::App& cluster, const std::string& name) {
    auto* verb = cluster.add_subcommand(name,
        "show a member's role, log and state, its view of the others, and how many members may still "
        "fail");
    return [options = add_status_options(*verb), name] {
        std::vector<ZoneStatus> zones;
        const auto status = fetch_status(*options, zones);
        if (!status) {
            return report("cluster " + name, status.error());
        }
        health::Reader reader = reader_of(*options, *status);
        reader.verb = "cluster status";
        if (options->common.json) {
            print_json(status_json(*status, zones, reader));
            return kExitPass;
        }
        print_status(*status, zones, reader);
        if (options->is_remote() && (*status)->get<"isServing">() == 0) {
            fmt::print("{}\n", own_view_note(*status));
        }
        return kExitPass;
    };
}

}  // namespace fulmar::cli
