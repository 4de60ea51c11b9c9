/// Runs this program once more, from the binary that is running, even if its file has been replaced, or from
/// a ProgramFork. The copy shares no memory with this process, and gets only the descriptors below.
/// threads: one owner. The kernel kills the copy when that thread ends.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <sched.h>
#include <string>
#include <sys/types.h>
#include <vector>

#include "fulmar/result.h"
#include "fulmar/time.h"

namespace fulmar::drivers {

/// Describes a program whose code is not all in its executable. Each part may be empty.
struct Interpreted {
    std::string build{};                     ///< a digest of its files
    std::vector<std::string> arguments{};    ///< They replace those of a copy.
    std::vector<std::string> environment{};  ///< `NAME=value`; they replace those variables of a copy.
};

class ProgramFork;

/// How this program was started.
struct Invocation {
    std::vector<std::string> arguments{};
    std::vector<std::string> environment{};
    /// If it is set, the copy begins there, and the variables are added to those that it has.
    std::shared_ptr<ProgramFork> fork{};

    [[nodiscard]] static Invocation of_this_process();
};

class ProgramCopy {
  public:
    /// The copy's descriptors. Its standard input and output are /dev/null.
    static constexpr int kFile = 3;
    static constexpr int kReport = 4;

    ProgramCopy() = default;
    /// Kills the copy, and waits until it has gone.
    ~ProgramCopy();
    ProgramCopy(const ProgramCopy&) = delete;
    ProgramCopy& operator=(const ProgramCopy&) = delete;

    /// The copy's nice value is higher than this thread's by `nicer`. A negative `file` means /dev/null.
    [[nodiscard]] Status start(Invocation invocation, int file, int nicer);
    /// Waits up to `timeout`, and returns what the copy has written to kReport since the last call.
    [[nodiscard]] std::string read(Duration timeout);
    /// The status of waitpid(), once the copy has ended and all is read. It is 0 if another thread took it.
    [[nodiscard]] const std::optional<int>& end() const { return end_; }
    /// The last line of its standard error.
    [[nodiscard]] std::string last_words() const;
    /// How long it has waited for a processor.
    [[nodiscard]] Duration starved() const;

  private:
    /// Takes over the descriptor, and returns a duplicate above kReport, or -1.
    int own(int descriptor);
    [[nodiscard]] std::array<int, 2> make_pipe();

    pid_t process_ = -1;
    std::vector<int> owned_;
    int report_ = -1;
    int errors_ = -1;
    std::string said_;
    std::optional<int> end_;
};

/// What a new process does to become a copy. Both functions make only system calls.
struct CopySetup {
    std::array<int, ProgramCopy::kReport + 1> descriptors{};
    int nice = 0;
    pid_t parent = 0;
    std::optional<cpu_set_t> cpus{};

    /// Returns false if the parent has ended.
    [[nodiscard]] bool apply() const;
};
/// A terminal or a supervisor sends these to all processes of a service. The parent decides what follows.
/// The copy takes all other signals, although the thread that starts it does not.
void block_only_group_signals();

}  // namespace fulmar::drivers
