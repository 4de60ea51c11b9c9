#include "agent/clients.h"

#include <algorithm>
#include <string>

#include "base/plant.h"
#include "layout/counter_keys.h"

namespace fulmar::agent {

Clients::Client* Clients::find(std::int64_t client_id) {
    const auto known = std::find_if(clients_.begin(), clients_.end(),
        [&](const Client& client) { return client.id == client_id && !client.is_closed; });
    return known == clients_.end() ? nullptr : &*known;
}

Status Clients::admit(std::int64_t client_id) {
    if (find(client_id) != nullptr) {
        return Done{};
    }
    if (clients_.size() >= kClientsMax) {
        return fail(ErrorCode::kGeneric,
            "the driver holds its maximum of " + std::to_string(kClientsMax) + " clients");
    }
    const layout::CounterKey key = layout::client_heartbeat_key(client_id);
    const layout::CounterLabel label = layout::client_heartbeat_label(client_id);
    const observe::Counter heartbeat = services_.allocate_counter({layout::counter_type::kClientHeartbeat,
        key.span(), label.view(), client_id, client_id, 0, services_.epoch_ms()});
    if (heartbeat.id() == layout::kNullCounterId) {
        return fail(ErrorCode::kGeneric, ConductorServices::kNoCounter);
    }
    const bool rings = services_.bells == nullptr || services_.bells->file().is_ringing(client_id);
    const bool has_life_sign =
        services_.life_signs != nullptr && services_.life_signs->is_shown(client_id).value_or(false);
    clients_.push_back({client_id, heartbeat, {}, false, rings, has_life_sign});
    if (!rings) {
        count_without_bell(1);
    }
    services_.events.send(layout::EventType::kCounterReady, layout::CounterEvent{client_id, heartbeat.id()});
    return Done{};
}

/// The event that follows wakes the clients, so that they see the change too.
void Clients::count_without_bell(int change) {
    without_bell_ += change;
    FULMAR_SIM_ASSERT(without_bell_ >= 0, "a client without a bell is forgotten once");
    services_.bells->file().show_silent_client(without_bell_ > 0);
    services_.bells->tell(layout::Topic::kSender);
    services_.bells->tell(layout::Topic::kReceiver);
}

void Clients::on_keepalive(std::int64_t client_id) {
    if (Client* client = find(client_id)) {
        client->heartbeat.set_release(services_.epoch_ms());
    }
}

void Clients::allow_stops(std::int64_t client_id) {
    if (Client* client = find(client_id)) {
        client->may_stop = true;
    }
}

void Clients::on_close(std::int64_t client_id) {
    if (Client* client = find(client_id)) {
        client->heartbeat.set_release(0);
        client->is_closed = true;
        ++closed_;
        FULMAR_SIM_ASSERT(
            closed_ == static_cast<std::size_t>(std::ranges::count(clients_, true, &Client::is_closed)),
            "each closed client is counted until it is released");
    }
}

void Clients::restart_liveness() {
    const Instant now = services_.now();
    for (Client& client : clients_) {
        client.watch.forgive(now);
    }
}

Clients::Life Clients::life_of(Client& client, Instant now, std::int64_t epoch_ms) const {
    // A client beats twice a second, so one that lives costs no system call.
    constexpr Duration kOverdue = milliseconds(620);
    const std::int64_t beat_ms = client.heartbeat.get_acquire();
    const Duration silence = client.watch.look(now, beat_ms);
    if (client.is_closed || FULMAR_PLANTED(kClientNeverTimesOut)) {
        return Life::kFine;
    }
    const bool has_timed_out = silence > services_.options.client_liveness_timeout;
    const bool is_overdue =
        has_timed_out || silence > kOverdue || beat_ms < epoch_ms - kOverdue.ns / 1'000'000;
    const std::optional<bool> exists =
        client.has_life_sign && is_overdue ? services_.life_signs->is_shown(client.id) : std::nullopt;
    if (!has_timed_out) {
        return exists.value_or(true) ? Life::kFine : Life::kOver;
    }
    return client.may_stop && exists.value_or(false) ? Life::kStopped : Life::kOver;
}

void Clients::announce_timeout(const Client& client) {
    services_.system[layout::SystemCounter::kClientTimeouts].increment_relaxed();
    services_.events.send(layout::EventType::kClientTimeout, layout::ClientTimeout{client.id});
}

void Clients::forget(std::size_t index) {
    const Client client = clients_[index];
    clients_.erase(clients_.begin() + static_cast<std::ptrdiff_t>(index));
    if (!client.rings) {
        count_without_bell(-1);
    }
    services_.free_counter(client.heartbeat.id());
    services_.events.unavailable_counter(client.id, client.heartbeat.id());
}

}  // namespace fulmar::agent
