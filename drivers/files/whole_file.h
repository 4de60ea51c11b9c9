/// Reads a file or a pipe to its end.
/// threads: any; blocks on the file.  errors: kGeneric, `cannot read NAME: ` and the reason.
#pragma once

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <fcntl.h>
#include <poll.h>
#include <string>
#include <system_error>
#include <unistd.h>

#include "drivers/files/descriptor.h"
#include "fulmar/result.h"

namespace fulmar::drivers {

struct WholeFileOptions {
    /// Reading stops once it has more bytes than this. So a longer result means that the file is too long.
    std::size_t limit = SIZE_MAX;
    /// Whether a signal makes it fail, so that Ctrl-C ends the wait for a terminal or a pipe.
    bool is_interruptible = false;
};

/// The reason is that of errno.
[[nodiscard]] inline Unexpected<Error> cannot_read(const std::string& name) {
    const std::string reason = std::generic_category().message(errno);
    return fail(ErrorCode::kGeneric, "cannot read " + name + ": " + reason);
}

[[nodiscard]] inline Result<std::string> read_to_end(
    int descriptor, const std::string& name, const WholeFileOptions& options = {}) {
    std::string bytes;
    for (std::array<char, 4096> part; bytes.size() <= options.limit;) {
        const ssize_t length = ::read(descriptor, part.data(), part.size());
        if (length == 0) {
            break;
        }
        if (length < 0 && (errno != EINTR || options.is_interruptible)) {
            return cannot_read(name);
        }
        bytes.append(part.data(), static_cast<std::size_t>(std::max<ssize_t>(length, 0)));
    }
    return bytes;
}

/// Opens a file or a pipe for reading. A plain open would wait for ever for a pipe that nobody writes to.
[[nodiscard]] inline Result<Descriptor> open_input(const std::string& path) {
    constexpr int kWriterWait_ms = 500;
    Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!file.is_open()) {
        return cannot_read(path);
    }
    // tee() takes nothing from the pipe. It returns 0 without a writer, and fails while a writer is only
    // slow.
    if (pollfd wanted{file.get(), POLLIN, 0}; ::poll(&wanted, 1, kWriterWait_ms) == 0) {
        if (std::array<int, 2> ends{}; ::pipe2(ends.data(), O_CLOEXEC) == 0) {
            const Descriptor out(ends[0]);
            const Descriptor in(ends[1]);
            if (::tee(file.get(), in.get(), 1, SPLICE_F_NONBLOCK) == 0) {
                return fail(ErrorCode::kGeneric,
                    path + " is a pipe without a writer: start its writer first, or name a file");
            }
        }
    }
    (void)::fcntl(file.get(), F_SETFL, 0);
    return file;
}

[[nodiscard]] inline Result<std::string> read_whole_file(
    const std::string& path, const WholeFileOptions& options = {}) {
    FULMAR_TRY(file, open_input(path));
    return read_to_end(file.get(), path, options);
}

}  // namespace fulmar::drivers
