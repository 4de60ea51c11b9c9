#include "apps/fulmar/host_check.h"

#include <algorithm>
#include <array>
#include <climits>
#include <fmt/format.h>
#include <fstream>
#include <memory>
#include <mntent.h>
#include <system_error>

#include "drivers/archive_runtime/directory_lock.h"

namespace fulmar::cli {
namespace {

/// With this share stolen, the delays show in a p99.
constexpr double kStolenPercentMax = 1;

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
    const auto groups = cgroups_.groups("cpu");
    if (groups.empty()) {
        return std::nullopt;
    }
    const auto has = [](const drivers::ProcessorQuota& quota) {
        return fmt::format(
            "cgroup {} has a quota of {:.0f} % of a processor", quota.group, 100 * quota.processors);
    };
    const auto quotas = cgroups_.processor_quotas();
    for (const drivers::ProcessorQuota& quota : quotas) {
        if (quota.throttled > 0) {
            return HostFinding{false,
                fmt::format(
                    "{}, and was throttled in {} of {} periods, which pauses all its threads: remove the quota "
                    "(CPUQuota=, or the container's limit), and give it processors of its own instead",
                    has(quota), quota.throttled, quota.periods)};
        }
    }
    return HostFinding{true, quotas.empty() ? "cgroup " + groups.front().name + " has no processor quota"
                                            : has(quotas.front()) + ", and has not been throttled"};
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
