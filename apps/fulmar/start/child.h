/// A program that `fulmar dev` runs. It has a process group of its own, and ends when the tool does, even
/// if that is killed.
/// threads: the main thread, since the kernel signals the program when the thread that started it ends.
#pragma once

#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::cli {

/// Looks a program up as a shell does.  errors: it is missing or not executable.
[[nodiscard]] Result<std::string> find_program(const std::string& name);
/// Says how a process has ended, such as "has ended with status 1". `status` is that of waitpid().
[[nodiscard]] std::string describe_end(int status);

class Child {
  public:
    struct Options {
        std::vector<std::string> words{};  ///< The first one is a path.
        int orphan_signal = 0;             ///< It gets this when the tool ends.
        int inherited = -1;                ///< a descriptor that it keeps open
    };

    explicit Child(Options options) : options_(std::move(options)) {}
    /// Kills it.
    ~Child();
    Child(const Child&) = delete;
    Child& operator=(const Child&) = delete;

    /// It may be started again after it has ended.
    [[nodiscard]] Status start();
    [[nodiscard]] pid_t id() const { return process_; }
    [[nodiscard]] bool is_running() const { return process_ > 0; }
    void signal(int number) const;

    /// Readable when it has printed something, or has ended. It is -1 unless it runs.
    [[nodiscard]] int descriptor() const { return output_; }
    /// Returns the lines that it has printed since the last call, on either stream.
    [[nodiscard]] std::vector<std::string> take_lines();
    /// Returns the status of waitpid() once, when it has ended. take_lines() then has the rest.
    [[nodiscard]] std::optional<int> reap();

  private:
    void read();

    const Options options_;
    pid_t process_ = 0;
    int output_ = -1;
    std::string unread_;
};

}  // namespace fulmar::cli
