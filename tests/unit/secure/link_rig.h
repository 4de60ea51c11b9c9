/// Hosts with sealed loop ports and no drivers, polled by hand. A tap below each seal records datagrams, and
/// lets a test lose, readdress and add them.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "drivers/packet_loop/loop_network.h"
#include "tests/stand_in/crypto.h"

namespace fulmar::secure::rig {

inline port::Endpoint address(int host, std::uint16_t port) {
    return {port::IpAddress::v4(10, 77, 0, static_cast<std::uint8_t>(host + 1)), port};
}

inline Bytes bytes_of(std::string_view text) {
    return std::as_bytes(std::span(text));
}

inline std::vector<std::byte> written(const LinkPacket& packet) {
    LinkPacket::Buffer buffer;
    const Bytes bytes = packet.write(buffer);
    return {bytes.begin(), bytes.end()};
}

struct Datagram {
    port::Endpoint source;
    port::Endpoint to;
    std::vector<std::byte> bytes;

    [[nodiscard]] bool is_sealed() const { return kind_of(bytes) == DatagramKind::kSealed; }
    [[nodiscard]] bool is(LinkPacket::Type type) const {
        const auto packet = LinkPacket::read(bytes);
        return packet && packet->type == type;
    }
    [[nodiscard]] std::uint32_t word(std::size_t index) const {
        return base::load_le<std::uint32_t>(bytes.data(), index * sizeof(std::uint32_t));
    }
};

/// It may change the addresses and the bytes. The datagram is lost if it returns false.
using Filter = std::function<bool(Datagram&)>;

class Tap final : public port::PacketPort, public port::PacketQueue {
  public:
    explicit Tap(port::PacketPort& loop) : loop_(loop), queue_(loop.queue(Role::kSender)) {}

    /// The next receive() begins with it.
    void inject(Datagram datagram) { waiting_.push_back(std::move(datagram)); }

    Filter on_send = [](Datagram&) { return true; };
    Filter on_receive = [](Datagram&) { return true; };
    std::size_t room = SIZE_MAX;   ///< so many more packets are taken
    std::vector<Datagram> sent;    ///< before on_send
    std::vector<Datagram> unsent;  ///< for lack of room

    [[nodiscard]] std::string_view name() const override { return loop_.name(); }
    [[nodiscard]] std::int32_t payload_max() const override { return loop_.payload_max(); }
    [[nodiscard]] port::Endpoint address() const override { return loop_.address(); }
    [[nodiscard]] int prefix_length() const override { return loop_.prefix_length(); }
    [[nodiscard]] bool has_separate_queues() const override { return false; }
    [[nodiscard]] port::PacketQueue& queue(Role /*role*/) override { return *this; }
    [[nodiscard]] Result<std::unique_ptr<port::Binding>> open(const port::BindRequest& request) override {
        return loop_.open(request);
    }

    void add(port::Binding& binding) override {
        bindings_[binding.local().port] = &binding;
        queue_.add(binding);
    }
    void remove(port::Binding& binding) override {
        bindings_.erase(binding.local().port);
        queue_.remove(binding);
    }
    [[nodiscard]] std::size_t receive(Instant now, std::span<port::RxPacket> out) override {
        const auto arrived = out.first(queue_.receive(now, out));
        for (const port::RxPacket& packet : arrived) {
            Datagram datagram{
                packet.source, packet.binding->local(), {packet.bytes, packet.bytes + packet.length}};
            if (on_receive(datagram)) {
                inject(std::move(datagram));
            }
        }
        queue_.release(arrived);
        for (lent_.clear(); !waiting_.empty() && lent_.size() < out.size(); waiting_.pop_front()) {
            Datagram& next = lent_.emplace_back(std::move(waiting_.front()));
            out[lent_.size() - 1] = {next.bytes.data(), static_cast<std::uint32_t>(next.bytes.size()),
                next.source, bindings_.at(next.to.port)};
        }
        return lent_.size();
    }
    void release(std::span<const port::RxPacket> /*packets*/) override {}
    std::size_t send(Instant now, std::span<const port::TxPacket> packets) override {
        const std::size_t taken = std::min(room, packets.size());
        room -= taken;
        for (std::size_t i = 0; i < packets.size(); ++i) {
            const port::TxPacket& packet = packets[i];
            Datagram datagram{
                packet.binding->local(), packet.destination, {packet.bytes, packet.bytes + packet.length}};
            (i < taken ? sent : unsent).push_back(datagram);
            if (i < taken && on_send(datagram)) {
                const port::TxPacket passed{datagram.bytes.data(),
                    static_cast<std::uint32_t>(datagram.bytes.size()), packet.binding, datagram.to};
                (void)queue_.send(now, {&passed, 1});
            }
        }
        return taken;
    }
    [[nodiscard]] const port::QueueStats& stats() const override { return queue_.stats(); }

  private:
    port::PacketPort& loop_;
    port::PacketQueue& queue_;
    std::map<std::uint16_t, port::Binding*> bindings_;
    std::deque<Datagram> waiting_;
    std::deque<Datagram> lent_;
};

inline constexpr std::uint16_t kAnswering = 4000;
inline constexpr std::uint16_t kDialling = 5000;

/// One run of a host. A receiver's binding answers at kAnswering, and a sender's dials from kDialling.
struct Host {
    struct Options {
        stand_in::Identity identity;
        LinkOptions links{};
        std::string peer = "reader";  ///< of both bindings
        std::string roles{stand_in::kRoles};
    };
    struct Opened {
        std::string text;
        std::string peer;
        port::Endpoint source;

