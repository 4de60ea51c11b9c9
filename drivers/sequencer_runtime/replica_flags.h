/// The command line of a program that runs one application.
/// threads: one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "drivers/client_runtime/polling_thread.h"
#include "drivers/flags/flags.h"
#include "drivers/sequencer_runtime/connection_flags.h"
#include "drivers/sequencer_runtime/process_checker.h"
#include "drivers/sequencer_runtime/rehearsal_flags.h"
#include "fulmar/sequencer.h"
#include "sequencer/client/replica/snapshot_checker.h"

namespace fulmar::drivers {

/// Where a replica checks its snapshots if no flag says otherwise.
enum class SnapshotChecks : std::uint8_t {
    kInFork,
    kInNewRun,
    kImpossible,  ///< The hash is computed from the snapshot, so a check would prove nothing.
};

class ReplicaFlags {
  public:
    /// The program's `build` is the default of `--build`.
    ReplicaFlags(std::string_view group, SnapshotChecks checks, Interpreted program);

    /// Returns the exit status if the program must end, after it has printed the help or the mistake.
    [[nodiscard]] std::optional<int> parse(std::span<const std::string> arguments);

    // ---- after parse()

    /// It is not for a replay.  errors: the login or the schema cannot be read.
    [[nodiscard]] Result<FollowerOptions> apply(ClientOptions& driver) const;
    [[nodiscard]] Sealing sealing() const { return connection_.sealing(); }
    /// It is null if snapshots are not checked. It may fork, so call it before any thread is started.
    [[nodiscard]] std::unique_ptr<sequencer::SnapshotChecker> make_checker(
        const std::string& group, std::uint32_t version, Application& fresh) const;
    /// Whether it takes snapshots that a replica may begin with.
    [[nodiscard]] bool keeps_snapshots() const;
    [[nodiscard]] const RehearsalFlags& rehearsal() const { return *rehearsal_; }
    [[nodiscard]] PollingWishes wishes() const;
    [[nodiscard]] bool awaits_vote() const { return awaits_vote_; }
    [[nodiscard]] bool is_json() const { return is_json_; }
    /// The exit status after a halt or a retirement, or nothing if the process must outlive it.
    [[nodiscard]] std::optional<int> halt_status(bool is_retired) const;

  private:
    static constexpr int kNotGiven = -1;

    void add_snapshot_flags();
    void add_role_flags();

    const SnapshotChecks checks_;
    const Interpreted program_;
    Flags command_;
    ConnectionFlags connection_;
    std::optional<RehearsalFlags> rehearsal_;
    FollowerOptions options_;
    std::int64_t timeout_s_ = 0;
    std::int64_t interval_s_ = 60;
    std::int64_t check_timeout_s_ = kCheckTimeoutSeconds;
    std::string start_ = "first";
    std::optional<std::string> cpu_;
    std::string idle_;
    int halt_status_ = kNotGiven;
    bool wants_checks_ = false;
    bool wants_no_checks_ = false;
    bool is_standby_ = false;
    bool awaits_vote_ = false;
    bool is_json_ = false;
};

}  // namespace fulmar::drivers
