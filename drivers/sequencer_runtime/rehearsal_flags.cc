#include "drivers/sequencer_runtime/rehearsal_flags.h"

#include <cstdio>

#include "drivers/output/output.h"

namespace fulmar::drivers {

RehearsalFlags::RehearsalFlags(Flags& command, ConnectionFlags& connection) {
    command.group("Rehearsal, which writes nothing and compares this build's outputs with the log's");
    command
        .add_option("--replay", replay_.dir,
            "Replay a member's directory or a backup, and print JSON. The exit status is 0 if all is equal, 1 if not, and 2 if "
            "nothing was compared or the log cannot be read")
        ->type_name("DIR")
        ->excludes(
            {"--cluster", "--members", "--standby", "--standby-until-vote", "--snapshots", "--from-start"});
    const auto add_index = [&](const std::string& name, std::uint64_t& index, const std::string& help) {
        command.add_option(name, index, help)->type_name("INDEX")->positive()->needs("--replay");
    };
    add_index("--from", replay_.from,
        "The first index to compare (default: the oldest at which this build can start)");
    add_index("--to", replay_.to, "The last index to handle (default: the log's end)");
    add_index("--break", replay_.break_at, "Stop the process for a debugger before it handles this index");
    command.add_option("--as", act_as_, "Act as this version throughout, whatever the log's switches say")
        ->type_name("VERSION")
        ->needs("--replay");
    command
        .add_flag("--canary", is_canary_,
            "Follow the live order, print the differences, and show their number in `fulmar sequencer status`")
        ->excludes({"--replay", "--standby", "--standby-until-vote", "--snapshots", "--start"});
    command.add_option("--schema", schema_, "Decode the messages of differences by this SBE schema's XML");
    command.add_option(
        "--tool", replay_.tool, "The `fulmar` that reads the files and the schema (default: that in PATH)");
    command.callback([this, &command, &connection]() -> Status {
        is_replay_ = command.count("--replay") > 0;
        if (command.count("--as") > 0) {
            replay_.act_as = act_as_;
        }
        // Somebody who has forgotten --canary must not start a replica that writes.
        if (!is_replay() && !is_canary_ && command.count("--schema") + command.count("--tool") > 0) {
            return fail(
                ErrorCode::kGeneric, "--schema and --tool are for a rehearsal: add --canary or --replay");
        }
        return is_replay() ? Done{} : connection.find();
    });
}

int RehearsalFlags::run_replay(std::string_view group, std::uint32_t version, Application& application,
    sequencer::SnapshotChecker* checker, const std::function<bool()>& gives_up) const {
    const Status can_decode = decoding().check();
    std::string migration;
    const ReplayOutcome outcome =
        can_decode ? replay_checked(group, version, application, replay_, checker, &migration, gives_up)
                   : ReplayOutcome{.error = can_decode.error()};
    if (outcome.error) {
        print_error_line(outcome.error->message);
    }
    // print_line() would drop a long line rather than wait for its reader.
    if (std::puts(outcome_json(outcome, decoding(), migration).c_str()) < 0 || std::fflush(stdout) != 0) {
        print_error_line("the replay's result cannot be written: check where standard output goes");
        return static_cast<int>(ReplayOutcome::Verdict::kUnknown);
    }
    return static_cast<int>(outcome.verdict);
}

}  // namespace fulmar::drivers
