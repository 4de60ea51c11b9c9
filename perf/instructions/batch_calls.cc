#include <algorithm>
#include <array>

#include "perf/instructions/gates.h"
#include "perf/instructions/machine.h"

namespace fulmar::instructions {

[[gnu::noinline]] OfferManyResult measured_offer_many(
    ExclusivePublication& publication, term::Buffers batch) {
    return publication.offer_many(batch);
}

std::int64_t offer_batches() {
    constexpr std::size_t kBatchLength = 32;
    /// They cross the ends of two terms.
    constexpr int kBatches = 1200;
    Machine machine(1);
    Client& client = machine.connect(0);
    auto subscription = value_of(client.add_subscription("aeron:ipc", 1001));
    auto publication = value_of(client.add_exclusive_publication("aeron:ipc", 1001));
    machine.until(
        "a connection", [&] { return publication->is_connected() && subscription->is_connected(); });

    std::array<std::array<std::byte, 32>, kBatchLength> bodies{};
    std::array<std::span<const std::byte>, kBatchLength> batch;
    for (std::size_t i = 0; i < kBatchLength; ++i) {
        bodies[i].fill(static_cast<std::byte>(i));
        batch[i] = bodies[i];
    }
    std::size_t received = 0;
    const auto check = [&](std::span<const std::byte> message, const Header&) {
        if (!std::ranges::equal(message, batch[received++ % kBatchLength])) {
            throw std::runtime_error("message " + std::to_string(received) + " is not the one that was sent");
        }
    };
    for (std::size_t sent = kBatchLength; sent <= kBatches * kBatchLength; sent += kBatchLength) {
        machine.until("room", [&] { return publication->available_window() > 4096; });
        if (!measured_offer_many(*publication, batch)) {
            throw std::runtime_error("a batch was refused");
        }
        machine.until(
            "a batch", [&] { return subscription->poll(check, kBatchLength) == 0 && received == sent; });
    }
    return static_cast<std::int64_t>(received);
}

}  // namespace fulmar::instructions
