/// The flags by which follow() rehearses a build instead of running a replica.
/// threads: one.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <string>
#include <string_view>

#include "drivers/sequencer_runtime/findings_json.h"

namespace fulmar::drivers {

class RehearsalFlags {
  public:
    /// `command` has a replica's flags already. It is parsed while this object lives.
    explicit RehearsalFlags(CLI::App& command);
    RehearsalFlags(const RehearsalFlags&) = delete;
    RehearsalFlags& operator=(const RehearsalFlags&) = delete;

    [[nodiscard]] bool is_replay() const { return replay_flag_->count() > 0; }
    [[nodiscard]] bool is_canary() const { return is_canary_; }
    [[nodiscard]] Decoding decoding() const { return {replay_.tool, schema_}; }
    /// Replays, prints the outcome, and returns the exit status.
    [[nodiscard]] int run_replay(
        std::string_view group, std::uint32_t version, Application& application) const;

  private:
    ReplayOptions replay_;
    std::string schema_;
    bool is_canary_ = false;
    CLI::Option* replay_flag_ = nullptr;
};

}  // namespace fulmar::drivers
