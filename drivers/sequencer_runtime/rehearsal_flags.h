/// The flags by which follow() rehearses a build instead of running a replica.
/// threads: one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "drivers/flags/flags.h"
#include "drivers/sequencer_runtime/connection_flags.h"
#include "drivers/sequencer_runtime/findings_json.h"
#include "drivers/sequencer_runtime/process_checker.h"

namespace fulmar::drivers {

class RehearsalFlags {
  public:
    /// `command` has a replica's flags already. It is parsed while this object lives, and then
    /// `connection` looks for its cluster unless this is a replay.
    RehearsalFlags(Flags& command, ConnectionFlags& connection);
    RehearsalFlags(const RehearsalFlags&) = delete;
    RehearsalFlags& operator=(const RehearsalFlags&) = delete;

    [[nodiscard]] bool is_replay() const { return is_replay_; }
    [[nodiscard]] bool is_canary() const { return is_canary_; }
    [[nodiscard]] Decoding decoding() const { return {replay_.tool, schema_}; }
    /// Replays, prints the outcome, and returns the exit status.
    [[nodiscard]] int run_replay(std::string_view group, std::uint32_t version, Application& application,
        sequencer::SnapshotChecker* checker, const std::function<bool()>& gives_up) const;

  private:
    ReplayOptions replay_;
    std::string schema_;
    bool is_canary_ = false;
    bool is_replay_ = false;
    std::uint32_t act_as_ = 0;
};

}  // namespace fulmar::drivers
