/// Reads the limits that cgroups of version 1 or 2 set for a process.
/// threads: any; it reads procfs and sysfs.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace fulmar::drivers {

struct ProcessorQuota {
    std::string group;
    double processors = 0;
    std::int64_t periods = 0;    ///< periods in which the group had work
    std::int64_t throttled = 0;  ///< periods in which it has used up its quota
};

/// units: bytes
struct MemoryRoom {
    std::string group;
    std::int64_t limit = 0;
    /// Shared memory may still take this much. Cached files and usable swap count as free. A reserve for
    /// heaps is left out.
    std::int64_t room = 0;
};

class Cgroups {
  public:
    /// pid: the process, or else this one.  root: has proc/ and sys/.
    explicit Cgroups(std::optional<std::int64_t> pid = {}, std::filesystem::path root = "/")
        : root_(std::move(root)), process_(pid ? std::to_string(*pid) : "self") {}

    struct Group {
        std::string name;
        std::filesystem::path folder;
    };
    /// Returns the process's own group and then those above it, whose limits bind too. It is empty if the
    /// kernel does not tell.
    [[nodiscard]] std::vector<Group> groups(std::string_view controller) const;

    /// The quota of the process's own group comes first.
    [[nodiscard]] std::vector<ProcessorQuota> processor_quotas() const;
    /// Returns the group with the least room, or nothing if none has a limit.
    [[nodiscard]] std::optional<MemoryRoom> memory_room() const;

  private:
    std::filesystem::path root_;
    std::string process_;
};

}  // namespace fulmar::drivers
