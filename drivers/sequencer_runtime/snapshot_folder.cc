#include "drivers/sequencer_runtime/snapshot_folder.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <sys/file.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "base/hex.h"
#include "drivers/files/own_files.h"
#include "drivers/memory_map/user_path.h"
#include "drivers/workers/start_thread.h"

namespace fulmar::drivers {
namespace {

constexpr std::string_view kPrefix = "snapshot-";
constexpr std::string_view kUnfinished = ".unfinished-";
constexpr std::string_view kUnusable = ".unusable";

/// Returns the names that `is_wanted` accepts, sorted.
template <class Filter>
std::vector<std::string> list_folder(const std::string& folder, Filter&& is_wanted) {
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator each(folder, error), end; !error && each != end;
         each.increment(error)) {
        if (std::string name = each->path().filename().string(); is_wanted(name)) {
            names.push_back(std::move(name));
        }
    }
    std::ranges::sort(names);
    return names;
}

/// A suffix is a dash and hexadecimal digits.
bool is_snapshot_name(std::string_view name) {
    constexpr std::size_t kLength = sequencer::kSnapshotNameLength;
    if (!name.starts_with(kPrefix) || name.size() < kLength) {
        return false;
    }
    const std::size_t after_index = name.find_first_not_of("0123456789", kPrefix.size());
    return name.size() == kLength ? after_index == std::string_view::npos
                                  : after_index == kLength && name[kLength] == '-' &&
                                        base::is_lower_hex(name.substr(kLength + 1));
}

/// A process of an earlier build does not lock the folder, but it locks the file that it writes.
void remove_unfinished(const std::string& folder) {
    const auto is_unfinished = [](const std::string& name) {
        return name.find(kUnfinished) != std::string::npos;
    };
    for (const std::string& name : list_folder(folder, is_unfinished)) {
        const std::string path = folder + "/" + name;
        if (const int fd = ::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC); fd >= 0) {
            if (::flock(fd, LOCK_EX | LOCK_NB) == 0) {
                (void)::unlink(path.c_str());
            }
            (void)::close(fd);
        }
    }
}

}  // namespace

Result<std::unique_ptr<SnapshotFolder>> SnapshotFolder::lock(std::string_view given) {
    FULMAR_TRY(path, expand_home(given));
    std::error_code error = make_folders(path);
    if (error) {
        return fail(
            ErrorCode::kGeneric, "cannot create the folder for snapshots " + path + ": " + error.message());
    }
    FULMAR_TRY_VOID(close_to_others(path));
    const int fd = ::access(path.c_str(), R_OK | W_OK | X_OK) == 0
                       ? ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                       : -1;
    if (fd < 0) {
        return file_error("keep snapshots in", path);
    }
    auto folder = std::make_unique<SnapshotFolder>(path, fd);
    // A file system without locks is no reason to fail.
    if (::flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        return fail(ErrorCode::kGeneric, "another replica keeps its snapshots in " + path +
                                             "; give this one a folder of its own with --snapshots");
    }
    remove_unfinished(path);
    return folder;
}

Result<std::unique_ptr<SnapshotFolder>> SnapshotFolder::of_unit(std::uint32_t version) {
    // source: systemd.exec(5). Colons separate several directories.
    const char* const variable = ::secure_getenv("STATE_DIRECTORY");
    const std::string_view all = variable != nullptr ? variable : "";
    const std::filesystem::path state = all.substr(0, all.find(':'));
    if (!state.filename().string().starts_with("fulmar-replica-")) {
        return std::unique_ptr<SnapshotFolder>();
    }
    FULMAR_TRY(folder, lock((state / ("quick-start.v" + std::to_string(version))).string()));
    folder->is_for_quick_starts_ = true;
    return folder;
}

