// af_xdp devices that are closed and opened again. tests/dpdk/with_veth.sh makes the interfaces.
#include <future>
#include <memory>
#include <optional>
#include <string>

#include <doctest/doctest.h>

#include "pmd_glue/device.h"
#include "pmd_glue/eal.h"
#include "pmd_glue/xdp_sockets.h"
#include "tests/dpdk/spec.h"

using namespace fulmar;
using pmd_glue::Device;

namespace {

std::string open_error(std::unique_ptr<Device>& device) {
    REQUIRE(pmd_glue::start_eal(test::test_eal_options()));
    auto opened = Device::open({pmd_glue::DeviceSpec::Kind::kAfXdp, "left"}, {});
    if (!opened) {
        return opened.error().message;
    }
    device = std::move(opened).value();
    return "";
}

}  // namespace

TEST_CASE("dpdk af_xdp: an interface opens again right after it was closed") {
    for (int round = 0; round < 20; ++round) {
        CAPTURE(round);
        std::unique_ptr<Device> device;
        REQUIRE(open_error(device) == "");
    }
}

TEST_CASE("dpdk af_xdp: a queue that another program has is refused") {
    std::unique_ptr<Device> first;
    std::unique_ptr<Device> second;
    REQUIRE(open_error(first) == "");
    CHECK(open_error(second).find("another program reads this interface") != std::string::npos);
    first.reset();
    CHECK(open_error(second) == "");
}

TEST_CASE("dpdk af_xdp: who wants an interface waits for a driver that is about to end") {
    auto first = std::make_optional(pmd_glue::XdpClaim::take("left"));
    REQUIRE(first->has_value());
    CHECK(!pmd_glue::XdpClaim::take("left").has_value());
    auto second = std::async(std::launch::async, [] { return pmd_glue::XdpClaim::take("left").has_value(); });
    first.reset();
    CHECK(second.get());
}

/// Programs may have options of their own: the library has none.
extern "C" const char* __lsan_default_options() {
    return "print_suppressions=0";
}
