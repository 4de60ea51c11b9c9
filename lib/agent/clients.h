/// The clients of a driver and their heartbeats: who is there, who closed, who fell silent.
/// threads: the conductor.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "agent/conductor_services.h"
#include "agent/sweep.h"
#include "base/heartbeat_watch.h"

namespace fulmar::agent {

/// More are refused, with an error that names it.
inline constexpr std::size_t kClientsMax = 4096;

class Clients {
  public:
    explicit Clients(ConductorServices& services) : services_(services) {}

    [[nodiscard]] std::size_t size() const { return clients_.size(); }

    /// A client is known from its first add command on. errors: kGeneric when there are too many.
    [[nodiscard]] Status admit(std::int64_t client_id);
    void on_keepalive(std::int64_t client_id);
    /// The client outlives a stop of its process, as long as nobody has to wait for it.
    void allow_stops(std::int64_t client_id);
    void on_close(std::int64_t client_id);
    /// Nobody is taken to be silent since before now: it was the driver that stood still.
    void restart_liveness();

    /// Calls release(client_id) for each that closed, and forgets it. Returns how many.
    template <class Release>
    int release_closed(Release&& release);
    /// The same for each that has fallen silent, except where is_busy(client_id): it waits for us. Call
    /// often: it looks at each client once in a timer interval, or in kLookInterval with signs of life.
    /// One that may stop may be silent for as long as its process exists, unless can_delay(client_id).
    template <class IsBusy, class CanDelay, class Release>
    void release_silent(
        Instant now, std::int64_t epoch_ms, IsBusy&& is_busy, CanDelay&& can_delay, Release&& release);

  private:
    static constexpr Duration kLookInterval = milliseconds(150);

    struct Client {
        std::int64_t id = 0;
        observe::Counter heartbeat;  ///< epoch ms, written by the client
        base::HeartbeatWatch watch;
        bool is_closed = false;
        bool rings = true;
        bool has_life_sign = false;
        bool may_stop = false;
    };
    enum class Life : std::uint8_t { kFine, kStopped, kOver };

    [[nodiscard]] Client* find(std::int64_t client_id);
    [[nodiscard]] Life life_of(Client& client, Instant now, std::int64_t epoch_ms) const;
    void announce_timeout(const Client& client);
    void forget(std::size_t index);
    void count_without_bell(int change);

    ConductorServices& services_;
    std::vector<Client> clients_;
    std::size_t closed_ = 0;  ///< clients that are closed and not released yet
    int without_bell_ = 0;    ///< clients that ring no bell
    Sweep silence_checks_;
};

template <class Release>
int Clients::release_closed(Release&& release) {
    int count = 0;
    for (std::size_t i = clients_.size(); closed_ > 0 && i-- > 0;) {
        if (clients_[i].is_closed && !services_.events.backlogged()) {
            release(clients_[i].id);
            forget(i);
            --closed_;
            ++count;
        }
    }
    return count;
}

template <class IsBusy, class CanDelay, class Release>
void Clients::release_silent(
    Instant now, std::int64_t epoch_ms, IsBusy&& is_busy, CanDelay&& can_delay, Release&& release) {
    const Duration timer = services_.options.timer_interval;
    const Duration interval = services_.life_signs != nullptr ? std::min(timer, kLookInterval) : timer;
    silence_checks_.take(now, interval, clients_.size(), [&](std::size_t i) {
        const Life life = life_of(clients_[i], services_.now(), epoch_ms);
        if (life != Life::kFine && (life == Life::kOver || can_delay(clients_[i].id)) &&
            !is_busy(clients_[i].id)) {
            announce_timeout(clients_[i]);
            release(clients_[i].id);
            forget(i);
        }
    });
}

}  // namespace fulmar::agent
