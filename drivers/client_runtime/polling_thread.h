/// What a program's polling thread has beside its client: a driver inside, a core, and a way to idle. Each is
/// optional (lib/decisions/0131).
/// threads: the one that polls.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drivers/client_runtime/own_flags.h"
#include "drivers/driver_runtime/idle.h"
#include "fulmar/client.h"
#include "fulmar/driver.h"
#include "layout/placement.h"
#include "pmd_glue/polling_core.h"

namespace fulmar::drivers {

/// The words are those of TransportOptions. An empty one stands for the default.
struct PollingWishes {
    std::optional<std::string> port{};
    std::optional<std::string> cpu{};
    std::optional<std::string> idle{};
    std::vector<std::string> settings{};  ///< of the driver inside
    bool drains = false;                  ///< That driver delivers before it closes.
    bool rests = false;                   ///< at first

    [[nodiscard]] static PollingWishes of(const std::string& port, int cpu, const std::string& idle);
    [[nodiscard]] std::vector<OwnFlag> flags() {
        return {{"--fulmar-port", &port}, {"--fulmar-cpu", &cpu}, {"--fulmar-idle", &idle}};
    }
    [[nodiscard]] bool has_port() const { return !port.value_or("").empty(); }
};

/// The counter of layout/placement.h.
class ShownPlacement {
  public:
    /// party: such as `member 0`.  core: null if it is not pinned.
    [[nodiscard]] Status show(Client& client, const std::string& party, config::IdleStrategy idle,
        std::shared_ptr<pmd_glue::PollingCore> core);
    /// Notices when the other thread has left a shared core.
    void poll() {
        if (placement_.shares_core) [[unlikely]] {
            claim_again();
        }
    }
    /// Shows the result of the core's last claim.
    void renew();

  private:
    void claim_again();

    layout::Placement placement_;
    std::shared_ptr<pmd_glue::PollingCore> core_;
    std::unique_ptr<Counter> counter_;
    std::chrono::steady_clock::time_point claim_at_;
};

/// Returns one line if a port of the client's driver has no link or gets no answer to ARP, and else nothing.
[[nodiscard]] std::string why_no_link(const Client& client);

class PollingThread {
  public:
    /// Pins the calling thread, and starts the driver. It changes `client` to suit that driver, whose errors
    /// and warnings go to `tell`. A `client` that has its owner's inline driver is served too.
    [[nodiscard]] Status start(const PollingWishes& wishes, ClientOptions& client, const ErrorHandler& tell);

    /// Whether this thread must poll the driver and its client.
    [[nodiscard]] bool polls_driver() const { return driver_ != nullptr || poll_owners_driver_; }
    /// It is null unless start() has started one.
    [[nodiscard]] MediaDriver* driver() const { return driver_.get(); }
    int poll(Instant now) {
        if (poll_owners_driver_) {
            poll_owners_driver_();
        }
        return driver_ != nullptr ? driver_->poll(now) : 0;
    }
    void flush(Instant now) { (void)(driver_ != nullptr ? driver_->flush() : poll(now)); }

    [[nodiscard]] bool sleeps() const { return strategy_ == config::IdleStrategy::kWake; }
    void watch(Client& client, Waiter& waiter) const;
    void idle(int work, Waiter& waiter, Instant deadline) { idle_.idle(work, waiter, deadline); }
    [[nodiscard]] Status show(ShownPlacement& shown, Client& client, const std::string& party) const {
        return shown.show(client, party, strategy_, core_);
    }
    /// A thread that rests sleeps whatever its strategy is, and leaves its core to another.
    void set_resting(bool rests);

  private:
    static constexpr Duration kParkMax = microseconds(100);

    [[nodiscard]] Status start_driver(
        const PollingWishes& wishes, ClientOptions& client, const ErrorHandler& tell);

    std::shared_ptr<pmd_glue::PollingCore> core_;
    std::unique_ptr<MediaDriver> driver_;
    std::function<void()> poll_owners_driver_;
    config::IdleStrategy strategy_ = config::IdleStrategy::kWake;
    Idle idle_{strategy_};
};

}  // namespace fulmar::drivers
