// Which port carries an address, and what ports count.
#include "agent/port_counters.h"
#include "agent/port_table.h"
#include "driver_harness.h"
#include "layout/counters.h"
#include "layout/port_counters.h"

namespace fulmar::agent {
namespace {

/// Answers what routes are chosen by, and nothing else.
class NamedPort final : public port::PacketPort {
  public:
    NamedPort(std::string name, port::IpAddress ip, int prefix, bool separate)
        : name_(std::move(name)), ip_(ip), prefix_(prefix), separate_(separate) {}
    [[nodiscard]] std::string_view name() const override { return name_; }
    [[nodiscard]] std::int32_t payload_max() const override { return 1472; }
    [[nodiscard]] port::Endpoint address() const override { return {ip_, 0}; }
    [[nodiscard]] int prefix_length() const override { return prefix_; }
    [[nodiscard]] bool has_separate_queues() const override { return separate_; }
    [[nodiscard]] port::PacketQueue& queue(Role) override { std::abort(); }
    [[nodiscard]] Result<std::unique_ptr<port::Binding>> open(const port::BindRequest&) override {
        return fail(ErrorCode::kGeneric, "no");
    }
    void statistics(port::StatisticsList& out) const override {
        out.add(layout::counter_type::kPortRxPackets, "rx-packets", packets);
        out.add(layout::counter_type::kPortResets, "resets", resets);
        out.add_level(layout::counter_type::kPortLink, "link", has_link ? 1 : 0);
        out.add(layout::counter_type::kPortHandedOver, "handed-over", handed_over);
    }
    [[nodiscard]] std::string trouble() const override { return what_is_wrong; }

    std::uint64_t packets = 0;
    std::uint64_t resets = 0;
    std::uint64_t handed_over = 0;
    bool has_link = false;
    std::string what_is_wrong;

