/// Keeps a follower's snapshots from one run to the next. drivers/sequencer_runtime implements it.
/// threads: the follower's. Slow work runs on another thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::sequencer {

class SnapshotStore {
  public:
    using Taker = std::function<Status(std::span<const std::byte>)>;

    virtual ~SnapshotStore() = default;
    /// Passes the newest snapshot to `take`, piece by piece. Returns false if there is none.
    /// errors: those of the file and those of `take`, with the file's name.
    [[nodiscard]] virtual Result<bool> load(const Taker& take) = 0;
    /// Starts to store a snapshot durably and atomically, and removes all but the newest two. The store must
    /// not be busy.
    virtual void store(std::uint64_t index, std::vector<std::byte> snapshot) = 0;
    [[nodiscard]] virtual bool is_busy() const = 0;
    /// Blocks until the store is no longer busy.
    virtual void wait() = 0;
    /// Writes a report for operators. Returns its path, or an empty string on failure.
    [[nodiscard]] virtual std::string keep(const std::string& name, const std::string& text) = 0;
    /// The error since the last call, if any.
    [[nodiscard]] virtual std::optional<Error> take_error() = 0;
};

}  // namespace fulmar::sequencer
