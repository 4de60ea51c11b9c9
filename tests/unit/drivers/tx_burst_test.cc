#include "drivers/packet_udp/tx_burst.h"

#include <algorithm>
#include <memory>
#include <poll.h>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "drivers/packet_udp/udp_port.h"

using namespace fulmar::port;
using fulmar::drivers::TxBurst;
using fulmar::drivers::UdpBinding;
using fulmar::drivers::UdpPort;

namespace {

/// A sender, and receivers that are read as any program reads a socket.
class Sockets {
  public:
    explicit Sockets(std::size_t receivers) {
        for (std::size_t i = 0; i <= receivers; ++i) {
            auto opened = port_.open({.local = {IpAddress::v4(127, 0, 0, 1), 0}});
            REQUIRE(opened.has_value());
            bindings_.push_back(std::move(*opened));
        }
    }
    [[nodiscard]] UdpBinding& sender() { return static_cast<UdpBinding&>(*bindings_[0]); }

    void add(const std::string& text, std::size_t receiver, std::uint16_t zeros = 0) {
        texts_.push_back(std::make_unique<std::string>(text));
        packets_.push_back({reinterpret_cast<const std::byte*>(texts_.back()->data()),
            static_cast<std::uint32_t>(text.size()), bindings_[0].get(), bindings_[1 + receiver]->local(),
            zeros});
    }
    [[nodiscard]] TxBurst::Sent send() { return burst_.send({}, packets_); }
    /// So many datagrams that came, as they came.
    std::vector<std::string> read(std::size_t receiver, std::size_t count) {
        std::vector<std::string> read;
        pollfd waits{static_cast<UdpBinding&>(*bindings_[1 + receiver]).fd(), POLLIN, 0};
        std::string buffer(UdpPort::kPayloadMax, 0);
        while (read.size() < count && ::poll(&waits, 1, 5'000) == 1) {
            const auto length = ::recv(waits.fd, buffer.data(), buffer.size(), 0);
            REQUIRE(length >= 0);
            read.push_back(buffer.substr(0, static_cast<std::size_t>(length)));
        }
        return read;
    }

  private:
    UdpPort port_;
    TxBurst burst_;
    std::vector<std::unique_ptr<Binding>> bindings_;
    std::vector<std::unique_ptr<std::string>> texts_;
    std::vector<TxPacket> packets_;
};

std::string text(char letter, std::size_t length) {
    return std::string(length, letter);  // NOLINT(modernize-return-braced-init-list): would be two letters
}

}  // namespace

TEST_CASE("tx burst: every packet arrives as a datagram of its own, in order") {
    Sockets sockets(1);
    std::vector<std::string> sent;
    for (const std::size_t length : {100U, 100U, 100U, 40U, 100U, 200U, 200U, 0U, 0U, 7U, 7U, 7U, 8U}) {
        sent.push_back(text(static_cast<char>('a' + sent.size()), length));
        sockets.add(sent.back(), 0);
    }
    const TxBurst::Sent result = sockets.send();
    CHECK(result.taken == sent.size());
    CHECK(result.packets == sent.size());
    CHECK(result.errors == 0);
    CHECK(sockets.read(0, sent.size()) == sent);
}

TEST_CASE("tx burst: a packet gets its zeros only if another one follows it") {
    Sockets sockets(2);
    sockets.add(text('b', 60), 1, 40);
    sockets.add(text('a', 60), 0, 40);
    sockets.add(text('c', 100), 0);
    sockets.add(text('d', 70), 0, 30);
    CHECK(sockets.send().bytes == 330);
    CHECK(sockets.read(0, 3) == std::vector{text('a', 60) + text(0, 40), text('c', 100), text('d', 70)});
    CHECK(sockets.read(1, 1) == std::vector{text('b', 60)});
}

TEST_CASE("tx burst: destinations that take turns get all of theirs in order") {
    constexpr std::size_t kReceivers = 3;
    Sockets sockets(kReceivers);
    std::vector<std::vector<std::string>> sent(kReceivers);
    for (std::size_t i = 0; i < 60; ++i) {
        sent[i % kReceivers].push_back(text(static_cast<char>('0' + i), 1000 + i / 30));
        sockets.add(sent[i % kReceivers].back(), i % kReceivers);
    }
    CHECK(sockets.send().taken == 60);
    for (std::size_t i = 0; i < kReceivers; ++i) {
        CHECK(sockets.read(i, sent[i].size()) == sent[i]);
    }
}

TEST_CASE("tx burst: long packets fill no more than a datagram together") {
    Sockets sockets(1);
    std::vector<std::string> sent;
    for (char letter = 'a'; letter < 'f'; ++letter) {
        sent.push_back(text(letter, 30'000));
        sockets.add(sent.back(), 0);
    }
    CHECK(sockets.send().packets == sent.size());
    CHECK(sockets.read(0, sent.size()) == sent);
}

TEST_CASE("tx burst: what the kernel does not cut goes one by one") {
    Sockets sockets(1);
    // It takes no message to be cut from a socket that sends without checksums.
    const int on = 1;
    REQUIRE(::setsockopt(sockets.sender().fd(), SOL_SOCKET, SO_NO_CHECK, &on, sizeof on) == 0);
    std::vector<std::string> sent;
    for (char letter = 'a'; letter < 'f'; ++letter) {
        sent.push_back(text(letter, letter == 'b' ? 400 : 500));
        sockets.add(sent.back(), 0, letter == 'b' ? 100 : 0);
    }
    const TxPacket there{.destination = {IpAddress::v4(127, 0, 0, 1), 1}};
    CHECK(sockets.sender().cuts({}, there, 500));
    const TxBurst::Sent result = sockets.send();
    CHECK(result.taken == sent.size());
    CHECK(result.packets == sent.size());
    CHECK(result.errors == 0);
    CHECK(sockets.read(0, sent.size()) == sent);
    CHECK(!sockets.sender().cuts({}, there, 500));
    CHECK(sockets.sender().cuts({}, there, 499));
}

TEST_CASE("socket peers: sources that were never sent to make room for real peers") {
    using fulmar::drivers::SocketPeers;
    SocketPeers peers;
    const fulmar::Instant now{};
    const Endpoint early{IpAddress::v4(127, 0, 0, 1), 1};
    const Endpoint late{IpAddress::v4(127, 0, 0, 1), 2};
    for (const Endpoint& real : {early, late}) {
        REQUIRE(peers.at(now, real).admit(1));
        for (std::size_t i = 0; i < 2 * SocketPeers::kPeersMax; ++i) {
            (void)peers.at(now, {IpAddress::v4(127, 0, 0, 2), static_cast<std::uint16_t>(i)});
        }
    }
    CHECK(peers.at(now, early).charged > 0);
    CHECK(peers.at(now, late).charged > 0);
}