std::unique_ptr<SnapshotFolder> SnapshotFolder::temporary() {
    // /tmp is the last choice, because it is often kept in memory.
    const char* chosen = ::secure_getenv("TMPDIR");
    if (chosen == nullptr || *chosen == 0) {
        chosen = ::access("/var/tmp", W_OK | X_OK) == 0 ? "/var/tmp" : "/tmp";
    }
    return std::make_unique<SnapshotFolder>(chosen, -1);
}

SnapshotFolder::~SnapshotFolder() {
    SnapshotFolder::wait();
}

Result<std::shared_ptr<DiskFile>> SnapshotFolder::create_unfinished() {
    return DiskFile::create(path_of("snapshot" + std::string(kUnfinished) + std::to_string(::getpid()) + "-" +
                                    std::to_string(++created_)));
}

Result<std::shared_ptr<sequencer::SnapshotFile>> SnapshotFolder::create() {
    FULMAR_TRY(file, has_folder() ? create_unfinished() : DiskFile::create_unnamed(path_));
    return std::shared_ptr<sequencer::SnapshotFile>(std::move(file));
}

std::vector<std::string> SnapshotFolder::names() const {
    return list_folder(path_, is_snapshot_name);
}

Result<std::shared_ptr<sequencer::SnapshotFile>> SnapshotFolder::open(const std::string& name) {
    FULMAR_TRY(file, DiskFile::open(path_of(name)));
    return std::shared_ptr<sequencer::SnapshotFile>(std::move(file));
}

void SnapshotFolder::set_aside(const std::string& name) {
    // A file that cannot be renamed is found unusable again at the next start.
    (void)(is_for_quick_starts_
               ? ::unlink(path_of(name).c_str())
               : std::rename(path_of(name).c_str(), path_of(name + std::string(kUnusable)).c_str()));
}

void SnapshotFolder::store(
    std::shared_ptr<sequencer::SnapshotFile> file, std::uint64_t index, std::string_view suffix) {
    wait();
    is_busy_.store(true, std::memory_order_relaxed);  // only this thread reads it
    writer_ = start_thread([this, own = std::static_pointer_cast<DiskFile>(file),
                               name = sequencer::snapshot_name(index, suffix)]() mutable {
        if (const Status published = publish(*own, name); published) {
            remove_old(name);
        } else {
            error_ = published.error();
        }
        own.reset();
        // SYNC(snapshot_folder.is_busy): release; pairs with is_busy().
        is_busy_.store(false, std::memory_order_release);
    });
}

void SnapshotFolder::wait() {
    if (writer_.joinable()) {
        writer_.join();
    }
}

Status SnapshotFolder::publish(DiskFile& file, const std::string& name) const {
    FULMAR_TRY_VOID(file.publish(path_of(name)));
    return ::fsync(fd_.get()) == 0 ? Status(Done{}) : file_error("sync", path_);
}

void SnapshotFolder::remove_old(const std::string& newest) const {
    const std::string_view suffix = std::string_view(newest).substr(sequencer::kSnapshotNameLength);
    const std::vector<std::string> others = list_folder(path_, [&](std::string_view name) {
        return is_snapshot_name(name) && name != newest &&
               name.substr(sequencer::kSnapshotNameLength) == suffix;
    });
    for (std::size_t i = 0; i + 1 < others.size(); ++i) {
        (void)::unlink(path_of(others[i]).c_str());
    }
}

Result<std::string> SnapshotFolder::keep(const std::string& name, const std::string& text) {
    // A group's name may contain characters that a file name cannot.
    std::string safe = name;
    std::ranges::replace_if(
        safe, [](char each) { return each == '/' || each < ' '; }, '_');
    FULMAR_TRY(file, create_unfinished());
    FULMAR_TRY_VOID(file->append(std::as_bytes(std::span(text))));
    FULMAR_TRY_VOID(publish(*file, safe));
    return path_of(safe);
}

std::optional<Error> SnapshotFolder::take_error() {
    return is_busy() ? std::nullopt : std::exchange(error_, std::nullopt);
}

}  // namespace fulmar::drivers
