#include "perf/e2e/raw_socket.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <system_error>

#include "base/prng.h"
#include "drivers/files/descriptor.h"
#include "perf/e2e/channels.h"
#include "perf/e2e/figures.h"
#include "perf/e2e/node.h"
#include "perf/e2e/pacing.h"
#include "perf/e2e/peer_timeout.h"
#include "port/endpoint.h"

namespace fulmar::perf {
namespace {

using Bytes = std::span<const std::byte>;

constexpr std::size_t kSocketBurst = 64;
constexpr std::size_t kSocketDatagramMax = 8972;
/// As much as a raw subscription may be behind.
constexpr int kSocketBufferBytes = 4 << 20;

Result<sockaddr_in> address_in(const std::string& channel) {
    const auto endpoint = port::parse_endpoint(endpoint_of(channel));
    if (!endpoint || !endpoint->ip.is_v4() || endpoint->ip.is_multicast()) {
        return fail(ErrorCode::kGeneric,
            "raw over udp needs one host's IPv4 address and a port as the endpoint of " + channel);
    }
    return sockaddr_in{
        .sin_family = AF_INET, .sin_port = htons(endpoint->port), .sin_addr = {htonl(endpoint->ip.to_v4())}};
}

/// One socket receives. The other one sends, and is connected so that the kernel keeps its route.
class SocketPair {
  public:
    Status listen(const std::string& channel) {
        // Only root may exceed net.core.rmem_max.
        for (const int option : {SO_RCVBUF, SO_RCVBUFFORCE}) {
            (void)::setsockopt(in_.get(), SOL_SOCKET, option, &kSocketBufferBytes, sizeof kSocketBufferBytes);
        }
        for (std::size_t i = 0; i < kSocketBurst; ++i) {
            in_vectors_[i] = {&memory_[i * kSocketDatagramMax], kSocketDatagramMax};
            in_headers_[i].msg_hdr = {.msg_name = &senders_[i],
                .msg_namelen = sizeof senders_[i],
                .msg_iov = &in_vectors_[i],
                .msg_iovlen = 1};
            out_headers_[i].msg_hdr = {.msg_iov = &out_vectors_[i], .msg_iovlen = 1};
        }
        return apply(::bind, in_, channel, "receive at");
    }
    Status connect(const std::string& channel) { return apply(::connect, out_, channel, "send to"); }

    /// Returns the datagrams that wait. They are valid until the next call.
    std::span<const Bytes> receive() {
        const auto count = static_cast<std::size_t>(
            std::max(0, ::recvmmsg(in_.get(), in_headers_.data(), kSocketBurst, MSG_DONTWAIT, nullptr)));
        for (std::size_t i = 0; i < count; ++i) {
            received_[i] = {&memory_[i * kSocketDatagramMax], in_headers_[i].msg_len};
        }
        return std::span(received_).first(count);
    }
    /// Returns the source address of the first datagram in the latest batch.
    [[nodiscard]] std::uint32_t sender() const { return ntohl(senders_[0].sin_addr.s_addr); }

    /// A datagram that the kernel refuses is lost, and the other end counts it.
    void send(std::span<const Bytes> datagrams) {
        for (std::size_t i = 0; i < datagrams.size(); ++i) {
            out_vectors_[i] = {const_cast<std::byte*>(datagrams[i].data()), datagrams[i].size()};
        }
        for (std::size_t done = 0; done < datagrams.size();) {
            const auto rest = static_cast<unsigned>(datagrams.size() - done);
            done +=
                static_cast<std::size_t>(std::max(1, ::sendmmsg(out_.get(), &out_headers_[done], rest, 0)));
        }
    }
    void send_one(Bytes datagram) { send({&datagram, 1}); }

