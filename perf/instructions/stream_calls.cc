#include "perf/instructions/calls.h"
#include "perf/instructions/machine.h"

namespace fulmar::instructions {
namespace {

constexpr std::size_t kMessageLength = 32;
constexpr std::int64_t kMessages = 20'000;
/// Between two turns of the others; they fit into every window.
constexpr int kBatch = 200;

}  // namespace

// What callgrind looks at. Not inlined, so that each has a name there.

template <class Sender>
[[gnu::always_inline]] inline int offer_batch(Sender& publication, std::span<const std::byte> message) {
    int taken = 0;
    for (int i = 0; i < kBatch; ++i) {
        // At a term's end the first try is an admin action.
        taken += publication.offer(message).is_ok() || publication.offer(message).is_ok() ? 1 : 0;
    }
    return taken;
}
[[gnu::noinline]] int measured_offer(Publication& publication, std::span<const std::byte> message) {
    return offer_batch(publication, message);
}
/// A small program has all of this offer inline. This program is so large that it has to ask for that.
[[gnu::noinline, gnu::flatten]] int measured_offer(
    ExclusivePublication& publication, std::span<const std::byte> message) {
    return offer_batch(publication, message);
}
[[gnu::noinline]] int measured_poll(Subscription& subscription, std::int64_t& bytes) {
    return subscription.poll(
        [&bytes](std::span<const std::byte> message, const Header&) { bytes += std::ssize(message); },
        kBatch);
}
[[gnu::noinline]] int measured_send(agent::DriverCore& driver, Instant now) {
    return driver.poll_sender(now);
}
[[gnu::noinline]] int measured_insert(agent::DriverCore& driver, Instant now) {
    return driver.poll_receiver(now);
}

namespace {

/// From one driver to another, batch by batch; each agent is called until it has nothing more to do.
template <class Sender>
std::int64_t transfer(Machine& machine, Sender& publication, Subscription& subscription) {
    const std::vector<std::byte> message(kMessageLength, std::byte{7});
    std::int64_t sent = 0;
    std::int64_t bytes = 0;
    while (sent < kMessages) {
        sent += measured_offer(publication, message);
        while (measured_send(machine.driver(0), machine.clock.now()) > 0) {
            measured_insert(machine.driver(1), machine.clock.now());
        }
        while (measured_poll(subscription, bytes) > 0) {
            // a poll ends with its term
        }
        if (sent % kBatch != 0 || bytes != sent * std::ssize(message)) {
            throw std::runtime_error(std::to_string(sent) + " messages were sent, and " +
                                     std::to_string(bytes) + " bytes of them arrived");
        }
        machine.settle();
    }
    return sent;
}

}  // namespace

std::int64_t send_stream(bool is_exclusive) {
    Machine machine(2);
    Client& sender = machine.connect(0);
    Client& receiver = machine.connect(1);
    const std::string channel = "aeron:udp?endpoint=10.77.0.2:40123";
    auto subscription = value_of(receiver.add_subscription(channel, 1001));
    if (is_exclusive) {
        auto publication = value_of(sender.add_exclusive_publication(channel, 1001));
        machine.until(
            "a connection", [&] { return publication->is_connected() && subscription->is_connected(); });
        return transfer(machine, *publication, *subscription);
    }
    auto publication = value_of(sender.add_publication(channel, 1001));
    machine.until(
        "a connection", [&] { return publication->is_connected() && subscription->is_connected(); });
    return transfer(machine, *publication, *subscription);
}

}  // namespace fulmar::instructions