  private:
    std::string name_;
    port::IpAddress ip_;
    int prefix_;
    bool separate_;
};

}  // namespace

TEST_CASE("port table: the longest prefix wins, whatever the order") {
    using port::IpAddress;
    NamedPort kernel("udp", IpAddress::v4(0, 0, 0, 0), 0, true);
    NamedPort wide("wide", IpAddress::v4(10, 0, 0, 1), 8, false);
    NamedPort narrow("narrow", IpAddress::v4(10, 77, 0, 1), 24, false);
    const std::vector<std::vector<port::PacketPort*>> orders = {
        {&kernel, &wide, &narrow}, {&narrow, &wide, &kernel}, {&wide, &kernel, &narrow}};
    for (const auto& order : orders) {
        const PortTable table(order);
        CHECK(*table.route(IpAddress::v4(10, 77, 0, 9)) == &narrow);
        CHECK(*table.route(IpAddress::v4(10, 78, 0, 9)) == &wide);
        CHECK(*table.route(IpAddress::v4(127, 0, 0, 1)) == &kernel);
        CHECK(*table.route(IpAddress::v4(0, 0, 0, 0)) == &kernel);
        CHECK(table.needs_one_network_thread());
    }
    CHECK_FALSE(PortTable({&kernel}).needs_one_network_thread());
}

TEST_CASE("port table: an address no port reaches is refused with the ports there are") {
    using port::IpAddress;
    NamedPort narrow("narrow", IpAddress::v4(10, 77, 0, 1), 24, false);
    const auto missed = PortTable({&narrow}).route(IpAddress::v4(10, 78, 0, 1));
    REQUIRE_FALSE(missed);
    CHECK(missed.error().message.find("10.78.0.1") != std::string::npos);
    CHECK(missed.error().message.find("narrow") != std::string::npos);
    CHECK(PortTable({&narrow}).route(IpAddress::v4(0, 0, 0, 0)));
    const auto none = PortTable().route(IpAddress::v4(10, 78, 0, 1));
    REQUIRE_FALSE(none);
    CHECK(none.error().message.find("--port") != std::string::npos);
}

TEST_CASE("port table: an interface is a port's own address, or the system's to find") {
    using port::InterfaceQuery;
    using port::IpAddress;
    NamedPort kernel("udp", IpAddress::v4(0, 0, 0, 0), 0, true);
    NamedPort device("device", IpAddress::v4(10, 77, 0, 1), 24, false);
    const InterfaceQuery whichever{.network = IpAddress::v4(0, 0, 0, 0)};
    const InterfaceQuery network{.network = IpAddress::v4(10, 77, 0, 0), .prefix_length = 24};
    const InterfaceQuery other{.network = IpAddress::v4(10, 78, 0, 0), .prefix_length = 24};
    const IpAddress unknown;
    for (const auto& order : {std::vector<port::PacketPort*>{&kernel, &device},
             std::vector<port::PacketPort*>{&device, &kernel}}) {
        const PortTable table(order);
        CHECK(table.own_address(network) == device.address().ip);
        CHECK(table.own_address(other) == unknown);
        CHECK(table.own_address(whichever) == unknown);
        CHECK(
            table.own_address({.name = "eth0", .network = network.network, .prefix_length = 24}) == unknown);
    }
    CHECK(PortTable({&device}).own_address(whichever) == device.address().ip);
}

TEST_CASE("port table: prefixes compare bits, and families never mix") {
    using port::IpAddress;
    const auto a = IpAddress::v4(10, 77, 128, 1);
    CHECK(prefix_matches(a, IpAddress::v4(10, 77, 255, 9), 17));
    CHECK_FALSE(prefix_matches(a, IpAddress::v4(10, 77, 127, 9), 17));
    CHECK(prefix_matches(a, a, 32));
    CHECK_FALSE(prefix_matches(a, IpAddress::v4(10, 77, 128, 2), 32));
    IpAddress v6;
    v6.family = IpAddress::Family::kV6;
    CHECK_FALSE(prefix_matches(a, v6, 0));
}

TEST_CASE("port counters: totals go on, levels are as they are, and a link that is lost is told once") {
    constexpr std::size_t kCounters = 8;
    std::vector<std::byte> metadata(kCounters * layout::kCounterMetadataLength);
    std::vector<std::byte> values(kCounters * layout::kCounterValueLength);
    observe::CountersManager manager(metadata, values, 0);
    NamedPort device("device", port::IpAddress::v4(10, 77, 0, 1), 24, false);
    std::vector<std::string> lines;
    PortCounters counters(
        {&device}, manager, 0, seconds(1), [&](const std::string& line) { lines.push_back(line); });
    const auto shown = [&](std::size_t id) {
        return base::load_le<std::int64_t>(values.data(), id * layout::kCounterValueLength);
    };
    const auto look = [&](std::uint64_t packets, bool has_link) {
        device.packets = packets;
        device.has_link = has_link;
        counters.update();
    };
    look(7, false);
    CHECK(shown(0) == 7);
    look(8, true);
    CHECK(shown(2) == 1);
    CHECK(lines.empty());  // it has its first link
    look(8, false);
    look(2, false);  // and counts anew
    CHECK(shown(0) == 10);
    CHECK(shown(2) == 0);
    REQUIRE(lines.size() == 1);
    CHECK(lines[0].find("port device has lost its link") != std::string::npos);
    look(2, true);
    REQUIRE(lines.size() == 2);
    CHECK(lines[1] == "port device has its link again");
}

TEST_CASE("port counters: a port with a link tells its trouble, and once that it hands most packets over") {
    constexpr std::size_t kCounters = 8;
    std::vector<std::byte> metadata(kCounters * layout::kCounterMetadataLength);
    std::vector<std::byte> values(kCounters * layout::kCounterValueLength);
    observe::CountersManager manager(metadata, values, 0);
    NamedPort device("device", port::IpAddress::v4(10, 77, 0, 1), 24, true);
    device.has_link = true;
    std::vector<std::string> lines;
    PortCounters counters(
        {&device}, manager, 0, seconds(1), [&](const std::string& line) { lines.push_back(line); });
    const auto receive = [&](std::uint64_t packets, std::uint64_t handed_over) {
        device.packets += packets;
        device.handed_over += handed_over;
        counters.update();
    };
    receive(10, 10);
    receive(100'000, 2000);
    CHECK(lines.empty());
    receive(5000, 4000);
    receive(5000, 4000);
    REQUIRE(lines.size() == 1);
    CHECK(lines[0].starts_with("port device hands most packets from one thread to the other"));
    device.what_is_wrong = "device: no groups";
    counters.update();
    CHECK(lines.back().starts_with("device: no groups"));
}

TEST_CASE("port counters: a reset is told once, with what keeps it from success") {
    constexpr std::size_t kCounters = 8;
    std::vector<std::byte> metadata(kCounters * layout::kCounterMetadataLength);
    std::vector<std::byte> values(kCounters * layout::kCounterValueLength);
    observe::CountersManager manager(metadata, values, 0);
    NamedPort device("device", port::IpAddress::v4(10, 77, 0, 1), 24, false);
    std::vector<std::string> lines;
    PortCounters counters(
        {&device}, manager, 0, seconds(1), [&](const std::string& line) { lines.push_back(line); });
    device.has_link = true;
    counters.update();
    device.resets = 1;
    device.has_link = false;
    counters.update();
    counters.update();
    REQUIRE(lines.size() == 1);
    CHECK(lines[0].find("port device is reset") != std::string::npos);
    device.what_is_wrong = "device: cannot reset it: busy";
    counters.update();
    counters.update();
    REQUIRE(lines.size() == 2);
    CHECK(lines[1] == "device: cannot reset it: busy");
    device.what_is_wrong.clear();
    device.has_link = true;
    counters.update();
    REQUIRE(lines.size() == 3);
    CHECK(lines[2] == "port device has its link again");
    device.resets = 2;  // so short that nobody saw the link go
    counters.update();
    REQUIRE(lines.size() == 5);
    CHECK(lines[3] == lines[0]);
    CHECK(lines[4] == lines[2]);
}

}  // namespace fulmar::agent
