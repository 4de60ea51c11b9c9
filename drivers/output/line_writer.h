/// Writes lines to a file descriptor on a thread of its own, so that the caller never waits for the reader.
///
/// The descriptor stays in blocking mode, because that mode is shared with every other process that has
/// inherited it, such as the shell.
/// threads: any.  bounds: `capacity` bytes wait. Further lines are dropped whole, and counted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "fulmar/time.h"

namespace fulmar::drivers {

class LineWriter {
  public:
    /// Gets the number of dropped lines once the reader has caught up. It is called on the writer's thread,
    /// and may call write().
    using OnDropped = std::function<void(std::uint64_t lines)>;

    /// owner: the caller keeps `fd` open. A write that is blocked may outlive this object.
    LineWriter(int fd, std::size_t capacity, OnDropped on_dropped);
    /// Discards the lines that still wait.
    ~LineWriter();
    LineWriter(const LineWriter&) = delete;
    LineWriter& operator=(const LineWriter&) = delete;

    /// Appends the newline. Lines for a closed pipe or a full disk count as dropped, and raise no signal.
    void write(std::string line);
    /// Waits until all lines are written, or until the reader has taken none for `timeout`. Returns the
    /// number of lines that are neither written nor reported as dropped.
    std::uint64_t flush(Duration timeout);

  private:
    struct Queue;
    std::shared_ptr<Queue> queue_;  // shared with the thread
};

}  // namespace fulmar::drivers
