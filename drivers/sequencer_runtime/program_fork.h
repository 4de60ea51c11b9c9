/// Keeps this program as it is now, in a forked process that only waits. Copies can then begin at that point,
/// without running main() again. They cannot reach this process's descriptors or writable shared memory.
/// threads: launch() may be called from any.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "drivers/files/descriptor.h"
#include "drivers/sequencer_runtime/program_copy.h"

namespace fulmar::drivers {

class ProgramFork {
  public:
    /// Each copy runs `run`. The kernel kills the copies when the calling thread ends.
    explicit ProgramFork(const std::function<void()>& run);
    ~ProgramFork();
    ProgramFork(const ProgramFork&) = delete;
    ProgramFork& operator=(const ProgramFork&) = delete;

    /// Starts a copy as a child of this process, and adds the `NAME=value` variables to its environment.
    /// Returns its id, or -1 with errno.
    [[nodiscard]] pid_t launch(const CopySetup& setup, const std::vector<std::string>& variables);

  private:
    std::mutex mutex_;
    Descriptor socket_;
    pid_t process_ = -1;
    int error_ = 0;  // why there is no process
};

}  // namespace fulmar::drivers
