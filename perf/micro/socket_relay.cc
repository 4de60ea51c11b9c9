// Round trips of one datagram between two spinning processes on kernel sockets, without a protocol. This is
// the floor under a driver's port, and it compares the ways in which such a port could ask the kernel for
// packets.
//   socket_relay recvmmsg|epoll|io_uring|io_uring-deferred SOCKETS SECONDS
// Each process watches SOCKETS sockets, of which one has traffic. The result is one line of JSON, as
// fulmar-perf writes it.
#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <liburing.h>
#include <netinet/in.h>
#include <string_view>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <vector>

#include "base/histogram.h"

namespace fulmar::bench {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kDatagramBytes = 64;  ///< a frame's header and 32 bytes
constexpr unsigned kBuffers = 32;
constexpr std::size_t kReceiveBytes = 2048;
constexpr long kSocketsMax = 256;
constexpr int kWarmUp = 1000;
constexpr int kEmptyTurns = 100'000;

void require(bool holds, const char* what) {
    if (!holds) {
        (void)std::fprintf(stderr, "socket_relay: the kernel refused %s; try another way\n", what);
        std::_Exit(1);
    }
}

/// One process's sockets on loopback. The first has the traffic.
struct End {
    explicit End(long count) {
        for (long i = 0; i < count; ++i) {
            sockaddr_in any{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
            sockets.push_back(::socket(AF_INET, SOCK_DGRAM, 0));
            require(::bind(sockets.back(), reinterpret_cast<sockaddr*>(&any), sizeof any) == 0, "a socket");
        }
        socklen_t length = sizeof address;
        require(::getsockname(sockets.front(), reinterpret_cast<sockaddr*>(&address), &length) == 0,
            "an address");
    }

    void send_to(const End& other) const {
        const std::array<char, kDatagramBytes> datagram{};
        require(::sendto(sockets.front(), datagram.data(), datagram.size(), 0,
                    reinterpret_cast<const sockaddr*>(&other.address), sizeof other.address) > 0,
            "a datagram");
    }

    std::vector<int> sockets;
    sockaddr_in address{};
};

/// Asks each socket in turn, or first asks epoll which ones have a datagram.
class PlainReceiver {
  public:
    PlainReceiver(const End& end, bool uses_epoll) : end_(end), epoll_(uses_epoll ? ::epoll_create1(0) : -1) {
        for (std::size_t i = 0; uses_epoll && i < end.sockets.size(); ++i) {
            epoll_event event{.events = EPOLLIN, .data = {.fd = end.sockets[i]}};
            require(::epoll_ctl(epoll_, EPOLL_CTL_ADD, end.sockets[i], &event) == 0, "epoll");
        }
        for (std::size_t i = 0; i < kBuffers; ++i) {
            vectors_[i] = {&memory_[i * kReceiveBytes], kReceiveBytes};
            headers_[i].msg_hdr = {.msg_name = &sources_[i],
                .msg_namelen = sizeof sources_[i],
                .msg_iov = &vectors_[i],
                .msg_iovlen = 1};
        }
    }

    bool poll() {
        if (epoll_ >= 0) {
            epoll_event event{};
            return ::epoll_wait(epoll_, &event, 1, 0) == 1 && read(event.data.fd);
        }
        turn_ = (turn_ + 1) % end_.sockets.size();
        return read(end_.sockets[turn_]);
    }

  private:
    bool read(int socket) { return ::recvmmsg(socket, headers_.data(), kBuffers, MSG_DONTWAIT, nullptr) > 0; }

    const End& end_;
    int epoll_;
    std::size_t turn_ = 0;
    std::vector<char> memory_ = std::vector<char>(kBuffers * kReceiveBytes);
    std::array<iovec, kBuffers> vectors_{};
    std::array<sockaddr_in, kBuffers> sources_{};
    std::array<mmsghdr, kBuffers> headers_{};
};

/// One multishot receive for each socket, into a ring of buffers. An empty turn makes no system call. The
/// kernel copies in this thread: it interrupts the thread for that, or, if deferred, sets a flag that makes
/// liburing enter the kernel.
class UringReceiver {
  public:
    UringReceiver(const End& end, bool is_deferred) {
        const unsigned deferred = IORING_SETUP_DEFER_TASKRUN | IORING_SETUP_TASKRUN_FLAG;
        require(io_uring_queue_init(
                    2 * kSocketsMax, &ring_, IORING_SETUP_SINGLE_ISSUER | (is_deferred ? deferred : 0)) == 0,
            "io_uring");
        io_uring_buf_reg registration{
            .ring_addr = reinterpret_cast<std::uintptr_t>(buffers()), .ring_entries = kBuffers};
        require(io_uring_register_buf_ring(&ring_, &registration, 0) == 0, "a ring of buffers");
        for (unsigned i = 0; i < kBuffers; ++i) {
            lend(i);
        }
        for (const int socket : end.sockets) {
            arm(socket);
        }
    }