  private:
    template <class Call>
    static Status apply(
        Call call, const drivers::Descriptor& socket, const std::string& channel, std::string_view what) {
        FULMAR_TRY(address, address_in(channel));
        if (call(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
            const std::string why = std::generic_category().message(errno);
            return fail(
                ErrorCode::kGeneric, fmt::format("cannot {} {}: {}", what, endpoint_of(channel), why));
        }
        return Done{};
    }

    drivers::Descriptor in_{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
    drivers::Descriptor out_{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
    std::vector<std::byte> memory_ = std::vector<std::byte>(kSocketBurst * kSocketDatagramMax);
    std::array<sockaddr_in, kSocketBurst> senders_{};
    std::array<iovec, kSocketBurst> in_vectors_{};
    std::array<iovec, kSocketBurst> out_vectors_{};
    std::array<mmsghdr, kSocketBurst> in_headers_{};
    std::array<mmsghdr, kSocketBurst> out_headers_{};
    std::array<Bytes, kSocketBurst> received_;
};

class SocketRun {
  public:
    explicit SocketRun(const Options& options)
        : options_(options),
          reader_(options.check),
          writers_(std::clamp<std::size_t>(options.burst, 1, kSocketBurst),
              BodyWriter(options.size_max, options.check)) {}

    Result<Figures> run() {
        if (options_.size_max > kSocketDatagramMax) {
            return fail(ErrorCode::kGeneric,
                fmt::format("raw over udp sends datagrams of at most {} bytes", kSocketDatagramMax));
        }
        figures_ = {.test = "raw", .device = "udp", .start_epoch_s = Node::epoch_s()};
        if (options_.role == Role::kPong || options_.role == Role::kSub) {
            FULMAR_TRY_VOID(sockets_.listen(options_.channel));
            FULMAR_TRY_VOID(serve());
        } else {
            FULMAR_TRY_VOID(sockets_.listen(options_.reply_channel));
            FULMAR_TRY_VOID(sockets_.connect(options_.channel));
            FULMAR_TRY_VOID(exchange({Mark::kStart}));
            FULMAR_TRY_VOID(options_.role == Role::kPing ? ping() : publish());
        }
        figures_.elapsed_s = static_cast<double>((last_ - first_).ns) / 1e9;
        figures_.pass = figures_.counts.intact() && figures_.counts.messages > 0;
        return figures_;
    }

  private:
    Unexpected<Error> silence() const {
        return fail(
            ErrorCode::kGeneric, fmt::format("no answer from {} has reached {}; is the other end running?",
                                     options_.channel, options_.reply_channel));
    }

    Status exchange(Mark mark) {
        const BodyHeader body = body_of(mark);
        const Instant give_up = Node::clock_now() + kConnectTimeout;
        Instant due;
        for (Instant now = Node::clock_now(); now < give_up; now = Node::clock_now()) {
            if (now >= due) {
                sockets_.send_one(std::as_bytes(std::span(&body, 1)));
                due = now + kMarkInterval;
            }
            if (std::ranges::any_of(
                    sockets_.receive(), [&](Bytes reply) { return mark_in(reply) == mark; })) {
                return Done{};
            }
            if (mark.kind == Mark::kStart && stop_requested()) {
                break;
            }
        }
        return silence();
    }

    [[nodiscard]] bool goes_on() const {
        return !stop_requested() &&
               (options_.messages == 0 || figures_.counts.messages < options_.messages) &&
               (options_.duration_s == 0 ||
                   static_cast<double>((last_ - first_).ns) < options_.duration_s * 1e9);
    }

    Bytes next_body(BodyWriter& writer, Instant intended) {
        const std::size_t spread = options_.size_max - options_.size_min;
        return writer.write(
            sent_++, intended.ns, options_.size_min + (spread == 0 ? 0 : sizes_.below(spread + 1)));
    }

    Status round_trip(Instant intended) {
        sockets_.send_one(next_body(writers_.front(), intended));
        PeerTimeout peer_timeout(options_.timeout_s);
        peer_timeout.renew(Node::clock_now());
        while (reader_.next_sequence() < sent_) {
            const auto replies = sockets_.receive();
            for (const Bytes reply : replies) {
                if (BodyHeader header; !mark_in(reply)) {
                    (void)reader_.read(reply, header);
                }
            }
            last_ = Node::clock_now();
            if (replies.empty() && peer_timeout.has_run_out(last_)) {
                return silence();
            }
        }
        return Done{};
    }

    Status ping() {
        for (std::int64_t i = 0; i < options_.warmup && !stop_requested(); ++i) {
            FULMAR_TRY_VOID(round_trip(Node::clock_now()));
        }
        const BodyCounts before = reader_.counts();
        first_ = last_ = Node::clock_now();
        for (Pacing pacing(options_.rate, first_); goes_on();) {
            if (const Instant now = Node::clock_now(); pacing.due(now)) {
                FULMAR_TRY_VOID(round_trip(pacing.intended(now)));
                rtt_.record((last_ - pacing.intended(now)).ns);
                pacing.sent();
                figures_.counts = reader_.counts();
                figures_.counts.messages -= before.messages;
                figures_.counts.bytes -= before.bytes;
            }
        }
        figures_.rtt = &rtt_;
        return Done{};
    }

    Status publish() {
        std::array<Bytes, kSocketBurst> burst;
        first_ = last_ = Node::clock_now();
        for (Pacing pacing(options_.rate, first_); goes_on(); last_ = Node::clock_now()) {
            std::size_t count = 0;
            for (; count < writers_.size() && pacing.due(last_) && goes_on(); ++count, pacing.sent()) {
                burst[count] = next_body(writers_[count], pacing.intended(last_));
                ++figures_.counts.messages;
                figures_.counts.bytes += std::ssize(burst[count]);
            }
            sockets_.send(std::span(burst).first(count));
        }
        return exchange({Mark::kEnd, sent_});
    }

    /// Pong answers all datagrams. Sub answers only marks, and stays a moment for a repeated end.
    Status serve() {
        const bool is_pong = options_.role == Role::kPong;
        const std::int64_t wanted = options_.messages + (is_pong ? options_.warmup : 0);
        PeerTimeout peer_timeout(options_.timeout_s);
        std::uint32_t served = 0;
        for (Instant until = Instant::never(), now; now < until && !stop_requested();) {
            const auto datagrams = sockets_.receive();
            if (!datagrams.empty() && sockets_.sender() != served) {
                served = sockets_.sender();
                FULMAR_TRY_VOID(sockets_.connect(
                    reply_channel_for(options_, port::to_string(port::IpAddress::from_v4(served)))));
            }
            if (is_pong) {
                sockets_.send(datagrams);
            }
            now = Node::clock_now();
            bool has_ended = false;
            for (const Bytes datagram : datagrams) {
                if (!is_pong) {
                    has_ended = take(datagram, now) || has_ended;
                } else if (!mark_in(datagram)) {
                    note_body(now);
                    ++figures_.counts.messages;
                }
                peer_timeout.renew(now);
            }
            if (has_ended || (options_.messages > 0 && figures_.counts.messages >= wanted)) {
                until = earlier(until, now + kReaderFarewell);
            } else if (!is_pong && first_ != Instant{} && peer_timeout.has_run_out(now)) {
                break;
            }
        }
        return Done{};
    }

    void note_body(Instant now) {
        first_ = first_ == Instant{} ? now : first_;
        last_ = now;
    }

    /// Returns true at the end of the stream.
    bool take(Bytes datagram, Instant now) {
        const auto mark = mark_in(datagram);
        if (BodyHeader header; mark) {
            sockets_.send_one(datagram);
            reader_.finish(mark->sent);
        } else {
            note_body(now);
            (void)reader_.read(datagram, header);
        }
        figures_.counts = reader_.counts();
        return mark && mark->kind == Mark::kEnd;
    }

    const Options& options_;
    SocketPair sockets_;
    BodyReader reader_;
    std::vector<BodyWriter> writers_;  ///< one for each place in a burst
    base::Prng sizes_{2};
    base::Histogram rtt_;
    Figures figures_;
    std::uint64_t sent_ = 0;
    Instant first_;
    Instant last_;
};

}  // namespace

int run_raw_socket(const Options& options) {
    const auto run = std::make_unique<SocketRun>(options);
    const auto figures = run->run();
    return figures ? report_link(*figures, options, {{"burst", std::int64_t{options.burst}}})
                   : cannot_run(figures.error());
}

}  // namespace fulmar::perf
