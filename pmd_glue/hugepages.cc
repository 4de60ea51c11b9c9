#include "pmd_glue/hugepages.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <sstream>
#include <tuple>
#include <unistd.h>

#include "pmd_glue/script_path.h"

namespace fulmar::pmd_glue {
namespace {

constexpr std::int64_t kUsualPage = std::int64_t{2} << 20;
constexpr std::int64_t kGigabyte = std::int64_t{1} << 30;

std::int64_t read_number(const std::string& path) {
    std::ifstream file(path);
    std::int64_t value = 0;
    return file >> value ? value : 0;
}

/// The first hugetlbfs mount we may write; only log files need one, ports use anonymous pages.
std::string writable_mount() {
    std::ifstream mounts("/proc/self/mounts");
    std::string line;
    while (std::getline(mounts, line)) {
        std::istringstream fields(line);
        std::string device;
        std::string path;
        std::string type;
        fields >> device >> path >> type;
        if (type == "hugetlbfs" && ::access(path.c_str(), W_OK) == 0) {
            return path;
        }
    }
    return {};
}

}  // namespace

HugepageStatus hugepage_status(std::int64_t needed_bytes, const std::string& root) {
    namespace fs = std::filesystem;
    HugepageStatus status;
    std::error_code error;
    for (const auto& entry : fs::directory_iterator(root + "/sys/kernel/mm/hugepages", error)) {
        // Such as hugepages-2048kB. Arm also has pages of 64 KiB, of which DPDK can map too few.
        std::int64_t kilobytes = 0;
        if (std::sscanf(entry.path().filename().c_str(), "hugepages-%" SCNd64 "kB", &kilobytes) != 1 ||
            kilobytes * 1024 < kUsualPage) {
            continue;
        }
        HugepageStatus pages;
        pages.page_bytes = kilobytes * 1024;
        pages.total = read_number(entry.path() / "nr_hugepages");
        // Others have been promised some that they have not touched yet.
        pages.free = std::max<std::int64_t>(
            0, read_number(entry.path() / "free_hugepages") - read_number(entry.path() / "resv_hugepages"));
        pages.usable = pages.free_bytes() >= needed_bytes;
        const auto rank = [](const HugepageStatus& kind) {
            return std::tuple(kind.usable, kind.total > 0, -kind.page_bytes);
        };
        if (status.page_bytes == 0 || rank(pages) > rank(status)) {
            status = pages;
        }
    }
    if (status.page_bytes == 0) {
        status.reason = "this kernel offers no hugepages";
        return status;
    }
    status.mount = writable_mount();
    const std::string size = status.page_bytes < kGigabyte ? fmt::format("{} MiB", status.page_bytes >> 20)
                                                           : fmt::format("{} GiB", status.page_bytes >> 30);
    status.reason = fmt::format("{} of {} hugepages of {} free", status.free, status.total, size);
    if (!status.usable) {
        const auto needed = (needed_bytes + status.page_bytes - 1) / status.page_bytes;
        const auto wanted = status.total - status.free + needed;
        status.reason += fmt::format(", {} needed: sudo {} {}m{} --apply", needed, script_path("hugepages"),
            (wanted * status.page_bytes) >> 20,
            status.page_bytes == kUsualPage ? "" : fmt::format(" --page {}m", status.page_bytes >> 20));
    }
    return status;
}

}  // namespace fulmar::pmd_glue
