/// Holds the files of a follower's snapshots. drivers/sequencer_runtime implements it.
/// threads: the follower's thread. Syncing runs on another thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::sequencer {

/// One snapshot's file.
/// errors: each error names the file.
class SnapshotFile {
  public:
    virtual ~SnapshotFile() = default;
    [[nodiscard]] virtual Status append(std::span<const std::byte> bytes) = 0;
    /// Returns the number of bytes read, which is less than wanted only at the end of the file.
    [[nodiscard]] virtual Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) const = 0;
    [[nodiscard]] virtual std::uint64_t length() const = 0;
};

class SnapshotStore {
  public:
    virtual ~SnapshotStore() = default;
    /// Creates an empty temporary file. It is deleted with its last reference, unless store() has stored it.
    [[nodiscard]] virtual Result<std::shared_ptr<SnapshotFile>> create() = 0;

    /// Whether snapshots outlive the process. The functions below are called only if this is true.
    [[nodiscard]] virtual bool has_folder() const = 0;
    /// Whether the folder has only the quick-start snapshots that the leader asks for. Nothing depends on
    /// those, so set_aside() deletes them.
    [[nodiscard]] virtual bool is_for_quick_starts() const { return false; }
    /// The names of the stored snapshots.
    [[nodiscard]] virtual std::vector<std::string> names() const = 0;
    /// Returns the path of a stored snapshot, for messages.
    [[nodiscard]] virtual std::string path_of(const std::string& name) const = 0;
    [[nodiscard]] virtual Result<std::shared_ptr<SnapshotFile>> open(const std::string& name) = 0;
    /// Hides a stored snapshot from names() without deleting it, because an operator may want it.
    virtual void set_aside(const std::string& name) = 0;
    /// Starts to store a complete file from create() durably and atomically, as `snapshot-INDEX` followed by
    /// `suffix`. Of the other snapshots with that suffix, only the newest is kept. The store must not be
    /// busy.
    virtual void store(std::shared_ptr<SnapshotFile> file, std::uint64_t index, std::string_view suffix) = 0;
    [[nodiscard]] virtual bool is_busy() const = 0;
    /// Blocks until the store is no longer busy.
    virtual void wait() = 0;
    /// Returns the error of the last store(), if any, and clears it.
    [[nodiscard]] virtual std::optional<Error> take_error() = 0;
    /// Writes a report for operators. Returns its path.
    [[nodiscard]] virtual Result<std::string> keep(const std::string& name, const std::string& text) = 0;
};

/// The length of a snapshot's name without a suffix.
inline constexpr std::size_t kSnapshotNameLength = 29;

/// Returns `snapshot-`, the index in 20 digits, and the suffix.
[[nodiscard]] inline std::string snapshot_name(std::uint64_t index, std::string_view suffix) {
    const std::string digits = std::to_string(index);
    return "snapshot-" + std::string(20 - digits.size(), '0') + digits + std::string(suffix);
}

}  // namespace fulmar::sequencer