        bool operator==(const Opened&) const = default;
    };

    Host(const Instant& clock, port::PacketPort& loop, stand_in::Crypto& crypto, const Options& options)
        : now(clock),
          tap(loop),
          links(crypto.links(options.identity, options.links, options.roles)),
          port(links->seal(tap)),
          queue(port->queue(Side::kSender)),
          answering(open(kAnswering, options.peer)),
          dialling(open(kDialling, options.peer)) {}
    ~Host() {
        queue.remove(*answering);
        queue.remove(*dialling);
    }

    [[nodiscard]] std::unique_ptr<port::Binding> open(std::uint16_t number, const std::string& peer) {
        port::BindRequest request;
        request.local = {tap.address().ip, number};
        request.is_for_sender = number != kAnswering;
        request.link = {{peer}, request.is_for_sender};
        auto binding = port->open(request).value();
        queue.add(*binding);
        return binding;
    }
    [[nodiscard]] static port::TxPacket packet(
        port::Binding& from, const port::Endpoint& to, std::string_view text) {
        return {bytes_of(text).data(), static_cast<std::uint32_t>(text.size()), &from, to};
    }
    void send(int host, std::string_view text) {
        (void)queue.send(now, std::array{packet(*dialling, rig::address(host, kAnswering), text)});
    }
    void answer(const port::Endpoint& to, std::string_view text) {
        (void)queue.send(now, std::array{packet(*answering, to, text)});
    }

    void poll() {
        std::array<port::RxPacket, port::kBurstMax> room;
        const auto packets = std::span(room).first(queue.receive(now, room));
        for (const port::RxPacket& packet : packets) {
            opened.push_back({{reinterpret_cast<const char*>(packet.bytes), packet.length},
                packet.peer != nullptr ? packet.peer->name : "", packet.source});
        }
        queue.release(packets);
        (void)links->keeper().poll(now);
        if (auto news = links->journal().take_report()) {
            last_refusal = news->last_refusal.empty() ? last_refusal : news->last_refusal;
            report = *std::move(news);
        }
    }

    /// Returns the texts that were opened since the last call, each followed by a blank.
    [[nodiscard]] std::string take() {
        std::string all;
        for (const Opened& each : std::exchange(opened, {})) {
            all += each.text + " ";
        }
        return all;
    }
    [[nodiscard]] std::uint64_t refused(LinkRefusal reason) const {
        return links->journal().refusals(reason);
    }

    const Instant& now;
    Tap tap;
    std::unique_ptr<Links> links;
    std::unique_ptr<port::PacketPort> port;
    port::PacketQueue& queue;
    std::unique_ptr<port::Binding> answering;
    std::unique_ptr<port::Binding> dialling;
    std::vector<Opened> opened;
    LinkReport report;
    std::string last_refusal;
};

/// Host 0 is a gateway, and host 1 a member, unless a test starts them anew.
struct Rig {
    static constexpr int kHosts = 3;

    explicit Rig(const LinkOptions& options = {}) {
        start(0, {{"a.gateway.test"}, options});
        start(1, {{"b.member.test"}, options});
    }

    Host& start(int index, const Host::Options& options) {
        auto& host = hosts[static_cast<std::size_t>(index)];
        host.reset();
        host = std::make_unique<Host>(now, network.port(index), crypto, options);
        return *host;
    }
    Host& operator[](int index) { return *hosts[static_cast<std::size_t>(index)]; }

    void run(Duration duration = milliseconds(15), Duration step = milliseconds(1)) {
        for (const Instant end = now + duration; now < end;) {
            now = now + step;
            for (const auto& host : hosts) {
                if (host != nullptr) {
                    host->poll();
                }
            }
        }
    }
    /// Repeats a packet as a stream does its setup. Returns whether it has arrived in time.
    [[nodiscard]] bool reaches(int from, int to, Duration timeout = milliseconds(100)) {
        constexpr std::string_view kKnock = "a packet that is long enough for a challenge";
        for (const Instant end = now + timeout; now < end;) {
            (*this)[from].send(to, kKnock);
            run(milliseconds(50), milliseconds(5));
            if ((*this)[to].take().find(kKnock) != std::string::npos) {
                return true;
            }
        }
        return false;
    }
    /// Returns the sealed packet in place of sending it.
    [[nodiscard]] Datagram intercept(int from, int to, std::string_view text) {
        Tap& tap = (*this)[from].tap;
        Filter before = std::exchange(tap.on_send, [](Datagram& each) { return !each.is_sealed(); });
        (*this)[from].send(to, text);
        tap.on_send = std::move(before);
        return tap.sent.back();
    }

    Instant now{seconds(1).ns};
    stand_in::Crypto crypto;
    drivers::LoopNetwork network{{.port_count = kHosts, .queue_capacity = 256, .drop_when_full = true}};
    std::array<std::unique_ptr<Host>, kHosts> hosts;
};

}  // namespace fulmar::secure::rig
