/// Runs the `fulmar` tool, and reads its standard output. Its standard error is this program's.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <sys/types.h>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::drivers {

class ToolProcess {
  public:
    /// The first word is the tool, which is searched in PATH. No shell sees the words. A detached tool gets
    /// none of the terminal's signals.
    [[nodiscard]] static Result<std::unique_ptr<ToolProcess>> start(
        std::vector<std::string> words, std::string_view input = {}, bool is_detached = false);
    ToolProcess() = default;
    /// Ends the tool if it still runs.
    ~ToolProcess();
    ToolProcess(const ToolProcess&) = delete;
    ToolProcess& operator=(const ToolProcess&) = delete;

    /// Waits for the next bytes, which last until the next call. They are empty at the end.
    [[nodiscard]] std::span<const std::byte> read();
    /// Waits for the tool's end, and returns whether its status is 0. Call it once, after the last read().
    [[nodiscard]] bool has_succeeded();

  private:
    static constexpr std::size_t kReadLength = std::size_t{256} * 1024;

    pid_t process_ = 0;
    int input_ = -1;
    int output_ = -1;
    bool has_ended_ = false;
    std::vector<std::byte> buffer_ = std::vector<std::byte>(kReadLength);
};

}  // namespace fulmar::drivers
