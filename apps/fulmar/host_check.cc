#include "apps/fulmar/host_check.h"

#include <algorithm>
#include <array>
#include <climits>
#include <fmt/format.h>
#include <fstream>
#include <map>
#include <memory>
#include <mntent.h>
#include <system_error>

#include "drivers/archive_runtime/directory_lock.h"

namespace fulmar::cli {
namespace {

/// With this share stolen, the delays show in a p99.
constexpr double kStolenPercentMax = 1;

struct ProcessorGroup {
    std::filesystem::path hierarchy;  ///< where it is mounted
    std::filesystem::path name;
};

/// Version 1 of cgroups names the controller. Version 2 has it only if version 1 does not.
std::optional<ProcessorGroup> processor_group(const std::filesystem::path& table) {
    std::optional<ProcessorGroup> unified;
    std::ifstream file(table);
    std::string number;
    std::string controllers;
    std::string name;
    while (
        std::getline(file, number, ':') && std::getline(file, controllers, ':') && std::getline(file, name)) {
        if (("," + controllers + ",").find(",cpu,") != std::string::npos) {
            return ProcessorGroup{"sys/fs/cgroup/cpu", name};
        }
        if (controllers.empty()) {
            unified = ProcessorGroup{"sys/fs/cgroup", name};
        }
    }
    return unified;
}

/// Nothing: this group has no quota.
std::optional<HostFinding> quota_of(const std::filesystem::path& folder, const std::filesystem::path& name) {
    // Without a quota, version 2 says "max" and version 1 says -1.
    double quota = 0;
    double period = 0;
    if (!(std::ifstream(folder / "cpu.max") >> quota >> period)) {
        std::ifstream(folder / "cpu.cfs_quota_us") >> quota;
        std::ifstream(folder / "cpu.cfs_period_us") >> period;
    }
    if (quota <= 0 || period <= 0) {
        return std::nullopt;
    }
    std::map<std::string, std::int64_t> counts;
    std::ifstream file(folder / "cpu.stat");
    for (std::string key; file >> key;) {
        file >> counts[key];
    }
    const std::string has =
        fmt::format("cgroup {} has a quota of {:.0f} % of a processor", name.string(), 100 * quota / period);
    if (counts["nr_throttled"] == 0) {
        return HostFinding{true, has + ", and has not been throttled"};
    }
    return HostFinding{false,
        fmt::format(
            "{}, and was throttled in {} of {} periods, which pauses all its threads: remove the quota "
            "(CPUQuota=, or the container's limit), and give it processors of its own instead",
            has, counts["nr_throttled"], counts["nr_periods"])};
}

}  // namespace

std::optional<HostFinding> HostCheck::stolen_time() const {
    std::string all;
    double user = 0;
    double nice = 0;
    double system = 0;
    double idle = 0;
    double waiting = 0;
    double interrupts = 0;
    double soft_interrupts = 0;
    double stolen = 0;
    if (!(std::ifstream(root_ / "proc/stat") >> all >> user >> nice >> system >> idle >> waiting >>
            interrupts >> soft_interrupts >> stolen)) {
        return std::nullopt;
    }
    const double percent =
        100 * stolen / std::max(1.0, user + nice + system + interrupts + soft_interrupts + stolen);
    const std::string text =
        fmt::format("{:.1f} % of the time in which the processors had work, since the boot", percent);
    if (percent < kStolenPercentMax) {
        return HostFinding{true, text};
    }
    return HostFinding{false,
        text +
            "; the hypervisor pauses this machine, which adds to the longest delays: use dedicated processors"};
}

std::optional<HostFinding> HostCheck::throttling() const {
    const auto group = processor_group(process_ / "cgroup");
    if (!group) {
        return std::nullopt;
    }
    // The quota of each group above binds too. A container may see its own group as the topmost.
    std::optional<HostFinding> nearest;
    for (std::filesystem::path name = group->name;; name = name.parent_path()) {
        auto found = quota_of(root_ / group->hierarchy / name.relative_path(), name);
        if (found && !found->is_ok) {
            return found;
        }
        if (!nearest) {
            nearest = std::move(found);
        }
        if (!name.has_relative_path()) {
            return nearest.value_or(
                HostFinding{true, "cgroup " + group->name.string() + " has no processor quota"});
        }
    }
}

std::optional<HostFinding> HostCheck::file_system(const std::filesystem::path& directory) const {
    const std::string path = directory / "";
    const std::unique_ptr<FILE, int (*)(FILE*)> table(
        ::setmntent((process_ / "mounts").c_str(), "re"), ::endmntent);
    std::string type;
    std::size_t longest = 0;
    mntent mount{};
    std::array<char, std::size_t{4} * PATH_MAX> line{};
    while (table != nullptr && ::getmntent_r(table.get(), &mount, line.data(), line.size()) != nullptr) {
        const std::string place = std::filesystem::path(mount.mnt_dir) / "";
        // A later mount hides an earlier one in the same place.
        if (*mount.mnt_type != 0 && path.starts_with(place) && place.size() >= longest) {
            longest = place.size();
            type = mount.mnt_type;
        }
    }
    if (type.empty()) {
        return std::nullopt;
    }
    const std::string text = directory.string() + " is on " + type;
    if (type == "tmpfs" || type == "ramfs") {
        return HostFinding{
            false, text + ", which a power cut or a reboot empties: move the directory to a disk"};
    }
    if (type != "btrfs") {
        return HostFinding{true, text};
    }
    return HostFinding{
        false, text + ", where a sync writes about twenty times as much: move the directory to ext4 or XFS"};
}

std::vector<std::filesystem::path> HostCheck::data_directories() const {
    std::vector<std::filesystem::path> directories;
    std::error_code failed;
    for (std::filesystem::directory_iterator open(process_ / "fd", failed);
         open != std::filesystem::directory_iterator(); open.increment(failed)) {
        const std::filesystem::path file = std::filesystem::read_symlink(open->path(), failed);
        if (file.filename() == drivers::DirectoryLock::kFileName) {
            directories.push_back(file.parent_path());
        }
    }
    return directories;
}

}  // namespace fulmar::cli
