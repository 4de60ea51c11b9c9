#include "drivers/memory_map/cgroups.h"

#include <algorithm>

#include "base/parse.h"
#include "drivers/files/whole_file.h"

namespace fulmar::drivers {
namespace {

/// Version 1 shows a number near 2^63 for no limit.
constexpr std::int64_t kNoMemoryLimitFrom = std::int64_t{1} << 62;
/// An eighth of a limit is left for heaps, page tables and code, but no more than this.
constexpr std::int64_t kMemoryReserveMax = std::int64_t{32} << 20;

std::string kernel_text(const std::filesystem::path& file) {
    auto text = read_whole_file(file);
    return text ? *std::move(text) : "";
}

/// Returns 0 for `max`, and for a file that is missing.
std::int64_t leading_number(std::string_view text) {
    return base::take_number<std::int64_t>(text).value_or(0);
}

/// Takes a file whose lines are `key number`.
std::int64_t keyed_number(const std::string& text, const std::string& key) {
    const std::size_t at = ("\n" + text).find("\n" + key + " ");
    const std::size_t digits = at == std::string::npos ? at : text.find_first_not_of(' ', at + key.size());
    return digits == std::string::npos ? 0 : leading_number(std::string_view(text).substr(digits));
}

/// Returns how much more a group may move to swap, if the machine has so much.
std::int64_t swap_allowed(const std::filesystem::path& folder) {
    const auto number_in = [&folder](const char* file) { return leading_number(kernel_text(folder / file)); };
    if (const std::string most = kernel_text(folder / "memory.swap.max"); !most.empty()) {
        return most.starts_with("max") ? INT64_MAX : leading_number(most) - number_in("memory.swap.current");
    }
    // Version 1 limits the sum of memory and swap.
    const std::int64_t both = number_in("memory.memsw.limit_in_bytes");
    if (kernel_text(folder / "memory.swappiness").starts_with('0')) {
        return 0;
    }
    return both <= 0 || both >= kNoMemoryLimitFrom
               ? INT64_MAX
               : both - number_in("memory.limit_in_bytes") -
                     (number_in("memory.memsw.usage_in_bytes") - number_in("memory.usage_in_bytes"));
}

}  // namespace

std::vector<Cgroups::Group> Cgroups::groups(std::string_view controller) const {
    // A line is `number:controllers:name`. Version 2 has a controller only if no line of version 1 names it.
    const std::string table = kernel_text(root_ / "proc" / process_ / "cgroup");
    std::filesystem::path hierarchy = root_ / "sys/fs/cgroup";
    std::filesystem::path name;
    for (std::size_t begin = 0, end = 0; (end = table.find('\n', begin)) != std::string::npos;
         begin = end + 1) {
        const std::size_t first = table.find(':', begin);
        const std::size_t second = first < end ? table.find(':', first + 1) : end;
        if (second >= end) {
            continue;
        }
        const std::string controllers = "," + table.substr(first + 1, second - first - 1) + ",";
        const bool is_named = controllers.find("," + std::string(controller) + ",") != std::string::npos;
        if (is_named || controllers == ",,") {
            name = table.substr(second + 1, end - second - 1);
        }
        if (is_named) {
            hierarchy /= controller;
            break;
        }
    }
    // A container may see its own group as the topmost, and no folder for the names below.
    std::vector<Group> all;
    for (; !name.empty(); name = name.has_relative_path() ? name.parent_path() : "") {
        all.push_back({name, hierarchy / name.relative_path()});
    }
    return all;
}

std::vector<ProcessorQuota> Cgroups::processor_quotas() const {
    std::vector<ProcessorQuota> all;
    for (const auto& [name, folder] : groups("cpu")) {
        // Version 2 has `quota period`. Without a quota it says "max", and version 1 says -1.
        const std::string both = kernel_text(folder / "cpu.max");
        const bool is_old = both.empty();
        const std::int64_t quota = leading_number(is_old ? kernel_text(folder / "cpu.cfs_quota_us") : both);
        const std::int64_t period = quota <= 0 ? 0
                                    : is_old   ? leading_number(kernel_text(folder / "cpu.cfs_period_us"))
                                               : leading_number(both.substr(both.find(' ') + 1));
        if (period > 0) {
            const std::string counts = kernel_text(folder / "cpu.stat");
            all.push_back({name, static_cast<double>(quota) / static_cast<double>(period),
                keyed_number(counts, "nr_periods"), keyed_number(counts, "nr_throttled")});
        }
    }
    return all;
}

std::optional<MemoryRoom> Cgroups::memory_room() const {
    std::optional<MemoryRoom> least;
    const std::vector<Group> all = groups("memory");
    for (const auto& [name, folder] : all) {
        const std::string most = kernel_text(folder / "memory.max");
        const bool is_old = most.empty();
        const std::int64_t limit =
            leading_number(is_old ? kernel_text(folder / "memory.limit_in_bytes") : most);
        if (limit <= 0 || limit >= kNoMemoryLimitFrom) {
            continue;
        }
        const std::int64_t used =
            leading_number(kernel_text(folder / (is_old ? "memory.usage_in_bytes" : "memory.current")));
        // Shared memory is on the lists of anonymous pages, so these two have only what can be reclaimed.
        const std::string counts = kernel_text(folder / "memory.stat");
        const std::string with_children = is_old ? "total_" : "";
        const std::int64_t cached = keyed_number(counts, with_children + "inactive_file") +
                                    keyed_number(counts, with_children + "active_file");
        const std::int64_t room = std::max<std::int64_t>(
            0, limit - std::max<std::int64_t>(0, used - cached) - std::min(limit / 8, kMemoryReserveMax));
        if (!least || room < least->room) {
            least = MemoryRoom{name, limit, room};
        }
    }
    if (least && !kernel_text(root_ / "proc/sys/vm/swappiness").starts_with('0')) {
        std::int64_t swap = keyed_number(kernel_text(root_ / "proc/meminfo"), "SwapFree:") * 1024;
        for (const Group& each : all) {
            swap = swap > 0 ? std::clamp<std::int64_t>(swap_allowed(each.folder), 0, swap) : 0;
        }
        least->room += swap;
    }
    return least;
}

}  // namespace fulmar::drivers
