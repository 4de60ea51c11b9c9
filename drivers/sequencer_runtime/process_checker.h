/// Checks snapshots in a copy of this program, which only loads the file (lib/decisions/0088).
/// threads: the follower's. Each check has a thread that starts, watches and ends its process.
#pragma once

#include <map>

#include "drivers/sequencer_runtime/program_copy.h"
#include "fulmar/sequencer.h"
#include "sequencer/client/replica/snapshot_checker.h"

namespace fulmar::drivers {

class ProcessChecker final : public sequencer::SnapshotChecker {
  public:
    /// A check fails if it makes no progress for `timeout`. Waiting for a processor does not count.
    ProcessChecker(Duration timeout, const Interpreted& program);
    /// The checks of this application begin in a fork that is made now. Otherwise they run the program again.
    void fork_for(const std::string& group, std::uint32_t version, Application& fresh);
    /// Forks, and waits for a trial.
    [[nodiscard]] Status prepare(
        const std::string& group, std::uint32_t version, Application& fresh) override;
    /// The request's file is a DiskFile. Without one the check is a trial, which shows that checks can work.
    [[nodiscard]] std::unique_ptr<Check> begin(Request request) override;

  private:
    const Duration timeout_;
    Invocation invocation_ = Invocation::of_this_process();
    std::map<std::string, std::shared_ptr<ProgramFork>> forks_;
};

/// The default of `--check-timeout`.
inline constexpr std::int64_t kCheckTimeoutSeconds = 30;

/// Whether a follower with these options takes snapshots that it or another replica may begin with.
[[nodiscard]] inline bool takes_snapshots(const FollowerOptions& options) {
    return !options.canary && (!options.snapshots.empty() ||
                                  (!options.from_start && (options.registers || !options.replica.empty())));
}
/// Makes the error with which a start fails after its trial has.
[[nodiscard]] Error failed_trial(const std::string& group, const Error& why);

/// Is the copy's side. It ends the process, so that the rest of main() and the destructors do not run.
[[noreturn]] void serve_check(
    std::string_view group, std::uint32_t version, Application& fresh, std::string_view build);

/// These are Follower::join() and replay() with a checker, which may be null.
/// awaits_vote: the standby writes once the member whose driver it uses has a vote.
/// quick_starts: the store of a follower whose options name no folder, or null.
[[nodiscard]] Result<std::unique_ptr<Follower>> join_checked(Client& client, FollowerOptions options,
    EndReason& reason, std::unique_ptr<sequencer::SnapshotChecker> checker, bool awaits_vote = false,
    std::unique_ptr<sequencer::SnapshotStore> quick_starts = nullptr);
[[nodiscard]] ReplayOutcome replay_checked(std::string_view group, std::uint32_t version,
    Application& application, const ReplayOptions& options, sequencer::SnapshotChecker* checker,
    std::string* migration = nullptr, const std::function<bool()>& gives_up = {});

}  // namespace fulmar::drivers
