// The suite over poll-mode ports, without hardware: the two ends of a link in one process, where each
// datagram is a frame that a driver moved; or a ring device whose bindings reach each other.
// FULMAR_TEST_LINK names the device. FULMAR_TEST_QUEUES is "one pair", "two pairs" or "two threads".
#include <algorithm>
#include <cstdlib>
#include <fmt/format.h>
#include <string>
#include <string_view>
#include <unistd.h>

#include "drivers/packet_dpdk/dpdk_port.h"
#include "pmd_glue/eal.h"
#include "tests/conformance/packet_port_suite.h"

namespace fulmar::test {
namespace {

using drivers::DpdkPort;
using Kind = pmd_glue::DeviceSpec::Kind;

std::string_view variable(const char* name) {
    const char* value = std::getenv(name);
    REQUIRE_MESSAGE(value != nullptr, std::string(name), " is not set; meson test sets it");
    return value;
}

std::uint16_t queue_pairs() {
    return variable("FULMAR_TEST_QUEUES") == "two pairs" ? 2 : 1;
}

void need_eal() {
    pmd_glue::EalOptions eal;
    eal.hugepages = pmd_glue::EalOptions::Hugepages::kOff;
    const auto mode = pmd_glue::start_eal(eal);
    REQUIRE_MESSAGE(mode.has_value(), (mode ? "" : mode.error().message));
}

std::unique_ptr<DpdkPort> open_port(pmd_glue::DeviceSpec device, port::IpAddress ip) {
    drivers::DpdkPortOptions options;
    options.device = std::move(device);
    options.ip = ip;
    options.queue_pairs = queue_pairs();
    options.two_threads = variable("FULMAR_TEST_QUEUES") == "two threads";
    auto opened = DpdkPort::open(options);
    REQUIRE_MESSAGE(opened.has_value(), (opened ? "" : opened.error().message));
    return std::move(opened).value();
}

/// Polls the queues that nobody listens to, as agents would; nothing is for them.
void poll_others(std::span<DpdkPort* const> ports, const port::PacketQueue* listening) {
    for (DpdkPort* port : ports) {
        for (const Role role : {Role::kSender, Role::kReceiver}) {
            std::array<port::RxPacket, 16> none;
            port::PacketQueue& queue = port->queue(role);
            REQUIRE((&queue == listening || queue.receive(port_now(), none) == 0));
        }
    }
}

/// Polls until each queue can send: by its own link, or by that of the port's other queue.
void await_links(std::span<DpdkPort* const> ports) {
    const Instant end = port_now() + seconds(20);
    const auto has_link = [](DpdkPort* port) {
        return static_cast<drivers::DpdkQueue&>(port->queue(Role::kSender)).link_up() &&
               static_cast<drivers::DpdkQueue&>(port->queue(Role::kReceiver)).link_up();
    };
    while (!std::ranges::all_of(ports, has_link)) {
        REQUIRE_MESSAGE(port_now() < end, "a port has no link");
        poll_others(ports, nullptr);
    }
}

PortRig open_ring() {
    const auto ip = port::IpAddress::v4(10, 77, 0, 9);
    const std::shared_ptr<DpdkPort> port = open_port({Kind::kRing, ""}, ip);
    await_links(std::array{port.get()});
    PortRig rig;
    rig.a = rig.b = port.get();
    rig.a_ip = rig.b_ip = ip;
    rig.may_lose_when_full = true;  // as a host does with what it sends to itself
    rig.owner = port;
    return rig;
}

struct Ends {
    std::unique_ptr<DpdkPort> server;
    std::unique_ptr<DpdkPort> client;

    [[nodiscard]] std::array<DpdkPort*, 2> both() const { return {server.get(), client.get()}; }
};

/// Polls both ends until the link is up and each knows the other's address, as agents would.
void await_neighbours(Ends& ends) {
    await_links(ends.both());
    const Instant end = port_now() + seconds(20);
    bool known = false;
    while (!known) {
        REQUIRE_MESSAGE(port_now() < end, "the ends of the link did not find each other");
        poll_others(ends.both(), nullptr);
        const bool there =
            ends.client->queue(Role::kSender).resolve(port_now(), {ends.server->address().ip, 1});
        const bool back =
            ends.server->queue(Role::kSender).resolve(port_now(), {ends.client->address().ip, 1});
        known = there && back;
    }
}

/// What joins the two ends.
struct Link {
    pmd_glue::DeviceSpec first;  ///< is there before the second
    pmd_glue::DeviceSpec second;
    bool is_of_kernel = false;  ///< which drops what it has no room for
};

/// A host's end and a guest's. Each device has a name of its own.
Link vhost_link(const std::string& path) {
    static int count = 0;
    ++count;
    return {{Kind::kVdev, fmt::format("net_vhost{},iface={},queues={}", count, path, queue_pairs())},
        {Kind::kVdev, fmt::format("net_virtio_user{},path={},queues={}", count, path, queue_pairs())}};
}

Link chosen_link(const std::string& path) {
    const std::string_view name = variable("FULMAR_TEST_LINK");
    if (name == "memif") {
        return {{Kind::kMemifServer, path}, {Kind::kMemifClient, path}};
    }
    if (name == "vhost") {
        return vhost_link(path);
    }
    REQUIRE((name == "af_packet" || name == "af_xdp"));
    // tests/dpdk/with_veth.sh makes the interfaces.
    const Kind kind = name == "af_packet" ? Kind::kAfPacket : Kind::kAfXdp;
    return {{kind, "left"}, {kind, "right"}, true};
}

PortRig open_link() {
    static int count = 0;
    const Link link = chosen_link(fmt::format("/tmp/fulmar-conformance-{}-{}.sock", ::getpid(), count++));
    auto ends = std::make_shared<Ends>();
    ends->server = open_port(link.first, port::IpAddress::v4(10, 77, 0, 2));
    ends->client = open_port(link.second, port::IpAddress::v4(10, 77, 0, 1));
    await_neighbours(*ends);
    PortRig rig;
    rig.a = ends->client.get();
    rig.b = ends->server.get();
    rig.a_ip = rig.a->address().ip;
    rig.b_ip = rig.b->address().ip;
    rig.pass_time = [ends = ends.get()](
                        const port::PacketQueue& listening) { poll_others(ends->both(), &listening); };
    rig.may_lose_when_full = rig.may_reorder_when_full = link.is_of_kernel;
    rig.owner = ends;
    return rig;
}

}  // namespace

PortRig open_ports() {
    need_eal();
    return variable("FULMAR_TEST_LINK") == "ring" ? open_ring() : open_link();
}

}  // namespace fulmar::test
