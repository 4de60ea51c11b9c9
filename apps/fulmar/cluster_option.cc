#include "apps/fulmar/cluster_option.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fmt/format.h>
#include <optional>
#include <string>

#include "apps/fulmar/cluster/tool_client.h"
#include "base/printable.h"

namespace fulmar::cli {

namespace {

/// Any other verb counts as one that changes something.
constexpr std::array kReadingVerbs{"status", "members", "log", "get", "verify", "top", "report", "stat",
    "metrics", "errors", "loss", "streams", "channels", "history", "doctor", "sub", "list"};

std::optional<drivers::ClusterFile> g_cluster;
bool g_is_cluster_named = false;

bool is_given(const CLI::Option* option) {
    return option != nullptr && option->count() > 0;
}

void fill(CLI::Option* option, const std::string& value) {
    if (option != nullptr && !is_given(option) && !value.empty()) {
        option->add_result(value)->run_callback();
    }
}

/// Whether the command line says all without a cluster, so that the environment must not add one.
bool stands_alone(const CLI::App& verb, const CLI::Option* members, const CLI::Option* dir) {
    if (members != nullptr && !members->get_excludes().empty()) {  // It can read a directory instead.
        return std::ranges::any_of(members->get_excludes(), is_given);
    }
    // A backup may be another cluster's.
    return verb.get_name() == "verify" || (is_given(dir) && (members == nullptr || !members->get_required()));
}

void use_cluster_file(CLI::App& verb, const std::optional<std::string>& named) {
    CLI::Option* const members = verb.get_option_no_throw("--members");
    CLI::Option* const dir = verb.get_option_no_throw("--dir");
    if (!named && stands_alone(verb, members, dir)) {
        return;
    }
    auto found = drivers::find_cluster_file({named, is_given(members), is_given(dir)});
    if (!found) {
        throw CLI::ValidationError(found.error().message);
    }
    g_cluster = *std::move(found);
    g_is_cluster_named = named.has_value();
    if (!g_cluster) {
        if (members != nullptr && members->get_required() && !is_given(members)) {
            throw CLI::ValidationError(drivers::no_cluster().message);
        }
        return;
    }
    fill(members, g_cluster->members);
    if (members != nullptr) {
        fill(verb.get_option_no_throw("--credentials-file"), g_cluster->credentials_file);
    }
    // A verb that asks the members starts a driver of its own while this one is down.
    if (members == nullptr || is_driver_running(g_cluster->driver_dir)) {
        fill(dir, g_cluster->driver_dir);
    }
}

/// Returns whether find_cluster_file() has named the cluster, because `fulmar dev` has another one here.
bool is_announced_already(const drivers::ClusterFile& used) {
    const auto path = std::filesystem::path(drivers::kProjectFolder) / drivers::kClusterFileName;
    if (std::error_code unknown; g_is_cluster_named || !std::filesystem::is_regular_file(path, unknown)) {
        return false;
    }
    const auto own = drivers::read_cluster_file(path);
    return own && own->members != used.members;
}

}  // namespace

void add_cluster_options(CLI::App& app) {
    for (CLI::App* verb : app.get_subcommands([](CLI::App*) { return true; })) {
        add_cluster_options(*verb);
    }
    if (app.get_option_no_throw("--members") == nullptr && app.get_option_no_throw("--dir") == nullptr) {
        return;
    }
    if (CLI::Option* const members = app.get_option_no_throw("--members")) {
        members->option_text("TEXT");  // The help must not call it required.
    }
    // CLI11 calls this for every verb, also without the option, and before it looks for missing options.
    const auto on_parsed = [&app](const std::string& path) {
        if (app.parsed() && !is_given(app.get_help_ptr())) {
            const bool is_named = std::ranges::count(app.parse_order(), app.get_option("--cluster")) > 0;
            use_cluster_file(app, is_named ? std::optional(path) : std::nullopt);
        }
    };
    app.add_option_function<std::string>("--cluster", on_parsed,
           "the cluster file, which has the members, the login and the driver; by default FULMAR_CLUSTER, or that of `fulmar dev`")
        ->type_name("FILE")
        ->force_callback();
}

const drivers::ClusterFile* cluster_in_use() {
    return g_cluster ? &*g_cluster : nullptr;
}

bool is_cluster_named() {
    return g_is_cluster_named;
}

void announce_cluster(std::string_view verb) {
    const std::string_view last = verb.substr(verb.rfind(' ') + 1);
    if (g_cluster && std::ranges::find(kReadingVerbs, last) == kReadingVerbs.end() &&
        !is_announced_already(*g_cluster)) {
        fmt::print(stderr, "cluster {}\n", base::printable(g_cluster->name));
    }
}

}  // namespace fulmar::cli
