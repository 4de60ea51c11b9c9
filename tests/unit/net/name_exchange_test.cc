#include "net/name_exchange.h"

#include <map>
#include <vector>

#include <doctest/doctest.h>

#include "wire/resolution.h"

namespace fulmar::net::test {
namespace {

port::Endpoint driver_at(std::uint8_t host) {
    return {port::IpAddress::v4(10, 0, 0, host), 8050};
}

/// Each listens on a wildcard address, and knows only the first one at its start.
struct NamedDrivers {
    void add(std::uint8_t host) {
        const port::Endpoint wildcard{port::IpAddress::v4(0, 0, 0, 0), driver_at(host).port};
        all.emplace(driver_at(host), NameExchange::Options{"host" + std::to_string(host), wildcard});
    }
    void run(Duration length) {
        for (const Instant end = now + length; now < end; now = now + microseconds(100'400)) {
            for (auto& each : all) {
                each.second.poll(now, {driver_at(1)}, [&](auto packet, const port::Endpoint& to) {
                    CHECK(packet.size() <= 1408);
                    CHECK((!all.contains(to) || all.at(to).on_packet(now, packet, each.first)));
                });
            }
        }
    }
    [[nodiscard]] const NameExchange& at(std::uint8_t host) const { return all.at(driver_at(host)); }

    std::map<port::Endpoint, NameExchange> all;
    Instant now;
};

}  // namespace

TEST_CASE_FIXTURE(NamedDrivers, "name exchange: names spread from one neighbour, and end with their driver") {
    for (std::uint8_t host = 1; host <= 60; ++host) {
        add(host);
    }
    run(seconds(3));
    CHECK(at(2).names() == 59);
    CHECK(at(2).find("host60") == driver_at(60).ip);
    CHECK_FALSE(at(2).find("host"));
    all.erase(driver_at(60));
    run(seconds(8));
    CHECK(at(2).find("host60"));
    run(seconds(3));
    CHECK_FALSE(at(2).find("host60"));
    CHECK(at(2).neighbours().size() == 58);
}

TEST_CASE("name exchange: an older word does not replace a newer one") {
    NameExchange names({"own", driver_at(1)});
    const auto hear = [&](std::uint8_t host, std::int32_t age_ms) {
        std::vector<std::byte> frame;
        wire::append_resolution({"moved", driver_at(host), age_ms}, frame);
        CHECK(names.on_packet(Instant{} + seconds(20), frame, driver_at(9)));
        return names.find("moved");
    };
    CHECK_FALSE(hear(2, 10'000));
    CHECK(hear(2, 500) == driver_at(2).ip);
    CHECK(hear(3, 900) == driver_at(2).ip);
    CHECK(hear(3, 100) == driver_at(3).ip);
}

TEST_CASE("name exchange: malformed frames and floods are refused") {
    NameExchange names({"own", driver_at(1)});
    std::vector<std::byte> frame;
    const wire::Resolution six{"a-long-name", {port::parse_ip("fd00::2").value(), 8050}, 7, true};
    wire::append_resolution(six, frame);
    CHECK(wire::parse_resolutions(frame) == std::vector{six});
    for (std::size_t length = 0; length < 8 + 26 + six.name.size(); ++length) {
        CHECK_FALSE(names.on_packet({}, std::span(frame).first(length), driver_at(2)));
    }
    for (std::size_t number = 0; number <= NameExchange::kNamesMax; ++number) {
        frame.clear();
        wire::append_resolution({std::to_string(number), driver_at(2)}, frame);
        CHECK(names.on_packet({}, frame, driver_at(2)) == (number < NameExchange::kNamesMax));
    }
    CHECK(names.names() == NameExchange::kNamesMax);
}

}  // namespace fulmar::net::test
