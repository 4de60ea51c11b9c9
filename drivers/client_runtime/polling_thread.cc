#include "drivers/client_runtime/polling_thread.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <thread>
#include <utility>

#include "drivers/client_runtime/linked_driver.h"
#include "fulmar/cpu.h"
#include "layout/placement.h"
#include "layout/port_counters.h"
#include "pmd_glue/kernel_cpus.h"

namespace fulmar::drivers {
namespace {

using config::IdleStrategy;
using layout::Placement;

Result<IdleStrategy> idle_of(std::string_view word, IdleStrategy usual) {
    constexpr std::array<std::pair<std::string_view, IdleStrategy>, 4> kWords{{{"wake", IdleStrategy::kWake},
        {"backoff", IdleStrategy::kBackoff}, {"yield", IdleStrategy::kYield}, {"spin", IdleStrategy::kSpin}}};
    for (const auto& [text, strategy] : kWords) {
        if (text == word) {
            return strategy;
        }
    }
    if (!word.empty()) {
        return fail(ErrorCode::kGeneric,
            "the idle strategy '" + std::string(word) + "' is unknown: write wake, backoff, yield or spin");
    }
    return usual;
}

/// Returns the slowest way among the driver's ports. A driver that shows none has sockets.
Placement::Network network_of(const CountersReader& counters) {
    using namespace layout::counter_type;
    std::optional<Placement::Network> slowest;
    counters.for_each([&slowest](const auto& counter) {
        if (counter.type_id >= kPortDeviceRxPackets && counter.type_id <= kPortExceededMtu) {
            const std::string_view label = counter.label;
            const bool is_served = label.starts_with("port tap:") || label.find("af_packet:") != label.npos;
            const auto network = label.starts_with("port udp ") ? Placement::Network::kSockets
                                 : is_served                    ? Placement::Network::kThroughKernel
                                                                : Placement::Network::kBypass;
            slowest = std::min(slowest.value_or(network), network);
        }
    });
    return slowest.value_or(Placement::Network::kSockets);
}

}  // namespace

PollingWishes PollingWishes::of(const std::string& port, int cpu, const std::string& idle) {
    const std::string core = cpu == kAnyCpu    ? ""
                             : cpu == kBestCpu ? std::string(pmd_glue::kBestCpuWord)
                                               : std::to_string(cpu);
    return {port, core, idle};
}

Status ShownPlacement::show(Client& client, const std::string& party, IdleStrategy idle,
    std::shared_ptr<pmd_glue::PollingCore> core) {
    core_ = std::move(core);
    placement_ = {.network = network_of(client.counters()),
        .spins = idle == IdleStrategy::kSpin || idle == IdleStrategy::kNoOp,
        .cpu = core_ != nullptr ? core_->cpu() : -1};
    const std::string label =
        (std::string(layout::kPlacementLabel) + party).substr(0, layout::kCounterLabelMax);
    FULMAR_TRY(counter,
        client.add_counter({.type_id = layout::counter_type::kPlacement, .key = {}, .label = label}));
    counter_ = std::move(counter);
    renew();
    return Done{};
}

void ShownPlacement::renew() {
    if (counter_ != nullptr) {
        placement_.shares_core = core_ != nullptr && core_->is_shared();
        counter_->set(placement_.encoded());
    }
}

void ShownPlacement::claim_again() {
    if (const auto now = std::chrono::steady_clock::now(); now >= claim_at_) {
        claim_at_ = now + std::chrono::milliseconds(100);
        core_->set_claimed(true);
        renew();
    }
}

std::string why_no_link(const Client& client) {
    std::string why;
    client.counters().for_each([&why](const auto& counter) {
        if (counter.type_id == layout::counter_type::kPortLink && counter.value == 0) {
            const std::string_view label = counter.label;
            why =
                std::string(label.substr(0, label.rfind(' '))) + " has no link: " +
                (label.starts_with("port memif:")
                        ? "a memif joins only two programs, so check that its other end runs and has no other client, and that this user may write to its socket"
                        : "check its cable, and that both ends are up");
        } else if (counter.type_id == layout::counter_type::kPortArpUnanswered && counter.value > 0 &&
                   why.empty()) {
            const bool is_router_silent = counter.value > 1;
            why =
                "nobody answers ARP on port " + std::string(layout::port_of(counter.label)) +
                (is_router_silent
                        ? ": check that its gw= is the router's address"
                        : ": start the other end, or, where only the router answers, write ip=ADDRESS/32,gw=ROUTER");
        }
    });
    return why;
}

Status PollingThread::start(const PollingWishes& wishes, ClientOptions& client, const ErrorHandler& tell) {
    const std::string cpu = wishes.cpu.value_or("");
    // Neither a DPDK port nor a driver that is hidden in a function can wake a thread.
    const bool must_look = wishes.has_port() ? !wishes.port->starts_with("udp") : client.has_inline_driver;
    const IdleStrategy usual = !cpu.empty() ? IdleStrategy::kSpin
                               : must_look  ? IdleStrategy::kBackoff
                                            : IdleStrategy::kWake;
    FULMAR_TRY(strategy, idle_of(wishes.idle.value_or(""), usual));
    strategy_ = strategy;
    idle_ = Idle(strategy, kParkMax);
    if (!cpu.empty()) {
        FULMAR_TRY_VOID(pmd_glue::check_cpu_wish(cpu));
    }
    if (client.has_inline_driver && (wishes.has_port() || !client.on_wait)) {
        return fail(ErrorCode::kGeneric,
            "a program's own inline driver needs `on_wait`, which polls it, and no `port`; or leave that driver "
            "out, and name only the port");
    }
    if (wishes.has_port()) {
        return start_driver(wishes, client, tell);
    }
    if (client.has_inline_driver) {
        poll_owners_driver_ = client.on_wait;
        client.own_thread = false;
    }
    if (!cpu.empty()) {
        FULMAR_TRY(core, pmd_glue::PollingCore::enter(cpu, pmd_glue::usable_of(pmd_glue::online_cpus())));
        core_ = std::move(core);
        set_resting(wishes.rests);
        if (core_->is_shared()) {
            tell({ErrorCode::kGeneric, core_->warning()});
        }
    }
    return Done{};
}

Status PollingThread::start_driver(
    const PollingWishes& wishes, ClientOptions& client, const ErrorHandler& tell) {
    const LinkedDriver* linked = linked_driver();
    if (linked == nullptr) {
        return fail(ErrorCode::kGeneric,
            "the port '" + *wishes.port +
                "' needs an inline driver, and this program links none: add fulmar-driver to its pkg-config "
                "line, or fulmar::driver in CMake");
    }
    MediaDriverOptions options{.has_resource_thread = true,
        .dir = client.dir,
        .ports = {*wishes.port},
        .settings = wishes.settings,
        .on_error = tell,
        .on_notice = [tell](const std::string& line) {
            tell({ErrorCode::kGeneric, line});
        }};
    // The driver chooses the core, since it knows where the card is.
    if (!wishes.cpu.value_or("").empty()) {
        options.settings.push_back("cpus=" + *wishes.cpu);
    }
    FULMAR_TRY(driver, linked->start(std::move(options), wishes.drains));
    driver_ = std::move(driver);
    core_ = pmd_glue::PollingCore::of_this_thread();
    for (const std::string& line : driver_->description()) {
        if (line.starts_with("warning: ") || line.starts_with("unused setting: ")) {
            tell({ErrorCode::kGeneric, line});
        }
    }
    client.dir = driver_->dir();
    client.own_thread = false;
    client.has_inline_driver = true;
    // The driver's resource thread may need this processor for what is awaited.
    client.on_wait = [inside = driver_.get()] {
        if (inside->poll() == 0) {
            std::this_thread::sleep_for(std::chrono::microseconds(10));
        }
    };
    return Done{};
}

void PollingThread::set_resting(bool rests) {
    if (core_ != nullptr) {
        idle_ = Idle(rests ? IdleStrategy::kWake : strategy_, kParkMax);
        core_->set_claimed(!rests);
    }
}

void PollingThread::watch(Client& client, Waiter& waiter) const {
    waiter.watch(client);
    if (driver_ != nullptr && sleeps()) {
        waiter.watch(*driver_);
    }
}

}  // namespace fulmar::drivers
