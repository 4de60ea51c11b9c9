#include "apps/fulmar/sequencer/versions.h"

#include <fmt/format.h>

#include "base/printable.h"

namespace fulmar::cli {

nlohmann::ordered_json versions_json(const VersionStatus& versions) {
    using nlohmann::ordered_json;
    const auto index_json = [](std::uint64_t index) {
        return index == 0 ? ordered_json() : ordered_json(index);
    };
    const auto list = [&](const std::vector<ReplicaStatus>& replicas) {
        ordered_json all = ordered_json::array();
        for (const ReplicaStatus& each : replicas) {
            all.push_back({{"name", each.name}, {"version", each.version.value_or(0)},
                {"differs_at", index_json(each.differs_at)}});
        }
        return all;
    };
    ordered_json changes = ordered_json::array();
    for (const sequencer::RuleChange& each : versions.changes) {
        changes.push_back({{"index", each.index}, {"text", each.text()}});
    }
    const sequencer::RuleChange* open = open_hand_over(versions);
    return {{"active_version", versions.active}, {"optional", versions.is_optional},
        {"handing_over_to", open == nullptr ? ordered_json() : ordered_json(open->to)},
        {"stopped_at", index_json(versions.stopped_at)}, {"waiting", list(versions.waiting)},
        {"inactive", list(versions.inactive)}, {"changes", std::move(changes)},
        {"unchecked", list(versions.unchecked)}};
}

void print_versions(const VersionStatus& versions) {
    for (const ReplicaStatus& replica : versions.waiting) {
        fmt::print("    {:<10} {:<24} for a switch to version {}\n", "waiting", base::printable(replica.name),
            replica.version.value_or(0));
    }
    std::string unchecked;
    for (const ReplicaStatus& replica : versions.unchecked) {
        unchecked += (unchecked.empty() ? "" : ", ") + base::printable(replica.name);
    }
    if (!unchecked.empty()) {
        fmt::print("    snapshots are not checked by {}; upgrade them, and leave out --no-check-snapshots\n",
            unchecked);
    }
    if (!versions.changes.empty() || !versions.waiting.empty()) {
        fmt::print(
            "    version {} is active{}\n", versions.active, versions.is_optional ? "; it is optional" : "");
    }
    for (const sequencer::RuleChange& change : versions.changes) {
        if (change.kind != sequencer::ChangeKind::kAdopted &&
            change.kind != sequencer::ChangeKind::kOptional) {
            fmt::print("    it {}\n", change.text());
        }
    }
}

}  // namespace fulmar::cli
