#include "apps/fulmar/sequencer_versions.h"

#include <fmt/format.h>

#include "base/printable.h"

namespace fulmar::cli {

namespace {

const sequencer::RuleChange* open_hand_over(const VersionStatus& versions) {
    const auto found =
        std::ranges::find(versions.changes, sequencer::ChangeKind::kBegun, &sequencer::RuleChange::kind);
    return found == versions.changes.end() ? nullptr : &*found;
}

}  // namespace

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
        {"inactive", list(versions.inactive)}, {"changes", std::move(changes)}};
}

void print_versions(const VersionStatus& versions) {
    for (const ReplicaStatus& replica : versions.waiting) {
        fmt::print("    {:<10} {:<24} for a switch to version {}\n", "waiting", base::printable(replica.name),
            replica.version.value_or(0));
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

void advise_on_versions(const std::string& name, const VersionStatus& versions,
    const std::function<std::string(std::string_view verb, std::string_view last)>& command,
    std::vector<std::string>& lines) {
    if (versions.stopped_at != 0 && !versions.is_skippable) {
        lines.push_back(
            fmt::format("{} throws outside on_message at index {}: start a corrected build of version {}",
                name, versions.stopped_at, versions.active));
    } else if (versions.stopped_at != 0) {
        lines.push_back(fmt::format("{} throws at index {}: correct the build, or pass that message with {}",
            name, versions.stopped_at, command("skip", std::to_string(versions.stopped_at))));
    }
    if (const sequencer::RuleChange* open = open_hand_over(versions)) {
        lines.push_back(fmt::format("{} is handing over to version {}: {} ends that", name, open->to,
            command("switch --cancel", "")));
    }
    for (const ReplicaStatus& replica : versions.inactive) {
        if (replica.differs_at != 0) {
            lines.push_back(fmt::format(
                "replica {} of {} differs from the active version at index {}: if that is meant, start it with --await-switch and run {}",
                base::printable(replica.name), name, replica.differs_at,
                command(fmt::format("switch --to {}", replica.version.value_or(0)), "")));
        }
    }
}

}  // namespace fulmar::cli
