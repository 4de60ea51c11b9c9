// fulmar: looks into running drivers and talks to them.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <fmt/format.h>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/fulmar/backup/verbs.h"
#include "apps/fulmar/command.h"
#include "config/text.h"
#include "drivers/flags/number_flags.h"
#include "drivers/memory_map/user_path.h"

namespace fulmar::cli {

namespace {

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

/// The word that CLI11 did not know, and the known one it was perhaps meant to be.
std::string did_you_mean(const CLI::App& app) {
    const CLI::App& level = *level_of(app).app;
    const std::vector<std::string> unknown = app.remaining(true);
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

/// A shell leaves the `~` of `--dir=~/x` as it is.
void expand_home_in_paths(CLI::App& verb) {
    for (CLI::Option* option : verb.get_options([](CLI::Option* each) { return names_path(*each); })) {
        option->transform([](const std::string& path) {
            const auto expanded = drivers::expand_home(path);
            return expanded ? *expanded : path;
        });
    }
    for (CLI::App* inner : verb.get_subcommands([](CLI::App*) { return true; })) {
        expand_home_in_paths(*inner);
    }
}

/// The output may hold messages, a head or a new history, which must not get lost unnoticed.
int run_and_check_output(const std::string& name, const Run& run) {
    int status = kExitPass;
    try {
        status = run();
    } catch (const std::system_error&) {
        if (std::ferror(stdout) == 0) {
            throw;
        }
    }
    if (status == kExitPass && (std::fflush(stdout) != 0 || std::ferror(stdout) != 0)) {
        return report(name,
            {ErrorCode::kGeneric, "the output cannot be written, so it is incomplete: check where it goes"});
    }
    return status;
}

int usage(const CLI::App& app, const CLI::ParseError& error) {
    const std::string command = level_of(app).command;
    const std::vector<std::string> unknown = app.remaining(true);
    const std::string what =
        unknown.empty() ? error.what() : "unknown " + config::quoted(unknown.front()) + did_you_mean(app);
    fmt::print(stderr, "{}: {}; see {} --help\n", command, what, command);
    return kExitUsage;
}

}  // namespace

}  // namespace fulmar::cli

int main(int argc, char** argv) {
    using namespace fulmar::cli;
    CLI::App app{
        "Inspects a running media driver, Fulmar's or a stock one, and tries streams by hand.", "fulmar"};
    app.require_subcommand(1);
    app.set_version_flag("--version", "fulmar " FULMAR_VERSION);
    app.footer(
        "A first look: `fulmard --port udp` in one terminal, `fulmar sub` in a second and\n"
        "`fulmar pub --message hello` in a third; `fulmar stat` shows what the driver counts.");

    std::vector<std::pair<const char*, Run>> verbs{{"stat", add_stat(app)}, {"top", add_top(app)},
        {"metrics", add_metrics(app)}, {"errors", add_errors(app)}, {"loss", add_loss(app)},
        {"streams", add_streams(app)}, {"channels", add_channels(app)}, {"log", add_log(app)},
        {"history", add_history(app)}, {"doctor", add_doctor(app)}, {"fault", add_fault(app)},
        {"pub", add_pub(app)}, {"sub", add_sub(app)}, {"ping", add_ping(app)}, {"pong", add_pong(app)},
        {"sbe", add_sbe(app)}, {"archive", add_archive(app)}, {"cluster", add_cluster(app)},
        {"sequencer", add_sequencer(app)}, {"backup", add_backup(app)}};
    expand_home_in_paths(app);
    fulmar::drivers::read_counts_alike(app);
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        return error.get_exit_code() == 0 ? app.exit(error) : usage(app, error);
    }
    for (const auto& [name, run] : verbs) {
        if (app.got_subcommand(name)) {
            const std::string verb = level_of(app).command.substr(std::string_view("fulmar ").size());
            // A running backup outlasts the reader of its lines.
            return verb == "backup run" ? run() : run_and_check_output(verb, run);
        }
    }
    return kExitUsage;
}
