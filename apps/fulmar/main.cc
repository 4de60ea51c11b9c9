// fulmar: looks into running drivers and talks to them.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cstdio>
#include <fmt/format.h>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/fulmar/backup/verbs.h"
#include "apps/fulmar/cluster/member_search.h"
#include "apps/fulmar/cluster_option.h"
#include "apps/fulmar/command.h"
#include "apps/fulmar/site/verbs.h"
#include "apps/fulmar/start/verbs.h"
#include "apps/fulmar/status/verbs.h"
#include "config/text.h"
#include "drivers/client_runtime/sealing.h"
#include "drivers/flags/number_flags.h"
#include "drivers/flags/typed_words.h"
#include "drivers/memory_map/user_path.h"
#include "drivers/secret_file/secret_file.h"

namespace fulmar::cli {

namespace {

using Verbs = std::vector<std::pair<const CLI::App*, Run>>;

/// --help lists the verbs in this order, under these tasks.
Verbs add_verbs(CLI::App& app) {
    Verbs verbs;
    const auto add = [&](const char* task, std::initializer_list<Run (*)(CLI::App&)> adders) {
        for (const auto adder : adders) {
            Run run = adder(app);
            CLI::App* const added = app.get_subcommands([](CLI::App*) { return true; }).back();
            verbs.emplace_back(added->group(task), std::move(run));
        }
    };
    add("Write an application", {add_new, add_dev, add_send});
    add("See whether it works", {add_status, add_top, add_report, add_doctor});
    add("Deploy on your hosts", {add_init, add_site, add_secure});
    add("Operate a cluster", {add_sequencer, add_cluster, add_backup});
    add("Work with streams, recordings and schemas",
        {add_pub, add_sub, add_ping, add_pong, add_archive, add_sbe});
    add("Look into a media driver, Fulmar's or Aeron's",
        {add_stat, add_metrics, add_errors, add_loss, add_streams, add_channels, add_log, add_history,
            add_fault});
    return verbs;
}

/// The innermost verb that was given, and the words that lead to it.
struct Level {
    const CLI::App* app;
    std::string command;
};

Level level_of(const CLI::App& app) {
    Level level{&app, "fulmar"};
    while (!level.app->get_subcommands().empty()) {
        level.app = level.app->get_subcommands().front();
        level.command += ' ' + level.app->get_name();
    }
    return level;
}

/// Those of the innermost verb come first, since an unknown option there may have caused the others.
std::vector<std::string> unknown_words(const CLI::App& app) {
    std::vector<std::string> words = drivers::remaining_as_typed(*level_of(app).app);
    std::ranges::copy(drivers::remaining_as_typed(app, true), std::back_inserter(words));
    std::erase(words, "--");
    return words;
}

/// The word that CLI11 did not know, and the known one it was perhaps meant to be.
std::string did_you_mean(const CLI::App& app) {
    const CLI::App& level = *level_of(app).app;
    const std::vector<std::string> unknown = unknown_words(app);
    if (unknown.empty()) {
        return "";
    }
    std::vector<std::string> known;
    for (const CLI::App* verb : level.get_subcommands([](const CLI::App*) { return true; })) {
        known.push_back(verb->get_name());
    }
    for (const CLI::Option* option : level.get_options()) {
        for (const std::string& name : option->get_lnames()) {
            known.push_back("--" + name);
        }
    }
    const std::vector<std::string_view> views(known.begin(), known.end());
    const std::string& word = unknown.front();
    return config::suggestion(word.substr(0, word.find('=')), views);
}

bool names_path(const CLI::Option& option) {
    const std::string name = config::to_lower(option.get_name());
    return name.ends_with("dir") || name.ends_with("file") || name == "--copy" || name == "--schema";
}

bool names_secret(const std::string& option) {
    return option.ends_with("credentials-file") || option == "--token-file" || option == "--secure-dir";
}

/// Expands the `~` of `--dir=~/x`, which a shell leaves as it is, and refuses the empty path of a secret.
void prepare_paths(CLI::App& verb) {
    for (CLI::Option* option : verb.get_options([](CLI::Option* each) { return names_path(*each); })) {
        option->transform([is_secret = names_secret(option->get_name())](const std::string& path) {
            if (is_secret && path.empty()) {
                throw CLI::ValidationError(drivers::refuse_empty_path("the path is empty").error.message);
            }
            const auto expanded = drivers::expand_home(path);
            return expanded ? *expanded : path;
        });
    }
    for (CLI::App* inner : verb.get_subcommands([](CLI::App*) { return true; })) {
        prepare_paths(*inner);
    }
}

/// The output may hold messages, a head or a new history, which must not get lost unnoticed.
int run_and_check_output(const std::string& name, const Run& run) {
    int status = kExitPass;
    try {
        status = run();
    } catch (const std::system_error& error) {
        if (std::ferror(stdout) == 0) {
            return report(name, {ErrorCode::kGeneric,
                                    std::string(error.what()) + ": check the limits on memory and threads"});
        }
    }
    if (status == kExitPass && (std::fflush(stdout) != 0 || std::ferror(stdout) != 0)) {
        return report(name,
            {ErrorCode::kGeneric, "the output cannot be written, so it is incomplete: check where it goes"});
    }
    return status;
}

/// The readers of these verbs take each line for a row, so a failure must not add one.
constexpr auto kVerbsWithRows =
    std::to_array<std::string_view>({"channels", "decode", "describe", "dev", "du", "dump", "errors",
        "history", "list", "log", "loss", "ls", "replay", "run", "stat", "streams", "sub", "top"});

bool wants_json_outcome(const CLI::App& app) {
    const CLI::App& verb = *level_of(app).app;
    const CLI::Option* flag = verb.get_option_no_throw("--json");
    return flag != nullptr && flag->count() > 0 && std::ranges::count(kVerbsWithRows, verb.get_name()) == 0;
}

int run_chosen_verb(CLI::App& app, const Run& run) {
    const std::string verb = level_of(app).command.substr(std::string_view("fulmar ").size());
    announce_cluster(verb);
    const Status sealed = drivers::Sealing::of(cluster_in_use()).check_variable();
    int status = sealed ? search_member(app, verb) : report(verb, sealed.error(), kExitUsage);
    if (status == kExitPass) {
        // A running backup outlasts the reader of its lines.
        status = verb == "backup run" ? run() : run_and_check_output(verb, run);
    }
    if (status != kExitPass && wants_json_outcome(app)) {
        print_failure_json();
    }
    return status;
}

int usage(const CLI::App& app, const CLI::ParseError& error) {
    const std::string command = level_of(app).command;
    const std::vector<std::string> unknown = unknown_words(app);
    const std::string what =
        unknown.empty() ? error.what() : "unknown " + config::quoted(unknown.front()) + did_you_mean(app);
    fmt::print(stderr, "{}: {}; see {} --help\n", command, what, command);
    if (wants_json_outcome(app)) {
        print_failure_json(what);
    }
    return kExitUsage;
}

}  // namespace

}  // namespace fulmar::cli

int main(int argc, char** argv) {
    using namespace fulmar::cli;
    fulmar::drivers::allow_locking_process();
    CLI::App app{"Starts, runs and inspects Fulmar's clusters, applications and streams.", "fulmar"};
    app.require_subcommand(1);
    app.set_version_flag("--version", "fulmar " FULMAR_VERSION);
    const Verbs verbs = add_verbs(app);
    add_cluster_options(app);
    add_member_search(app);
    prepare_paths(app);
    fulmar::drivers::read_counts_alike(app);
    try {
        fulmar::drivers::parse_as_typed(app, argc, argv);
    } catch (const CLI::ParseError& error) {
        return error.get_exit_code() == 0 ? app.exit(error) : usage(app, error);
    }
    for (const auto& [added, run] : verbs) {
        if (added->parsed()) {
            return run_chosen_verb(app, run);
        }
    }
    return kExitUsage;
}
