#include "drivers/driver_runtime/inline_directory.h"

#include <atomic>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <optional>
#include <string_view>
#include <sys/stat.h>
#include <unistd.h>

#include "config/text.h"
#include "drivers/memory_map/file_memory_map.h"
#include "layout/cnc.h"
#include "layout/history.h"

namespace fulmar::drivers {
namespace {

constexpr const char* kSharedMemory = "/dev/shm";
constexpr std::string_view kInlinePrefix = "fulmar-";

std::optional<pid_t> process_named_by(std::string_view name) {
    if (!name.starts_with(kInlinePrefix)) {
        return std::nullopt;
    }
    name.remove_prefix(kInlinePrefix.size());
    const std::size_t dash = name.find('-');
    const bool has_other_suffix =
        dash != std::string_view::npos && !config::parse_int32(name.substr(dash + 1));
    return has_other_suffix ? std::nullopt : config::parse_int32(name.substr(0, dash));
}

bool is_own_directory(const std::string& path) {
    struct stat facts {};
    return ::lstat(path.c_str(), &facts) == 0 && S_ISDIR(facts.st_mode) && facts.st_uid == ::geteuid();
}

bool was_made_by(FileMemoryMap& memory, const std::string& dir, pid_t process) {
    const auto file = memory.open(dir + "/" + std::string(layout::kCncFileName), false);
    if (!file) {
        return false;
    }
    const auto cnc = layout::CncFile::open((*file)->bytes());
    return cnc && cnc->pid() == process;
}

/// The release d41944b takes no lock. Its directories are the ones without a history.
bool would_hold_lock(FileMemoryMap& memory, const std::string& dir) {
    return memory.exists(dir + "/" + std::string(layout::kHistoryFileName));
}

bool has_ended(pid_t process) {
    return process > 0 && ::kill(process, 0) != 0 && errno == ESRCH;
}

}  // namespace

void remove_abandoned_directories(const std::string& parent, const std::string& log_dir) {
    FileMemoryMap memory;
    std::error_code error;
    for (std::filesystem::directory_iterator each(parent, error), end; !error && each != end;
         each.increment(error)) {
        const std::string name = each->path().filename().string();
        const std::string dir = each->path().string();
        const auto process = process_named_by(name);
        if (!process || !has_ended(*process) || !is_own_directory(dir) ||
            !was_made_by(memory, dir, *process) || !would_hold_lock(memory, dir)) {
            continue;
        }
        // A driver in another container has a process id that means nothing here, but it holds this lock.
        if (const auto hold = memory.hold_directory(dir); hold && *hold != nullptr) {
            if (!log_dir.empty()) {
                (void)memory.remove_directory(log_dir + "/" + name);
            }
            (void)memory.remove_directory(dir);
        }
    }
}

std::string new_inline_directory(const std::string& log_dir) {
    remove_abandoned_directories(kSharedMemory, log_dir);
    static std::atomic<int> count{0};
    while (true) {
        const int index = count.fetch_add(1, std::memory_order_relaxed);  // relaxed: a number alone
        std::string dir = std::string(kSharedMemory) + "/" + std::string(kInlinePrefix) +
                          std::to_string(::getpid()) + (index > 0 ? "-" + std::to_string(index) : "");
        // A process with the C library has a second copy of this counter.
        if (const auto hold = FileMemoryMap().hold_directory(dir); !hold || *hold != nullptr) {
            return dir;
        }
    }
}

}  // namespace fulmar::drivers
