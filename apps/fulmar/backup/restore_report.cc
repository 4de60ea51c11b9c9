#include "apps/fulmar/backup/restore_report.h"

#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "apps/fulmar/command.h"
#include "base/printable.h"
#include "base/units.h"
#include "cluster/service_names.h"
#include "config/advice.h"

namespace fulmar::cli {
namespace {

using Json = nlohmann::ordered_json;

/// Members name the sequencer after their services, but it has a setting of its own.
std::vector<std::string> configured_services(const backup::ClusterFacts& cluster) {
    std::vector<std::string> names = cluster::ServiceNames::parse(cluster.services).names;
    std::erase(names, "sequencer");
    return names;
}

/// Returns them as a member's configuration takes them.
std::string restored_settings(const backup::ClusterFacts& cluster) {
    std::vector<std::string> services = configured_services(cluster);
    for (std::string& name : services) {
        name = fmt::format("\"{}\"", name);
    }
    const bool has_library = cluster.services.find(".so") != std::string::npos;
    const std::vector<std::string> settings = cluster::ServiceNames::parse(cluster.services).settings;
    return fmt::format("log-term-length = {}, log-mtu = {}, services = [{}]{}{}{}{}", cluster.term_length,
        cluster.mtu, fmt::join(services, ", "), has_library ? " with each library's path and settings" : "",
        settings.empty() ? "" : ", ", fmt::join(settings, ", "),
        cluster.is_sequencer ? ", sequencer.enabled = true" : "");
}

}  // namespace

std::string RestoreReport::text_of(const backup::Place& place) const {
    const std::string where = plan_.cluster.is_sequencer ? fmt::format("index {}", place.index)
                                                         : fmt::format("position {}", place.position);
    return place.time_ns == 0 ? where : where + " of " + base::utc_text(place.time_ns);
}

void RestoreReport::print_plan() const {
    const backup::Place& cut = plan_.cut.place;
    const backup::Place& end = *catalog_.end();
    fmt::print("history {} is restored to {}\n", to_string(catalog_.history()), text_of(cut));
    const bool is_at_end = plan_.cluster.is_sequencer ? cut.index == end.index : cut.position == end.position;
    fmt::print("  all that followed is lost; the backup {}\n",
        is_at_end ? "ends there" : "goes on to " + text_of(end));
    fmt::print("  each member gets {}, with the log {}\n", base::size_text(plan_.length()),
        plan_.begin.position == 0 ? "from its beginning" : "after " + text_of(plan_.begin));
    for (const backup::ApplicationSnapshot& snapshot : plan_.application_snapshots) {
        fmt::print("  {} version {} has a snapshot at index {}, from {}\n", base::printable(snapshot.name),
            snapshot.kept.version, snapshot.kept.place.index, base::printable(snapshot.file.name));
    }
    std::fflush(stdout);
}

std::vector<std::string> RestoreReport::next_steps() const {
    // A folder of `fulmar init` takes all steps itself.
    const auto site =
        std::filesystem::path(members_.empty() ? "" : members_.front().dir).parent_path().parent_path();
    if (std::error_code absent; !members_.empty() && members_.front().dir.ends_with("/restored") &&
                                std::filesystem::exists(site / "deploy", absent)) {
        return {
            fmt::format(
                "Run {}. It stops all members, keeps their old directories, and starts the cluster from these.",
                config::shell_word((site / "deploy").string())),
            "Restart the gateways."};
    }
    const backup::ClusterFacts& cluster = plan_.cluster;
    std::vector<std::string> members;
    members.reserve(members_.size());
    for (const RestoredMember& member : members_) {
        members.push_back(fmt::format("member {} from {}", member.id, member.dir));
    }
    std::vector<std::string> steps{
        "If the new cluster replaces the old one, stop every old member, and never start it from its old directory. "
        "If it is only a copy to look at, leave the old cluster alone, and give the copy other addresses."};
    steps.push_back(fmt::format(
        "Start {}, on any addresses. They need {}.", fmt::join(members, ", "), restored_settings(cluster)));
    steps.emplace_back("Start `fulmar backup run` with a new directory, and keep the old one.");
    for (const std::string& name : plan_.cut.backups) {
        steps.push_back(fmt::format(
            "The members await the backup '{}': give it that --name, or end its claim with `fulmar backup retire`.",
            name));
    }
    return steps;
}

void RestoreReport::print_next_steps(const std::optional<NewHistory>& made) const {
    if (!made) {
        fmt::print(
            "Nothing was written. To restore, add --member ID=DIR for each member of the new cluster.\n");
        return;
    }
    fmt::print("Done. History {} begins with term {}. Next:\n", to_string(made->id), made->term);
    int number = 0;
    for (const std::string& step : next_steps()) {
        fmt::print("  {}. {}\n", ++number, base::printable(step));
    }
}

void RestoreReport::print_as_json(const std::optional<NewHistory>& made) const {
    const auto json_of = [](const backup::Place& place) {
        return Json{{"position", place.position}, {"index", place.index}, {"time_ns", place.time_ns},
            {"time", base::utc_text(place.time_ns)}};
    };
    Json snapshots = Json::array();
    for (const backup::ApplicationSnapshot& snapshot : plan_.application_snapshots) {
        snapshots.push_back({{"application", snapshot.name}, {"version", snapshot.kept.version},
            {"index", snapshot.kept.place.index}, {"file", snapshot.file.name}});
    }
    Json members = Json::array();
    for (const RestoredMember& member : members_) {
        members.push_back({{"id", member.id}, {"dir", member.dir}});
    }
    print_json({{"written", made.has_value()}, {"old_history", to_string(catalog_.history())},
        {"history", made ? Json(to_string(made->id)) : Json()}, {"term", made ? Json(made->term) : Json()},
        {"begin", json_of(plan_.begin)}, {"cut", json_of(plan_.cut.place)},
        {"is_within_batch", !plan_.cut.batch.empty()}, {"backup_end", json_of(*catalog_.end())},
        {"length", plan_.length()}, {"snapshots", std::move(snapshots)}, {"members", std::move(members)},
        {"log_term_length", plan_.cluster.term_length}, {"log_mtu", plan_.cluster.mtu},
        {"services", fmt::format("{}", fmt::join(configured_services(plan_.cluster), ", "))},
        {"sequencer", plan_.cluster.is_sequencer}, {"warnings", plan_.warnings},
        {"next_steps", made ? Json(next_steps()) : Json::array()}});
}

}  // namespace fulmar::cli
