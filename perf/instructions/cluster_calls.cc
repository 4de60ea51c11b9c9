#include <array>
#include <memory>

#include "cluster_client/connector.h"
#include "fulmar/cluster_client.h"
#include "perf/instructions/calls.h"
#include "perf/instructions/members.h"

namespace fulmar::instructions {
namespace {

constexpr std::size_t kInFlight = 256;
constexpr std::uint64_t kCommands = 10'000;

}  // namespace

[[gnu::noinline]] void measured_client(Machine& machine, ClusterClient& client) {
    machine.driver(kMembers).poll_inline(machine.clock.now());
    client.poll(machine.clock.now());
}
[[gnu::noinline]] bool measured_command(ClusterClient& client, std::span<const std::byte> command) {
    return client.send(command).is_ok();
}

std::int64_t command_cluster() {
    Machine machine(kMembers + 1);
    Members members(machine, false);
    ClientOptions own;
    own.dir = "/driver" + std::to_string(kMembers);
    own.own_thread = false;
    own.on_wait = [&] {
        machine.poll();
        members.poll();
    };
    auto client = value_of(Client::connect(std::move(own), {&machine.memory, &machine.clock}));
    std::uint64_t answered = 0;
    ClusterClientOptions options;
    options.ingress_endpoints = kIngress;
    options.egress_channel = "aeron:udp?endpoint=10.77.0.4:20010";
    options.on_reply = [&answered](const ClusterReply&) { ++answered; };
    auto session = value_of(cluster_client::connect(*client, std::move(options)));
    // The first sync of the disk in memory copies a whole segment, so it has to come before the count.
    for (const Instant end = machine.clock.now() + milliseconds(5); machine.clock.now() < end;) {
        machine.poll();
        members.poll();
    }

    const std::array<std::byte, 32> command{};
    for (std::uint64_t sent = 0; answered < kCommands;) {
        while (sent < kCommands && sent - answered < kInFlight && measured_command(*session, command)) {
            ++sent;
        }
        machine.clock.advance(microseconds(5));
        members.turn();
        measured_client(machine, *session);
    }
    return static_cast<std::int64_t>(answered);
}

}  // namespace fulmar::instructions
