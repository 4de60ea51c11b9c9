// Replays a stored log. The `fulmar` tool reads the files, so a program links none of their readers.
#include <csignal>
#include <cstdio>
#include <string>
#include <unistd.h>

#include "drivers/sequencer_runtime/tool_process.h"
#include "fulmar/rehearsal.h"
#include "sequencer/application/tape_player.h"

namespace fulmar {
namespace {

void stop_for_debugger(std::uint64_t index) {
    (void)std::fprintf(stderr,
        "stopped before index %s: attach with `gdb -p %d`, or go on with `kill -CONT %d`\n",
        std::to_string(index).c_str(), ::getpid(), ::getpid());
    (void)std::raise(SIGSTOP);
}

}  // namespace

ReplayOutcome replay(
    std::string_view group, std::uint32_t version, Application& application, const ReplayOptions& options) {
    sequencer::TapePlayer player(group, version, application, options);
    if (options.break_at != 0) {
        player.rehearsal().break_at(options.break_at, stop_for_debugger);
    }
    const auto tool = drivers::ToolProcess::start(
        {options.tool, "sequencer", "tape", "--from", std::to_string(options.from), "--", options.dir,
            std::string(group), std::to_string(options.act_as.value_or(version))});
    if (!tool) {
        return {.error = tool.error()};
    }
    while (player.wants_more()) {
        if (const auto bytes = (*tool)->read(); !bytes.empty()) {
            player.take(bytes);
        } else {
            player.abort({ErrorCode::kGeneric,
                options.tool +
                    " has ended before the log's end: check that it knows `fulmar sequencer tape`, "
                    "and was not killed"});
        }
    }
    return player.outcome();
}

}  // namespace fulmar
