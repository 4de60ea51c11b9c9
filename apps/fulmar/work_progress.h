/// Shows on standard error how many bytes of a long job are done. A terminal gets one line that is redrawn.
/// A file or a pipe gets a new line every few seconds. A short job prints nothing.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <string_view>

#include "fulmar/time.h"

namespace fulmar::cli {

class WorkProgress {
  public:
    WorkProgress();
    ~WorkProgress() { erase(); }
    WorkProgress(const WorkProgress&) = delete;
    WorkProgress& operator=(const WorkProgress&) = delete;

    /// Prints `what: 1.2 GiB of 4 GiB (30%)` when a line is due. It may be called often.
    void show(std::string_view what, std::uint64_t done, std::uint64_t total);
    /// Makes room on the terminal for other output.
    void erase();

  private:
    const bool is_terminal_;
    bool is_drawn_ = false;
    Instant due_at_;
};

}  // namespace fulmar::cli
