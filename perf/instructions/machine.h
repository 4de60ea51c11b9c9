/// Drivers, clients and time without a system below them, so that two runs execute the same instructions.
/// threads: one.  errors: exceptions that end the program.
#pragma once

#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "agent/driver_core.h"
#include "drivers/memory_map/heap_memory_map.h"
#include "drivers/packet_loop/loop_network.h"
#include "fulmar/client.h"

namespace fulmar::instructions {

template <class T, class E>
T value_of(Result<T, E> result) {
    if (!result) {
        throw std::runtime_error(result.error().message);
    }
    return std::move(result).value();
}

class VirtualClock final : public port::Clock {
  public:
    [[nodiscard]] Instant now() override { return now_; }
    [[nodiscard]] std::int64_t epoch_ms() override { return 1'700'000'000'000 + now_.ns / 1'000'000; }
    void advance(Duration by) { now_ = now_ + by; }

  private:
    Instant now_{1'000'000'000};
};

/// All addresses here are literal.
class NoNames : public port::Resolver {
  public:
    [[nodiscard]] Result<port::IpAddress> resolve(const std::string& host) override {
        return fail(ErrorCode::kUnknownHost, "unknown host " + host);
    }
    [[nodiscard]] Result<port::IpAddress> find_interface(const port::InterfaceQuery& query) override {
        return fail(ErrorCode::kInvalidChannel, "no interface " + query.name);
    }
};

/// Knows the names `driver1` to `driver9`, of the addresses 10.77.0.1 to 10.77.0.9.
class DriverNames final : public NoNames {
  public:
    [[nodiscard]] Result<port::IpAddress> resolve(const std::string& host) override {
        if (host.size() == 7 && host.starts_with("driver")) {
            return port::IpAddress::from_v4(0x0A4D0000U + static_cast<std::uint32_t>(host.back() - '0'));
        }
        return NoNames::resolve(host);
    }
};

/// Drivers joined by a switch; driver i has the address 10.77.0.(i + 1).
class Machine {
  public:
    /// counter_bytes: of the values of each driver's counters, 128 a counter
    explicit Machine(int drivers, std::int32_t counter_bytes = 64 * 1024, std::int32_t mtu = kMtu,
        std::int32_t status_poll_ratio = agent::DriverOptions().send_to_status_poll_ratio)
        : network_(network_options(drivers, mtu)) {
        for (int i = 0; i < drivers; ++i) {
            agent::DriverParts parts;
            parts.options.dir = directory(i);
            parts.options.term_length = parts.options.ipc_term_length = kTermLength;
            parts.options.mtu = mtu;
            // The default window is this long only after a stream's first 2 MiB, which is most of a count.
            parts.options.initial_window = 2 * 1024 * 1024;
            parts.options.cnc_lengths.counter_values = counter_bytes;
            parts.options.cnc_lengths.counter_metadata = counter_bytes * layout::kCounterMetadataRatio;
            parts.options.send_to_status_poll_ratio = status_poll_ratio;
            parts.ports = {&network_.port(i)};
            parts.memory = &memory;
            parts.clock = &clock;
            parts.resolver = &names_;
            parts.seed = static_cast<std::uint64_t>(i) + 1;
            drivers_.push_back(value_of(agent::DriverCore::create(std::move(parts))));
        }
    }

    [[nodiscard]] agent::DriverCore& driver(int i) { return *drivers_[static_cast<std::size_t>(i)]; }

    /// Polled by poll, too; lives as long as the machine.
    Client& connect(int driver, Duration resource_linger = ClientOptions().resource_linger) {
        ClientOptions options;
        options.dir = directory(driver);
        options.resource_linger = resource_linger;
        options.own_thread = false;
        options.on_wait = [this] { poll(); };
        clients_.push_back(value_of(Client::connect(std::move(options), {&memory, &clock})));
        return *clients_.back();
    }

    /// A turn of everybody.
    void poll() {
        clock.advance(microseconds(5));
        for (const auto& driver : drivers_) {
            driver->poll_inline(clock.now());
        }
    }
    template <class Condition>
    void until(const char* what, Condition&& condition) {
        for (int i = 0; !condition(); ++i) {
            if (i == kRoundsMax) {
                throw std::runtime_error("waited in vain for " + std::string(what));
            }
            turn();
        }
    }
    /// Limits and windows move on to where the readers are.
    void settle() {
        for (int i = 0; i < 4; ++i) {
            turn();
        }
    }

    static constexpr std::int32_t kTermLength = 1 << 20;
    static constexpr std::int32_t kMtu = 1408;

    VirtualClock clock;
    drivers::HeapMemoryMap memory;

  private:
    static constexpr int kRoundsMax = 1'000'000;

    void turn() {
        poll();
        for (const auto& client : clients_) {
            client->poll(clock.now());
        }
    }

    static drivers::LoopNetwork::Options network_options(int drivers, std::int32_t mtu) {
        drivers::LoopNetwork::Options options;
        options.port_count = drivers;
        options.separate_queues = true;
        options.payload_max = mtu > options.payload_max ? mtu : options.payload_max;
        return options;
    }
    static std::string directory(int driver) { return "/driver" + std::to_string(driver); }

    DriverNames names_;
    drivers::LoopNetwork network_;
    std::vector<std::unique_ptr<agent::DriverCore>> drivers_;
    std::vector<std::unique_ptr<Client>> clients_;
};

}  // namespace fulmar::instructions
