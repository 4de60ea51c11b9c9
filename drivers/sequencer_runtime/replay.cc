// Replays a stored log. The `fulmar` tool reads the files, so a program links none of their readers.
#include <chrono>
#include <csignal>
#include <cstdio>
#include <string>
#include <unistd.h>

#include "drivers/sequencer_runtime/migration.h"
#include "drivers/sequencer_runtime/process_checker.h"
#include "drivers/sequencer_runtime/snapshot_folder.h"
#include "drivers/sequencer_runtime/tool_process.h"
#include "fulmar/rehearsal.h"
#include "sequencer/application/host_snapshot.h"
#include "sequencer/application/tape_player.h"

namespace fulmar {
namespace {

void stop_for_debugger(std::uint64_t index) {
    (void)std::fprintf(stderr,
        "stopped before index %s: attach with `gdb -p %d`, or go on with `kill -CONT %d`\n",
        std::to_string(index).c_str(), ::getpid(), ::getpid());
    (void)std::raise(SIGSTOP);
}

/// Takes a snapshot of the state at the replay's end, and has it checked.
void rehearse_snapshot(sequencer::TapePlayer& player, sequencer::SnapshotChecker& checker) {
    const auto file = drivers::SnapshotFolder::temporary()->create();
    if (!file) {
        return player.abort(file.error());
    }
    sequencer::Replica& replica = player.rehearsal().replica();
    sequencer::Comparison& comparison = player.rehearsal().comparison();
    const std::uint64_t index = player.outcome().to;
    sequencer::HostSnapshot snapshot(player.host(), replica, {.may_be_stub = true, .is_checked = true});
    Status written = Done{};
    Result<bool> is_done = false;
    while (is_done && !*is_done) {
        is_done =
            snapshot.step([&](std::span<const std::byte> bytes) { return written = (*file)->append(bytes); });
    }
    if (!written) {
        player.abort(written.error());
    } else if (is_done) {
        const auto check = checker.begin({*file, replica.group(), replica.version()});
        check->wait();
        const Status result = *check->result();
        comparison.on_snapshot(
            index, result ? "" : sequencer::failed_check(replica.group(), index, result.error()).message);
    } else if (!snapshot.seems_empty()) {
        comparison.on_snapshot(index, is_done.error().message);
    }
}

}  // namespace

ReplayOutcome replay(
    std::string_view group, std::uint32_t version, Application& application, const ReplayOptions& options) {
    return drivers::replay_checked(group, version, application, options, nullptr);
}

ReplayOutcome drivers::replay_checked(std::string_view group, std::uint32_t version, Application& application,
    const ReplayOptions& options, sequencer::SnapshotChecker* checker, std::string* migration,
    const std::function<bool()>& gives_up) {
    sequencer::TapePlayer player(group, version, application, options);
    player.rehearsal().replica().states().compare_by_time([] {
        return Instant{std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count()};
    });
    if (checker != nullptr) {
        player.expect_snapshot();
    }
    if (options.break_at != 0) {
        player.rehearsal().break_at(options.break_at, stop_for_debugger);
    }
    std::optional<Migration> trial;
    if (migration != nullptr) {
        trial.emplace(player, application, options, checker);
    }
    const auto tool = drivers::ToolProcess::start(
        {options.tool, "sequencer", "tape", "--from", std::to_string(options.from), "--", options.dir,
            std::string(group), std::to_string(options.act_as.value_or(version))});
    if (!tool) {
        return {.error = tool.error()};
    }
    while (player.wants_more()) {
        const auto bytes = (*tool)->read();
        if (gives_up && gives_up()) {
            player.abort({ErrorCode::kGeneric, "the replay was stopped before the log's end"});
        } else if (!bytes.empty()) {
            player.take(bytes);
        } else {
            player.abort({ErrorCode::kGeneric,
                options.tool +
                    " has ended before the log's end: check that it knows `fulmar sequencer tape`, "
                    "and was not killed"});
        }
    }
    if (checker != nullptr && !player.outcome().error) {
        rehearse_snapshot(player, *checker);
    }
    if (trial) {
        *migration = trial->result();
    }
    return player.outcome();
}

}  // namespace fulmar
