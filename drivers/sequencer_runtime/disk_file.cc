#include "drivers/sequencer_runtime/disk_file.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

#include "drivers/files/own_files.h"

namespace fulmar::drivers {
namespace {

constexpr std::uint64_t kFlushLength = std::uint64_t{1} << 20;

}  // namespace

Unexpected<Error> file_error(const std::string& what, const std::string& path) {
    const int code = errno;
    return fail(ErrorCode::kStorageSpace,
        "cannot " + what + " " + path + ": " + std::system_category().message(code) +
            (code == ENOSPC || code == EDQUOT ? "; make room there, or name another folder with --snapshots"
                                              : ""));
}

Result<std::shared_ptr<DiskFile>> DiskFile::open(const std::string& path) {
    const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);  // a pipe must not block it
    if (fd < 0) {
        return file_error("open", path);
    }
    const off_t length = ::lseek(fd, 0, SEEK_END);
    return std::make_shared<DiskFile>(
        fd, path, static_cast<std::uint64_t>(std::max<off_t>(length, 0)), false);
}

Result<std::shared_ptr<DiskFile>> DiskFile::create(const std::string& path) {
    const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, kOwnFileMode);
    if (fd < 0) {
        return file_error("write", path);
    }
    return std::make_shared<DiskFile>(fd, path, 0, true);
}

Result<std::shared_ptr<DiskFile>> DiskFile::create_unnamed(const std::string& folder) {
    const std::string shown = "a temporary file in " + folder;
    int fd = ::open(folder.c_str(), O_RDWR | O_TMPFILE | O_CLOEXEC, 0600);
    if (fd < 0) {  // Some file systems lack O_TMPFILE.
        std::string path = folder + "/fulmar-snapshot-XXXXXX";
        fd = ::mkostemp(path.data(), O_CLOEXEC);
        if (fd < 0) {
            return file_error("write", shown);
        }
        (void)::unlink(path.c_str());
    }
    return std::make_shared<DiskFile>(fd, shown, 0, false);
}

DiskFile::~DiskFile() {
    if (is_unfinished_) {
        (void)::unlink(path_.c_str());
    }
}

Status DiskFile::append(std::span<const std::byte> bytes) {
    while (!bytes.empty()) {
        const std::uint64_t room = kFlushLength - length_ % kFlushLength;
        const ssize_t written = ::write(fd_.get(), bytes.data(), std::min<std::uint64_t>(bytes.size(), room));
        if (written < 0 && errno != EINTR) {
            return file_error("write", path_);
        }
        const auto count = static_cast<std::size_t>(std::max<ssize_t>(written, 0));
        length_ += count;
        bytes = bytes.subspan(count);
        if (count == room) {
            FULMAR_TRY_VOID(flush());
        }
    }
    return Done{};
}

Status DiskFile::flush() const {
    const auto write_out = [this](std::uint64_t end, unsigned int flags) {
        // The kernel reports a lost write only once, so publish() would not hear of it. Other errors mean
        // that the call is not available here.
        return ::sync_file_range(fd_.get(), static_cast<off_t>(end - kFlushLength), kFlushLength, flags) ==
                   0 ||
               errno == ENOSYS || errno == EPERM || errno == EINVAL || errno == EOPNOTSUPP;
    };
    const bool is_written =
        write_out(length_, SYNC_FILE_RANGE_WRITE) &&
        (length_ == kFlushLength ||
            write_out(length_ - kFlushLength,
                SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER));
    return is_written ? Status(Done{}) : file_error("write", path_);
}

Result<std::size_t> DiskFile::read(std::uint64_t offset, std::span<std::byte> into) const {
    std::size_t done = 0;
    while (done < into.size()) {
        const ssize_t count =
            ::pread(fd_.get(), into.data() + done, into.size() - done, static_cast<off_t>(offset + done));
        if (count == 0) {
            break;
        }
        if (count < 0 && errno != EINTR) {
            return file_error("read", path_);
        }
        done += static_cast<std::size_t>(std::max<ssize_t>(count, 0));
    }
    return done;
}

Status DiskFile::publish(const std::string& path) {
    if (::fsync(fd_.get()) != 0) {
        return file_error("write", path_);
    }
    if (std::rename(path_.c_str(), path.c_str()) != 0) {
        return file_error("rename a file to", path);
    }
    is_unfinished_ = false;
    return Done{};
}

}  // namespace fulmar::drivers
