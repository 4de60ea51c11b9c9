/// Checks a host for causes of tail latency, for `fulmar doctor`: stolen time, cgroup throttling, and a file
/// system whose syncs are costly.
/// threads: any; it reads procfs and sysfs.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "drivers/memory_map/cgroups.h"

namespace fulmar::cli {

struct HostFinding {
    bool is_ok = true;
    std::string text;  ///< one line: what was found, and what to do about it
};

class HostCheck {
  public:
    /// pid: the process whose cgroup and files count, or else this one. root: has proc/ and sys/.
    explicit HostCheck(std::optional<std::int64_t> pid, std::filesystem::path root = "/")
        : root_(std::move(root)),
          process_(root_ / "proc" / (pid ? std::to_string(*pid) : "self")),
          cgroups_(pid, root_) {}

    /// Each of these gives nothing if the kernel does not tell.
    [[nodiscard]] std::optional<HostFinding> stolen_time() const;
    [[nodiscard]] std::optional<HostFinding> throttling() const;
    /// directory: absolute and without links, as the process sees it.
    [[nodiscard]] std::optional<HostFinding> file_system(const std::filesystem::path& directory) const;

    /// The directories of the members and archives that run in the process, if this user may see its files.
    [[nodiscard]] std::vector<std::filesystem::path> data_directories() const;

  private:
    std::filesystem::path root_;
    std::filesystem::path process_;
    drivers::Cgroups cgroups_;
};

}  // namespace fulmar::cli
