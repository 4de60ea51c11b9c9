// What the driver makes of settings before it starts: threads, names and losses.
#include <doctest/doctest.h>

#include "drivers/driver_runtime/loss_interceptors.h"
#include "drivers/driver_runtime/table_resolver.h"
#include "drivers/driver_runtime/threading.h"

using namespace fulmar;
using drivers::DriverSettings;
using drivers::TableResolver;

namespace {

/// Knows 10.0.0.N as `host-N`.
class NumberedHosts final : public port::Resolver {
  public:
    Result<port::IpAddress> resolve(const std::string& host) override {
        if (!host.starts_with("host-")) {
            return fail(ErrorCode::kUnknownHost, host);
        }
        return port::IpAddress::v4(10, 0, 0, static_cast<std::uint8_t>(host.back() - '0'));
    }
    Result<port::IpAddress> find_interface(const port::InterfaceQuery& /*query*/) override {
        return port::IpAddress::v4(10, 0, 0, 9);
    }
};

int cpu_of_first_thread(const DriverSettings& settings) {
    const auto plan = drivers::plan_threading(settings, false, -1);
    REQUIRE(plan.has_value());
    REQUIRE_FALSE(plan->threads.empty());
    return plan->threads.front().cpu;
}

}  // namespace

TEST_CASE("threads: in shared mode the only one runs on the conductor's core") {
    DriverSettings settings;
    settings.threading_mode = config::ThreadingMode::kShared;
    settings.receiver_cpu = 0;
    CHECK(cpu_of_first_thread(settings) == 0);
    settings.conductor_cpu = 1;
    CHECK(cpu_of_first_thread(settings) == 1);
}

TEST_CASE("threads: the plan is one line that names each thread and its core") {
    DriverSettings settings;
    settings.threading_mode = config::ThreadingMode::kDedicated;
    settings.sender_cpu = 0;
    const auto plan = drivers::plan_threading(settings, false, -1);
    REQUIRE(plan.has_value());
    CAPTURE(plan->description);
    CHECK(plan->description.starts_with("threading dedicated, as configured: conductor on "));
    CHECK(plan->description.find(", sender on cpu 0 (") != std::string::npos);
    CHECK(plan->description.find(", receiver on ") != std::string::npos);
    CHECK(plan->description.find('\n') == std::string::npos);
}

TEST_CASE("threads: by default a thread sleeps only where none spins, and a given strategy is kept") {
    using config::IdleStrategy;
    DriverSettings settings;
    settings.threading_mode = config::ThreadingMode::kDedicated;
    settings.conductor_idle = IdleStrategy::kWake;
    for (const IdleStrategy given : {IdleStrategy::kSpin, IdleStrategy::kSleep, IdleStrategy::kWake}) {
        settings.sender_idle = given;
        const auto plan = drivers::plan_threading(settings, false, -1);
        REQUIRE(plan.has_value());
        CHECK(plan->threads.at(0).idle == IdleStrategy::kWake);
        CHECK(plan->threads.at(1).idle == given);
        const drivers::ThreadPlan& receiver = plan->threads.at(2);
        const IdleStrategy shared =
            given == IdleStrategy::kSpin ? IdleStrategy::kBackoff : IdleStrategy::kWake;
        CHECK(receiver.idle == (receiver.cpu >= 0 ? IdleStrategy::kSpin : shared));
    }
}

TEST_CASE("threads: ports are opened for two where sender and receiver are to part") {
    DriverSettings settings;
    using config::ThreadingMode;
    for (const auto mode : {ThreadingMode::kInvoker, ThreadingMode::kShared, ThreadingMode::kSharedNetwork}) {
        settings.threading_mode = mode;
        CHECK_FALSE(drivers::wants_two_network_threads(settings).value());
    }
    settings.threading_mode = ThreadingMode::kDedicated;
    CHECK(drivers::wants_two_network_threads(settings).value());
    // By itself a driver has as many threads as there are cores for.
    settings.threading_mode = ThreadingMode::kAuto;
    const auto plan = drivers::plan_threading(settings, false, -1);
    REQUIRE(plan.has_value());
    CHECK(drivers::wants_two_network_threads(settings).value() == (plan->mode == ThreadingMode::kDedicated));
}

TEST_CASE("names: a table goes before the system, and a counter says which host holds") {
    const auto entries = TableResolver::parse("node0,host-1,host-2|node1,host-3,host-4");
    REQUIRE(entries.has_value());
    NumberedHosts hosts;
    TableResolver resolver(*entries, hosts);
    CHECK(*resolver.resolve("node0") == port::IpAddress::v4(10, 0, 0, 1));
    CHECK(*resolver.resolve("host-7") == port::IpAddress::v4(10, 0, 0, 7));
    CHECK_FALSE(resolver.resolve("node2").has_value());

    std::vector<std::byte> metadata(8 * layout::kCounterMetadataLength);
    std::vector<std::byte> values(8 * layout::kCounterValueLength);
    observe::CountersManager counters(metadata, values, 0);
    resolver.add_counters(counters, 0);
    CHECK(*resolver.resolve("node1") == port::IpAddress::v4(10, 0, 0, 3));
    counters.counter(1).set_release(TableResolver::kOtherHost);
    CHECK(*resolver.resolve("node1") == port::IpAddress::v4(10, 0, 0, 4));
    CHECK(*resolver.resolve("node0") == port::IpAddress::v4(10, 0, 0, 1));
    counters.counter(1).set_release(TableResolver::kUnknown);
    CHECK_FALSE(resolver.resolve("node1").has_value());

    for (const char* wrong : {"", "|", "node0", "node0,host-1", ",host-1,host-2", "a,b,c,d", "a,b,c||"}) {
        CAPTURE(std::string(wrong));
        CHECK_FALSE(TableResolver::parse(wrong).has_value());
    }
    CHECK(TableResolver::parse("a,b,c|d,e,f|").value().size() == 2);
}

TEST_CASE("losses: Aeron's interceptors become faults of what is received") {
    const auto text_of = [](const drivers::LossInterceptors& interceptors) {
        const auto fault = drivers::fault_of(interceptors);
        return fault ? net::to_string(*fault) : fault.error().message;
    };
    CHECK(text_of({}) == "none");
    CHECK(text_of({.incoming = {"loss"}, .random_args = "rate=0.25|seed=7|recv-msg-mask=0x2"}) ==
          "loss:0.25+seed:7+dir:rx+frames:data");
    CHECK(text_of({.incoming = {"loss"}, .random_args = "rate=0.25|recv-msg-mask=0x4c"}) ==
          "loss:0.25+dir:rx+frames:nak/sm/rttm");
    CHECK(text_of({.incoming = {"fixed-loss"}, .fixed_args = "term-id=-5|term-offset=64|length=4096"}) ==
          "dir:rx+gaps:-5/64/4096");
    CHECK(text_of({.incoming = {"multi-gap-loss"},
              .gaps_args = "term-id=3|gap-radix=1000|gap-length=100|total-gaps=7"}) ==
          "dir:rx+gaps:3/1024/100/1024/7");
    CHECK(text_of({.incoming = {"bandwidth"}}).find("'bandwidth' is not loss") != std::string::npos);
    CHECK(text_of({.incoming = {"loss"}, .random_args = "rate=often"}).find("rate in") != std::string::npos);
    CHECK(text_of({.incoming = {"loss"}, .random_args = "rate=2|recv-msg-mask=1"}).find("0 to 1") !=
          std::string::npos);
    CHECK(text_of({.incoming = {"multi-gap-loss"}}).find("gap-radix") != std::string::npos);
}
