/// Reads the history of one run of a driver in order, and remembers how far it has read.
/// threads: one owner. The driver never waits for a reader; it overwrites its oldest entries.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <string>

#include "fulmar/result.h"
#include "port/memory_map.h"

namespace fulmar::watch {

struct HistoryRecord;

class HistoryCursor {
  public:
    /// The cursor starts at most `count` entries before the end.
    /// errors: the directory has no history.
    [[nodiscard]] static Result<HistoryCursor> open(
        const std::string& dir, std::uint64_t count = std::numeric_limits<std::uint64_t>::max());

    /// Hands out the entries that are new. `on_gap` is told how many were overwritten before they were read.
    void read(const std::function<void(const HistoryRecord&)>& on_record,
        const std::function<void(std::uint64_t)>& on_gap);
    /// Returns whether this history has entries, and another run of the driver than `other`'s wrote them.
    [[nodiscard]] bool replaces(const HistoryCursor& other) const;

  private:
    std::unique_ptr<port::Mapping> file_;
    std::uint64_t next_ = 1;
};

}  // namespace fulmar::watch
