/// Shows on a terminal how much of a long job is done. Nothing is written if standard error is not a
/// terminal.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <fmt/format.h>
#include <string>
#include <unistd.h>
#include <utility>

namespace fulmar::cli {

class ProgressLine {
  public:
    ProgressLine(std::string what, std::size_t total) : what_(std::move(what)), total_(total) {}
    /// Erases the line, so that the job's result takes its place.
    ~ProgressLine() {
        if (is_terminal_ && begun_ > 0) {
            std::fputs("\r\033[K", stderr);
        }
    }
    ProgressLine(const ProgressLine&) = delete;
    ProgressLine& operator=(const ProgressLine&) = delete;

    /// The job begins its next part.
    void next() {
        ++begun_;
        if (is_terminal_) {
            fmt::print(stderr, "\r{} {} of {}", what_, begun_, total_);
        }
    }

  private:
    const std::string what_;
    const std::size_t total_;
    const bool is_terminal_ = ::isatty(STDERR_FILENO) != 0;
    std::size_t begun_ = 0;
};

}  // namespace fulmar::cli
