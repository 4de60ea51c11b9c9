/// Where a follower keeps snapshots from one run to the next.  (drivers/sequencer_runtime)
/// threads: the follower's. What takes long goes on elsewhere.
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
    /// Gives out the newest one, piece by piece. False: there is none.
    /// errors: of files, and what `take` answers, with the name of the file.
    [[nodiscard]] virtual Result<bool> load(const Taker& take) = 0;
    /// Stores another one, durably and whole, and removes all but the last two. One at a time.
    virtual void store(std::uint64_t index, std::vector<std::byte> snapshot) = 0;
    [[nodiscard]] virtual bool is_busy() const = 0;
    /// Until what was begun is done.
    virtual void wait() = 0;
    /// Keeps a text for people, and says where. Empty: it could not.
    [[nodiscard]] virtual std::string keep(const std::string& name, const std::string& text) = 0;
    /// What went wrong since it was asked last.
    [[nodiscard]] virtual std::optional<Error> take_error() = 0;
};

}  // namespace fulmar::sequencer
