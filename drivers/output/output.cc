#include "drivers/output/output.h"

#include <array>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <optional>
#include <string>
#include <sys/stat.h>
#include <unistd.h>

#include "base/printable.h"
#include "drivers/output/line_writer.h"

namespace fulmar::drivers {
namespace {

constexpr std::size_t kOutputCapacity = std::size_t{1} << 20;
constexpr Duration kExitTimeout = seconds(1);

bool is_same_file(int one, int other) {
    struct stat first {};
    struct stat second {};
    return ::fstat(one, &first) == 0 && ::fstat(other, &second) == 0 && first.st_dev == second.st_dev &&
           first.st_ino == second.st_ino;
}

// relaxed: it guards no other data.
std::atomic<bool> g_are_lines_stamped = false;

std::string stamp_of_now() {
    timespec now{};
    (void)::clock_gettime(CLOCK_REALTIME, &now);
    tm parts{};
    (void)::gmtime_r(&now.tv_sec, &parts);
    std::array<char, 32> text{};
    const std::size_t length = std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%S.", &parts);
    return std::string(text.data(), length) + std::to_string(1000 + now.tv_nsec / 1'000'000).substr(1) + 'Z';
}

std::string stamped(std::string line) {
    if (!g_are_lines_stamped.load(std::memory_order_relaxed)) {
        return line;
    }
    return line.starts_with("{\"") ? line.insert(1, R"("time":")" + stamp_of_now() + "\",")
                                   : stamp_of_now() + ' ' + line;
}

class StandardStreams {
  public:
    StandardStreams()
        : errors_(STDERR_FILENO, kOutputCapacity,
              [this](std::uint64_t lines) { report_dropped(lines, "this output"); }) {
        // Lines for one terminal or pipe share one queue, and so keep their order.
        if (!is_same_file(STDOUT_FILENO, STDERR_FILENO)) {
            lines_.emplace(STDOUT_FILENO, kOutputCapacity,
                [this](std::uint64_t lines) { report_dropped(lines, "standard output"); });
        }
    }

    [[nodiscard]] LineWriter& lines() { return lines_ ? *lines_ : errors_; }
    [[nodiscard]] LineWriter& errors() { return errors_; }

    void flush() {
        if (const std::uint64_t left = lines_ ? lines_->flush(kExitTimeout) : 0; left > 0) {
            report_dropped(left, "standard output");
        }
        (void)errors_.flush(kExitTimeout);
    }

  private:
    void report_dropped(std::uint64_t lines, const std::string& stream) {
        errors_.write(
            stamped(std::string(program_invocation_short_name) + ": warning: " + std::to_string(lines) +
                    " lines were dropped, because " + stream + " did not take them; check its reader"));
    }

    LineWriter errors_;
    std::optional<LineWriter> lines_;
};

/// It is never destroyed, because other threads may print while the program exits.
StandardStreams& standard_streams() {
    static auto* const streams = [] {
        static const pid_t owner = ::getpid();  // A forked child has no thread that writes.
        (void)std::atexit([] {
            if (::getpid() == owner) {
                standard_streams().flush();
            }
        });
        return new StandardStreams();
    }();
    return *streams;
}

}  // namespace

void start_output() {
    (void)standard_streams();
}

void stamp_lines(bool is_wanted) {
    g_are_lines_stamped.store(is_wanted, std::memory_order_relaxed);
}

void print_line(std::string_view line) {
    standard_streams().lines().write(stamped(base::printable(line)));
}

void print_error_line(std::string_view line) {
    standard_streams().errors().write(stamped(base::printable(line)));
}

}  // namespace fulmar::drivers
