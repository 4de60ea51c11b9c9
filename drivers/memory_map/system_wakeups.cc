#include "drivers/memory_map/system_wakeups.h"

#include <array>
#include <atomic>
#include <cerrno>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>
#include <vector>

#include "drivers/files/descriptor.h"
#include "drivers/files/own_files.h"
#include "drivers/memory_map/system_blocker.h"

namespace fulmar::drivers {

namespace {

constexpr int kPipeBytes = 4096;

Unexpected<Error> pipes_failure(const std::string& what, const std::string& path) {
    return fail(
        ErrorCode::kGeneric, "cannot " + what + " " + path + ": " + std::generic_category().message(errno));
}

class NamedPipe final : public port::Pipe {
  public:
    explicit NamedPipe(int descriptor) : descriptor_(descriptor) {}

    [[nodiscard]] int descriptor() const override { return descriptor_.get(); }
    void drain() override {
        std::array<char, kPipeBytes> bytes;
        [[maybe_unused]] const ssize_t count = ::read(descriptor_.get(), bytes.data(), bytes.size());
    }

  private:
    Descriptor descriptor_;
};

class NamedPipes final : public port::Pipes {
  public:
    NamedPipes(int folder, std::size_t count)
        : folder_(folder), writers_(count), spare_(::fcntl(folder, F_DUPFD_CLOEXEC, 0)) {
        for (std::atomic<int>& writer : writers_) {
            writer.store(-1, std::memory_order_relaxed);
        }
    }
    ~NamedPipes() override {
        for (const std::atomic<int>& writer : writers_) {
            if (const int descriptor = writer.load(std::memory_order_relaxed); descriptor >= 0) {
                (void)::close(descriptor);
            }
        }
        (void)::close(spare_.load(std::memory_order_relaxed));
        (void)::close(folder_);
    }
    NamedPipes(const NamedPipes&) = delete;
    NamedPipes& operator=(const NamedPipes&) = delete;

    void write(std::size_t seat) override {
        // SYNC(pipes.writer): acquire and release; the descriptor is open for whoever reads its number.
        int descriptor = writers_[seat].load(std::memory_order_acquire);
        if (descriptor < 0) {
            const int opened = open_pipe(seat);
            if (opened < 0) {
                return write_by_spare(seat);
            }
            if (writers_[seat].compare_exchange_strong(descriptor, opened, std::memory_order_acq_rel)) {
                descriptor = opened;
            } else {
                (void)::close(opened);
            }
        }
        write_byte(descriptor);
    }

    [[nodiscard]] std::unique_ptr<port::Pipe> take(std::size_t seat) override {
        const int descriptor = open_pipe(seat);
        if (descriptor < 0) {
            return nullptr;
        }
        auto pipe = std::make_unique<NamedPipe>(descriptor);
        if (::flock(descriptor, LOCK_EX | LOCK_NB) != 0) {
            return nullptr;
        }
        (void)::fcntl(descriptor, F_SETPIPE_SZ, kPipeBytes);  // A user's pipes share a quota of pages.
        return pipe;
    }

  private:
    /// A full pipe refuses the byte, and is readable already.
    static void write_byte(int descriptor) {
        const char byte = 0;
        [[maybe_unused]] const ssize_t count = ::write(descriptor, &byte, 1);
    }

    /// A process that has no descriptor left gives up its spare one for the moment. If another thread is
    /// quicker, the sleeper wakes at its deadline.
    void write_by_spare(std::size_t seat) {
        // relaxed: the number alone changes hands.
        const int spare = spare_.exchange(kInUse, std::memory_order_relaxed);
        if (spare == kInUse) {
            return;
        }
        (void)::close(spare);
        if (const int descriptor = open_pipe(seat); descriptor >= 0) {
            write_byte(descriptor);
            (void)::close(descriptor);
        }
        spare_.store(::fcntl(folder_, F_DUPFD_CLOEXEC, 0), std::memory_order_relaxed);
    }

    /// Everybody opens a pipe for reading and writing. A writer is then its own reader and never gets
    /// SIGPIPE, and a reader never sees a hang-up. Anything but a pipe is left alone.
    [[nodiscard]] int open_pipe(std::size_t seat) const {
        const std::string name = std::to_string(seat);
        struct stat facts {};
        if (::fstatat(folder_, name.c_str(), &facts, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISFIFO(facts.st_mode)) {
            return -1;
        }
        const int descriptor =
            ::openat(folder_, name.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC | O_NOFOLLOW | O_NOCTTY);
        if (descriptor >= 0 && (::fstat(descriptor, &facts) != 0 || !S_ISFIFO(facts.st_mode))) {
            (void)::close(descriptor);
            return -1;
        }
        return descriptor;
    }

    const int folder_;  ///< A later driver has a new folder, whose pipes are not ours.
    std::vector<std::atomic<int>> writers_;
    static constexpr int kInUse = -2;
    std::atomic<int> spare_;  ///< -1: there is none
};

class SystemWakeups final : public port::Wakeups {
  public:
    [[nodiscard]] std::unique_ptr<port::Blocker> make_blocker() override {
        return std::make_unique<SystemBlocker>();
    }
    [[nodiscard]] Status create_pipes(const std::string& folder, std::size_t count) override {
        for (std::size_t seat = 0; seat < count; ++seat) {
            const std::string path = folder + "/" + std::to_string(seat);
            if (::mkfifo(path.c_str(), kOwnFileMode) != 0) {
                return pipes_failure("make the pipe", path);
            }
        }
        return Done{};
    }
    [[nodiscard]] Result<std::unique_ptr<port::Pipes>> open_pipes(
        const std::string& folder, std::size_t count) override {
        const int descriptor = ::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
        if (descriptor < 0) {
            return pipes_failure("open", folder);
        }
        std::unique_ptr<port::Pipes> pipes = std::make_unique<NamedPipes>(descriptor, count);
        // A process that may not write to the pipes must not claim that it rings.
        if (::faccessat(descriptor, "0", R_OK | W_OK, AT_EACCESS) != 0) {
            return pipes_failure("use the pipes in", folder);
        }
        return pipes;
    }
};

}  // namespace

port::Wakeups& system_wakeups() {
    static auto* wakeups = new SystemWakeups();
    return *wakeups;
}

}  // namespace fulmar::drivers
