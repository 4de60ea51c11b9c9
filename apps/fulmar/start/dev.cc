// fulmar dev: a whole sequencer and an application's replicas, in the foreground.
#include <algorithm>
#include <cstdlib>
#include <fmt/format.h>

#include "apps/fulmar/start/dev_builds.h"
#include "apps/fulmar/start/dev_cluster.h"
#include "apps/fulmar/start/dev_folder.h"
#include "apps/fulmar/start/dev_page.h"
#include "apps/fulmar/start/program.h"
#include "apps/fulmar/start/verbs.h"

namespace fulmar::cli {

namespace {

struct DevOptions {
    std::optional<int> size;
    bool is_fresh = false;
    bool is_unchecked = false;
    bool is_json = false;
    std::vector<std::string> schemas;
    std::vector<std::string> words;
};

Result<std::vector<Program>> programs_in(const std::vector<std::string>& words) {
    std::vector<Program> programs;
    for (auto begin = words.begin(); begin != words.end();) {
        const auto end = std::find(begin, words.end(), "--");
        if (begin != end) {
            FULMAR_TRY(program, program_of({begin, end}));
            programs.push_back(std::move(program));
        }
        begin = end == words.end() ? end : end + 1;
    }
    return programs;
}

void warn_of_environment() {
    for (const char* name : {"FULMAR_CLUSTER", "FULMAR_DIR", "AERON_DIR"}) {
        // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets the environment
        if (const char* value = std::getenv(name); value != nullptr && *value != 0) {
            (void)report("dev",
                {ErrorCode::kGeneric, fmt::format("{0} is set, so other commands will not find this cluster: "
                                                  "`unset {0}` for them, or give them --cluster .fulmar",
                                          name)});
        }
    }
}

Status run_dev(const DevOptions& options) {
    watch_signals();
    FULMAR_TRY(programs, programs_in(options.words));
    FULMAR_TRY(page, read_page_options(options.schemas));
    FULMAR_TRY(folder, DevFolder::open(options.size, options.is_fresh));
    if (page.token.empty()) {
        FULMAR_TRY(token, drivers::read_token_file(folder->token_file()));
        page.token = std::move(token);
    }
    const bool is_checked = folder->had_data() && !options.is_unchecked;
    for (const Program& program : is_checked ? programs : std::vector<Program>()) {
        FULMAR_TRY_VOID(check_against_log(program, *folder));
    }
    warn_of_environment();
    return run_dev_cluster(std::move(folder), programs, page, options.is_json);
}

}  // namespace

Run add_dev(CLI::App& app) {
    auto options = std::make_shared<DevOptions>();
    auto* verb = app.add_subcommand(
        "dev", "run a sequencer and two replicas of your application on this machine, until Ctrl-C");
    verb->add_option("PROGRAM", options->words,
        "after --, the application and its arguments, such as ./bank, python3 bank.py or java -jar bank.jar; a further -- begins another one");
    verb->add_option_function<int>(
            "--size", [options](int size) { options->size = size; },
            "the number of members: 1 at first, and then as before")
        ->check(CLI::IsMember({1, 3}));
    verb->add_flag("--fresh", options->is_fresh, "erase the data of earlier runs");
    verb->add_flag(
        "--unchecked", options->is_unchecked, "start the build without replaying earlier runs first");
    verb->add_option("--schema", options->schemas,
            "the live page decodes messages into fields by this SBE schema's XML; it may be repeated")
        ->allow_extra_args(false);
    verb->add_flag("--json", options->is_json, "one JSON object per line");
    verb->footer(
        "It needs no root, and listens on free ports of 127.0.0.1. The folder .fulmar has its data, the members' output,\n"
        "and a cluster file that commands and gateways in this folder find. It starts again whatever ends.");
    return [options] {
        const Status done = run_dev(*options);
        return done ? kExitPass : report("dev", done.error());
    };
}

}  // namespace fulmar::cli
