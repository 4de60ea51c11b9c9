// The floor under programs that sleep: a message goes round a ring of processes, each of which blocks on a
// UDP socket on loopback. Some of them may write and sync a block first. It prints the round trips as JSON.
#include <arpa/inet.h>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <fcntl.h>
#include <nlohmann/json.hpp>
#include <poll.h>
#include <string>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <vector>

#include "base/histogram.h"
#include "drivers/flags/flags.h"

namespace {

constexpr std::int64_t kSecond_ns = 1'000'000'000;
constexpr std::int64_t kReceiveTimeout_ns = 10 * kSecond_ns;
/// So many messages fit into any socket's buffer.
constexpr int kUnderWayMax = 64;

struct Options {
    int hops = 12;
    int syncs = 0;
    int rate = 200;
    int count = 1000;
    std::string dir = ".";
};

struct Message {
    std::int64_t due_ns = 0;
    std::array<std::byte, 120> rest{};
};

template <class T>
T checked(T result, const char* what) {
    if (result < 0) {
        std::fprintf(
            stderr, "bare_chain: cannot %s: %s\n", what, std::generic_category().message(errno).c_str());
        ::_exit(1);
    }
    return result;
}

std::int64_t now_ns() {
    timespec time{};
    (void)::clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * kSecond_ns + time.tv_nsec;
}

/// A file without a name whose blocks are written already, so that a sync changes no metadata.
class SyncedFile {
  public:
    explicit SyncedFile(const std::string& dir) {
        std::string path = dir + "/bare-chain-XXXXXX";
        fd_ = checked(::mkstemp(path.data()), "make a file in --dir");
        (void)::unlink(path.c_str());
        for (int block = 0; block < kBlocks; ++block) {
            write();
        }
        checked(::fsync(fd_), "sync");
    }

    void write_and_sync() {
        write();
        checked(::fdatasync(fd_), "sync");
    }

  private:
    static constexpr int kBlocks = 256;

    void write() {
        checked(::pwrite(fd_, block_.data(), block_.size(), next_ * std::ssize(block_)), "write");
        next_ = (next_ + 1) % kBlocks;
    }

