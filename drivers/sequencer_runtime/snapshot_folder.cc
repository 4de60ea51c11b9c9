#include "drivers/sequencer_runtime/snapshot_folder.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <sys/file.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "drivers/memory_map/user_path.h"

namespace fulmar::drivers {
namespace {

constexpr std::string_view kPrefix = "snapshot-";
constexpr std::string_view kUnfinished = ".unfinished-";
constexpr std::size_t kKept = 2;
constexpr std::size_t kPiece = std::size_t{1} << 20;

/// An open file, which the destructor closes.
class File {
  public:
    File(const std::string& path, int flags) : fd_(::open(path.c_str(), flags | O_CLOEXEC, 0644)) {}
    ~File() {
        if (fd_ >= 0) {
            (void)::close(fd_);
        }
    }
    File(const File&) = delete;
    File& operator=(const File&) = delete;
    [[nodiscard]] int fd() const { return fd_; }

  private:
    int fd_;
};

Unexpected<Error> failed(const std::string& what, const std::string& path) {
    return fail(ErrorCode::kStorageSpace,
        "cannot " + what + " " + path + ": " + std::system_category().message(errno));
}

bool write_all(int fd, std::span<const std::byte> bytes) {
    while (!bytes.empty()) {
        const ssize_t written = ::write(fd, bytes.data(), bytes.size());
        if (written < 0 && errno != EINTR) {
            return false;
        }
        bytes = bytes.subspan(static_cast<std::size_t>(std::max<ssize_t>(written, 0)));
    }
    return true;
}

/// Removes the unfinished files of processes that have died. A live writer holds a lock on its file.
void remove_unfinished(const std::string& folder) {
    std::error_code error;
    for (std::filesystem::directory_iterator each(folder, error), end; !error && each != end;
         each.increment(error)) {
        if (each->path().filename().string().find(kUnfinished) == std::string::npos) {
            continue;
        }
        const File file(each->path().string(), O_RDONLY | O_NONBLOCK);
        if (file.fd() >= 0 && ::flock(file.fd(), LOCK_EX | LOCK_NB) == 0) {
            (void)::unlink(each->path().c_str());
        }
    }
}

}  // namespace

Result<std::unique_ptr<SnapshotFolder>> SnapshotFolder::open(std::string_view given) {
    FULMAR_TRY(path, expand_home(given));
    std::error_code error;
    std::filesystem::create_directories(path, error);
    if (error) {
        return fail(
            ErrorCode::kGeneric, "cannot create the folder for snapshots " + path + ": " + error.message());
    }
    if (::access(path.c_str(), R_OK | W_OK | X_OK) != 0) {
        return failed("keep snapshots in", path);
    }
    remove_unfinished(path);
    return std::make_unique<SnapshotFolder>(std::move(path));
}

std::vector<std::string> SnapshotFolder::names() const {
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator each(path_, error), end; !error && each != end;
         each.increment(error)) {
        std::string name = each->path().filename().string();
        const std::string_view digits = std::string_view(name).substr(std::min(kPrefix.size(), name.size()));
        if (name.starts_with(kPrefix) && digits.size() == 20 &&
            digits.find_first_not_of("0123456789") == std::string_view::npos) {
            names.push_back(std::move(name));
        }
    }
    std::sort(names.begin(), names.end());
    return names;
}

Result<bool> SnapshotFolder::load(const Taker& take) {
    const std::vector<std::string> found = names();
    if (found.empty()) {
        return false;
    }
    const std::string path = path_ + "/" + found.back();
    const File file(path, O_RDONLY);
    if (file.fd() < 0) {
        return failed("open", path);
    }
    std::vector<std::byte> piece(kPiece);
    for (;;) {
        const ssize_t count = ::read(file.fd(), piece.data(), piece.size());
        if (count < 0 && errno == EINTR) {
            continue;
        }
        if (count < 0) {
            return failed("read", path);
        }
        if (count == 0) {
            return true;
        }
        if (const Status taken = take(std::span(piece).first(static_cast<std::size_t>(count))); !taken) {
            const bool is_foreign = taken.error().code == ErrorCode::kNotSupported;
            return fail(ErrorCode::kGeneric,
                path + ": " + taken.error().message +
                    (is_foreign
                            ? "; leave it there, and give this program a folder of its own with --snapshots"
                            : "; move it out of the folder to begin from the snapshot before it, or from the log"));
        }
    }
}

void SnapshotFolder::store(std::uint64_t index, std::vector<std::byte> snapshot) {
    wait();
    is_busy_.store(true, std::memory_order_relaxed);  // only this thread reads it
    writer_ = std::thread([this, index, bytes = std::move(snapshot)] {
        std::string digits = std::to_string(index);
        digits.insert(0, 20 - digits.size(), '0');
        if (const Status written = write(std::string(kPrefix) + digits, bytes); written) {
            remove_old();
        } else {
            set_error(written.error());
        }
        // SYNC(snapshot_folder.is_busy): release; pairs with is_busy().
        is_busy_.store(false, std::memory_order_release);
    });
}

void SnapshotFolder::wait() {
    if (writer_.joinable()) {
        writer_.join();
    }
}

Status SnapshotFolder::write(const std::string& name, std::span<const std::byte> bytes) const {
    const std::string path = path_ + "/" + name;
    const std::string unfinished = path + std::string(kUnfinished) + std::to_string(::getpid());
    const File file(unfinished, O_WRONLY | O_CREAT | O_TRUNC);
    if (file.fd() >= 0) {
        (void)::flock(file.fd(), LOCK_EX | LOCK_NB);  // a file system without locks is no reason to fail
    }
    if (file.fd() < 0 || !write_all(file.fd(), bytes) || ::fsync(file.fd()) != 0) {
        const auto failure = failed("write", unfinished);
        (void)::unlink(unfinished.c_str());
        return failure;
    }
    const File folder(path_, O_RDONLY | O_DIRECTORY);
    if (std::rename(unfinished.c_str(), path.c_str()) != 0 || folder.fd() < 0 || ::fsync(folder.fd()) != 0) {
        return failed("rename or sync", path);
    }
    return Done{};
}

void SnapshotFolder::remove_old() const {
    const std::vector<std::string> found = names();
    for (std::size_t i = 0; i + kKept < found.size(); ++i) {
        (void)::unlink((path_ + "/" + found[i]).c_str());
    }
}

std::string SnapshotFolder::keep(const std::string& name, const std::string& text) {
    // A group's name may contain characters that a file name cannot.
    std::string safe = name;
    std::replace_if(
        safe.begin(), safe.end(), [](char each) { return each == '/' || each < ' '; }, '_');
    if (const Status written = write(safe, std::as_bytes(std::span(text))); !written) {
        set_error(written.error());
        return {};
    }
    return path_ + "/" + safe;
}

void SnapshotFolder::set_error(Error error) {
    const std::lock_guard lock(mutex_);
    error_ = std::move(error);
}

std::optional<Error> SnapshotFolder::take_error() {
    const std::lock_guard lock(mutex_);
    return std::exchange(error_, std::nullopt);
}

}  // namespace fulmar::drivers
