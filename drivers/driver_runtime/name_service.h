/// Resolves the names that drivers tell each other (net/name_exchange.h), and asks another resolver for the
/// rest. It has a kernel socket and a thread of its own, so the data path knows nothing of it.
/// threads: as port::Resolver; the rest at start-up.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "drivers/driver_runtime/agent_runner.h"
#include "drivers/driver_runtime/driver_settings.h"
#include "drivers/driver_runtime/system_resolver.h"
#include "drivers/packet_udp/udp_port.h"
#include "net/name_exchange.h"
#include "observe/counters.h"

namespace fulmar::drivers {

/// Says why a driver leaves its `resolver-interface` unused. It is empty if it has none, or uses it.
[[nodiscard]] std::string why_no_names(const DriverSettings& settings);

class NameService final : public port::Resolver {
  public:
    using Notice = std::function<void(const std::string& line)>;

    /// The clock and `others` outlive it.  errors: the interface is malformed, or cannot be bound.
    [[nodiscard]] static Result<std::unique_ptr<NameService>> open(
        const NameSettings& settings, port::Clock& clock, port::Resolver& others, Notice on_notice);
    NameService(const NameSettings& settings, port::Clock& clock, port::Resolver& others, Notice on_notice);
    ~NameService() override { stop(); }
    NameService(const NameService&) = delete;
    NameService& operator=(const NameService&) = delete;

    /// They have Aeron's types and labels.
    void add_counters(observe::CountersManager& counters, std::int64_t now_ms);
    /// It writes to the counters until stop().
    [[nodiscard]] Status start(std::span<std::byte> counter_metadata);
    void stop();
    [[nodiscard]] std::string description() const;

    [[nodiscard]] Result<port::IpAddress> resolve(const std::string& host) override;
    [[nodiscard]] std::optional<Result<port::Addresses>> ask(const std::string& host) override;
    [[nodiscard]] Result<port::IpAddress> find_interface(const port::InterfaceQuery& query) override {
        return others_.find_interface(query);
    }

  private:
    struct Bootstrap {
        std::string text;
        port::Endpoint endpoint{};  ///< It is not valid until its host is found.
        Instant look_up_at{};
        bool is_reported = false;
        observe::Counter counter{};
    };

    [[nodiscard]] Status bind();
    [[nodiscard]] std::optional<port::IpAddress> find(const std::string& host);
    int poll(Instant now);
    /// Returns whether it waits for a name server.
    bool look_up(Bootstrap& neighbour, Instant now);
    [[nodiscard]] port::PacketQueue& queue() { return port_.queue(port::PacketPort::Role::kReceiver); }

    const NameSettings settings_;
    port::Clock& clock_;
    port::Resolver& others_;
    const Notice on_notice_;
    SystemResolver hosts_;
    UdpPort port_;
    std::unique_ptr<port::Binding> binding_;
    std::vector<Bootstrap> bootstrap_;
    std::mutex mutex_;  // of exchange_
    std::optional<net::NameExchange> exchange_;
    Instant due_;
    observe::Counter neighbours_;
    observe::Counter names_;
    observe::Counter invalid_;
    std::span<std::byte> counter_metadata_;
    std::optional<AgentRunner> runner_;
};

}  // namespace fulmar::drivers
