/// Rehearses a hand-over: a fresh instance loads the older version's newest snapshot, and must get the state
/// that the replay has computed for that index.
/// threads: one.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "sequencer/application/snapshot_reader.h"
#include "sequencer/application/tape_player.h"
#include "sequencer/client/replica/snapshot_checker.h"

namespace fulmar::drivers {

class Migration {
  public:
    /// Make it before the player takes its tape. The checker may be null.
    Migration(sequencer::TapePlayer& player, const Application& build, const ReplayOptions& options,
        sequencer::SnapshotChecker* checker);
    Migration(const Migration&) = delete;
    Migration& operator=(const Migration&) = delete;

    /// It is empty if the build needs no migration.
    [[nodiscard]] const std::string& result() const { return result_; }

  private:
    /// Returns whether it has copied a snapshot that the build would have to migrate.
    [[nodiscard]] bool fetch(const ReplayOptions& options);
    [[nodiscard]] bool take(std::span<const std::byte> piece);
    void compare(const Application& build);

    sequencer::Rehearsal& rehearsal_;
    sequencer::SnapshotChecker* const checker_;
    sequencer::SnapshotCheck read_;
    std::uint64_t index_ = 0;
    std::shared_ptr<sequencer::SnapshotFile> file_;
    std::string result_;
};

}  // namespace fulmar::drivers