    int fd_ = -1;
    off_t next_ = 0;
    std::array<std::byte, 4096> block_{};
};

struct Station {
    int socket = -1;
    sockaddr_in address{};
};

Station open_station() {
    Station station{checked(::socket(AF_INET, SOCK_DGRAM, 0), "open a socket")};
    station.address.sin_family = AF_INET;
    station.address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* address = reinterpret_cast<sockaddr*>(&station.address);
    socklen_t length = sizeof station.address;
    checked(::bind(station.socket, address, length), "bind to loopback");
    checked(::getsockname(station.socket, address, &length), "learn a port");
    return station;
}

void pass_on(const Station& from, const Station& to, const Message& message) {
    checked(::sendto(from.socket, &message, sizeof message, 0, reinterpret_cast<const sockaddr*>(&to.address),
                sizeof to.address),
        "send");
}

/// Messages that have arrived together share a sync, as a member's do.
[[noreturn]] void relay(const Station& own, const Station& next, SyncedFile* file) {
    for (std::array<Message, kUnderWayMax> messages;;) {
        std::size_t count = 1;
        checked(::recv(own.socket, messages.data(), sizeof(Message), 0), "receive");
        if (file != nullptr) {
            while (count < messages.size() &&
                   ::recv(own.socket, &messages[count], sizeof(Message), MSG_DONTWAIT) > 0) {
                ++count;
            }
            file->write_and_sync();
        }
        for (std::size_t i = 0; i < count; ++i) {
            pass_on(own, next, messages[i]);
        }
    }
}

/// A round trip begins when its message was due, as in exchange_load.
void send_round(
    const Options& options, const Station& own, const Station& first, fulmar::base::Histogram& round_trips) {
    const std::int64_t start_ns = now_ns();
    for (int sent = 0, heard = 0; heard < options.count;) {
        const bool may_send = sent < options.count && sent - heard < kUnderWayMax;
        Message message{.due_ns = start_ns + sent * kSecond_ns / options.rate};
        const std::int64_t wait_ns = may_send ? message.due_ns - now_ns() : kReceiveTimeout_ns;
        if (wait_ns <= 0) {
            pass_on(own, first, message);
            ++sent;
            continue;
        }
        pollfd input{.fd = own.socket, .events = POLLIN, .revents = 0};
        const timespec timeout{wait_ns / kSecond_ns, wait_ns % kSecond_ns};
        if (checked(::ppoll(&input, 1, &timeout, nullptr), "wait") > 0) {
            checked(::recv(own.socket, &message, sizeof message, 0), "receive");
            round_trips.record(now_ns() - message.due_ns);
            ++heard;
        } else if (!may_send) {
            errno = ETIMEDOUT;
            checked(-1, "hear from the last relay");
        }
    }
}

void measure_chain(const Options& options, fulmar::base::Histogram& round_trips) {
    std::vector<Station> stations(static_cast<std::size_t>(options.hops));
    std::ranges::generate(stations, open_station);
    std::vector<SyncedFile> files;
    files.reserve(static_cast<std::size_t>(options.syncs));
    std::vector<pid_t> relays;
    for (std::size_t i = 1; i < stations.size(); ++i) {
        SyncedFile* file = std::ssize(files) < options.syncs ? &files.emplace_back(options.dir) : nullptr;
        relays.push_back(checked(::fork(), "start a relay"));
        if (relays.back() == 0) {
            (void)::prctl(PR_SET_PDEATHSIG, SIGKILL);
            relay(stations[i], stations[(i + 1) % stations.size()], file);
        }
    }
    send_round(options, stations[0], stations[1], round_trips);
    for (const pid_t pid : relays) {
        (void)::kill(pid, SIGKILL);
        (void)::waitpid(pid, nullptr, 0);
    }
}

void measure_sync(const Options& options, fulmar::base::Histogram& times) {
    SyncedFile file(options.dir);
    for (int i = 0; i < options.count; ++i) {
        const std::int64_t begin_ns = now_ns();
        file.write_and_sync();
        times.record(now_ns() - begin_ns);
    }
}

}  // namespace

int main(int argc, char** argv) {
    Options options;
    bool only_syncs = false;
    fulmar::drivers::Flags command(
        "Measures a ring of processes that block on UDP sockets, and prints JSON.");
    command.add_option("--hops", options.hops, "Processes in the ring")
        ->in_range(2, 64)
        ->capture_default_str();
    command.add_option("--syncs", options.syncs, "Relays that write and sync 4 KiB")
        ->in_range(0, 63)
        ->capture_default_str();
    command.add_option("--rate", options.rate, "Messages a second")
        ->in_range(1, 1'000'000)
        ->capture_default_str();
    command.add_option("--count", options.count, "How many messages")
        ->in_range(1, 100'000'000)
        ->capture_default_str();
    command.add_option("--dir", options.dir, "Where the synced files are")->capture_default_str();
    command.add_flag("--only-sync", only_syncs, "Measure --count writes and syncs, without a ring");
    if (const auto status = command.parse(argc, argv)) {
        return *status;
    }
    if (options.syncs >= options.hops) {
        std::fprintf(stderr, "bare_chain: only relays sync, so --syncs must be less than --hops\n");
        return 2;
    }
    (void)::prctl(PR_SET_TIMERSLACK, 1000);
    fulmar::base::Histogram times;
    (only_syncs ? measure_sync : measure_chain)(options, times);
    const nlohmann::ordered_json result{{"count", times.total()},
        {"rtt_ns", {{"p50", times.value_at_percentile(50)}, {"p90", times.value_at_percentile(90)},
                       {"p99", times.value_at_percentile(99)}, {"p999", times.value_at_percentile(99.9)},
                       {"p9999", times.value_at_percentile(99.99)}, {"max", times.max()}}}};
    std::printf("%s\n", result.dump().c_str());
    return 0;
}