    bool poll() {
        io_uring_cqe* completion = nullptr;
        if (io_uring_peek_cqe(&ring_, &completion) != 0) {
            return false;
        }
        const io_uring_cqe done = *completion;
        io_uring_cqe_seen(&ring_, completion);
        require(done.res > 0, "a multishot receive");
        lend(done.flags >> IORING_CQE_BUFFER_SHIFT);
        if ((done.flags & IORING_CQE_F_MORE) == 0) {
            arm(static_cast<int>(done.user_data));
        }
        return true;
    }

  private:
    io_uring_buf_ring* buffers() { return reinterpret_cast<io_uring_buf_ring*>(entries_.data()); }

    void lend(unsigned buffer) {
        io_uring_buf_ring_add(buffers(), &memory_[buffer * kReceiveBytes], kReceiveBytes,
            static_cast<std::uint16_t>(buffer), io_uring_buf_ring_mask(kBuffers), 0);
        io_uring_buf_ring_advance(buffers(), 1);
    }

    void arm(int socket) {
        io_uring_sqe* request = io_uring_get_sqe(&ring_);
        io_uring_prep_recvmsg_multishot(request, socket, &shape_, 0);
        request->flags |= IOSQE_BUFFER_SELECT;
        request->buf_group = 0;
        request->user_data = static_cast<std::uint64_t>(socket);
        require(io_uring_submit(&ring_) == 1, "a request");
    }

    alignas(4096) std::array<io_uring_buf, kBuffers> entries_{};
    io_uring ring_{};
    msghdr shape_{.msg_namelen = sizeof(sockaddr_in)};
    std::vector<char> memory_ = std::vector<char>(kBuffers * kReceiveBytes);
};

template <typename Receiver>
int measure(bool variant, long sockets, double seconds) {
    const End ping(sockets);
    const End pong(sockets);
    const pid_t relay = ::fork();
    require(relay >= 0, "a process");
    if (relay == 0) {
        (void)::prctl(PR_SET_PDEATHSIG, SIGKILL);
        for (Receiver receiver(pong, variant);;) {
            if (receiver.poll()) {
                pong.send_to(ping);
            }
        }
    }
    Receiver receiver(ping, variant);
    const auto quiet_since = Clock::now();
    for (int i = 0; i < kEmptyTurns; ++i) {
        (void)receiver.poll();
    }
    const auto empty_turn = (Clock::now() - quiet_since) / kEmptyTurns;

    base::Histogram times;
    const auto end = Clock::now() + std::chrono::duration<double>(seconds);
    (void)::alarm(static_cast<unsigned>(seconds) +
                  30);  // Nothing is sent again, so a lost datagram would be awaited for ever.
    for (int round = 0; round <= kWarmUp || Clock::now() < end; ++round) {
        const auto sent = Clock::now();
        ping.send_to(pong);
        while (!receiver.poll()) {
        }
        if (round >= kWarmUp) {
            times.record((Clock::now() - sent).count());
        }
    }
    (void)::kill(relay, SIGKILL);
    (void)::waitpid(relay, nullptr, 0);
    std::printf(R"({"test":"socket_relay","rate_target":"max","rate_msgs_per_s":%.0f,"empty_turn_ns":%ld,)"
                R"("rtt_ns":{"p50":%ld,"p90":%ld,"p99":%ld,"p999":%ld,"p9999":%ld}})"
                "\n",
        1e9 / times.mean(), empty_turn.count(), times.value_at_percentile(50), times.value_at_percentile(90),
        times.value_at_percentile(99), times.value_at_percentile(99.9), times.value_at_percentile(99.99));
    return 0;
}

}  // namespace
}  // namespace fulmar::bench

int main(int argc, char** argv) {
    using namespace fulmar::bench;
    const std::string_view way = argc >= 4 ? argv[1] : "";
    const long sockets = argc >= 4 ? std::strtol(argv[2], nullptr, 10) : 0;
    const double seconds = argc >= 4 ? std::strtod(argv[3], nullptr) : 0;
    if (sockets >= 1 && sockets <= kSocketsMax && seconds > 0 && seconds <= 3600) {
        if (way == "recvmmsg" || way == "epoll") {
            return measure<PlainReceiver>(way == "epoll", sockets, seconds);
        }
        if (way == "io_uring" || way == "io_uring-deferred") {
            return measure<UringReceiver>(way != "io_uring", sockets, seconds);
        }
    }
    (void)std::fputs(
        "usage: socket_relay recvmmsg|epoll|io_uring|io_uring-deferred SOCKETS(1-256) SECONDS\n", stderr);
    return 2;
}
