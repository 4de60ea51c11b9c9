// Packets between the two queues of a port, on one thread and on two. Also run under ThreadSanitizer.
#include "drivers/packet_dpdk/packet_relay.h"

#include <array>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

/// A buffer, whose content whoever holds it may write.
struct rte_mbuf {
    std::uint64_t number = 0;
};

using fulmar::drivers::HandedPacket;
using fulmar::drivers::PacketRelay;

TEST_CASE("hand_over: packets arrive in order with what is said of them") {
    PacketRelay hand_over;
    std::array<rte_mbuf, 3> buffers;
    hand_over.add({&buffers[0], HandedPacket::Kind::kFrame});
    hand_over.add({&buffers[1], HandedPacket::Kind::kLocal, 7, 9});
    std::array<HandedPacket, 8> taken;
    CHECK(hand_over.take(taken) == 0);
    CHECK(hand_over.give().empty());
    hand_over.add({&buffers[2], HandedPacket::Kind::kNeighbour});
    CHECK(hand_over.give().empty());
    REQUIRE(hand_over.take(taken) == 3);
    CHECK(taken[0].buffer == &buffers[0]);
    CHECK(taken[1].kind == HandedPacket::Kind::kLocal);
    CHECK(taken[1].source_port == 7);
    CHECK(taken[1].destination_port == 9);
    CHECK(taken[2].buffer == &buffers[2]);
    CHECK(hand_over.handed() == 3);
    CHECK(hand_over.dropped() == 0);
}

TEST_CASE("hand_over: what finds no room comes back to the giver and is counted") {
    PacketRelay hand_over;
    std::vector<rte_mbuf> buffers(PacketRelay::kCapacity + 10);
    std::vector<rte_mbuf*> refused;
    for (rte_mbuf& buffer : buffers) {
        hand_over.add({&buffer});
        for (const HandedPacket& packet : hand_over.give()) {
            refused.push_back(packet.buffer);
        }
    }
    REQUIRE(refused.size() == 10);
    CHECK(refused.front() == &buffers[PacketRelay::kCapacity]);
    CHECK(hand_over.dropped() == 10);
    CHECK(hand_over.handed() == PacketRelay::kCapacity);

    std::vector<rte_mbuf*> frames;
    frames.reserve(buffers.size());
    for (rte_mbuf& buffer : buffers) {
        frames.push_back(&buffer);
    }
    CHECK(hand_over.give_to_send(frames) == PacketRelay::kCapacity);
    CHECK(hand_over.give_to_send(frames) == 0);
    CHECK(hand_over.dropped() == 10);
}

TEST_CASE("hand_over: between two threads each buffer has one owner, and none is lost") {
    constexpr std::uint64_t kPackets = 50'000;
    PacketRelay there;
    PacketRelay back;
    std::vector<rte_mbuf> buffers(3 * PacketRelay::kCapacity);
    std::uint64_t out_of_order = 0;
    std::thread taker([&] {
        std::array<HandedPacket, PacketRelay::kBurst> taken;
        std::array<rte_mbuf*, PacketRelay::kBurst> returned;
        for (std::uint64_t expected = 0; expected < kPackets;) {
            const std::size_t count = there.take(taken);
            for (std::size_t i = 0; i < count; ++i) {
                out_of_order += taken[i].buffer->number == expected++ ? 0 : 1;
                taken[i].buffer->number = 0;
                returned[i] = taken[i].buffer;
            }
            for (std::size_t done = 0; done < count;) {
                done += back.give_to_send(std::span(returned).subspan(done, count - done));
            }
            if (count == 0) {
                std::this_thread::yield();
            }
        }
    });
    std::vector<rte_mbuf*> free;
    free.reserve(buffers.size());
    for (rte_mbuf& buffer : buffers) {
        free.push_back(&buffer);
    }
    std::array<rte_mbuf*, PacketRelay::kBurst> returned;
    const auto take_back = [&] {
        const std::size_t count = back.take_to_send(returned);
        free.insert(free.end(), returned.begin(), returned.begin() + static_cast<std::ptrdiff_t>(count));
    };
    for (std::uint64_t next = 0; next < kPackets;) {
        std::size_t added = 0;
        for (; added < PacketRelay::kBurst && !free.empty() && next < kPackets; ++added) {
            free.back()->number = next++;
            there.add({free.back()});
            free.pop_back();
        }
        // Unlike a port, which drops them: what was refused is numbered again.
        const auto refused = there.give();
        next -= refused.size();
        for (const HandedPacket& packet : refused) {
            free.push_back(packet.buffer);
        }
        take_back();
        if (added == 0 || !refused.empty()) {
            std::this_thread::yield();
        }
    }
    while (free.size() < buffers.size()) {
        take_back();
        std::this_thread::yield();
    }
    taker.join();
    CHECK(out_of_order == 0);
    CHECK(back.handed() == kPackets);
    CHECK(there.handed() == kPackets);
}
