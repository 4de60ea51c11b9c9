#include "sequencer/retention/registered_replicas.h"

#include <algorithm>

namespace fulmar::sequencer {
namespace {

ApplicationId application_of(const RegisteredReplica& replica) {
    return replica.said.application;
}

}  // namespace

RegisteredReplica* RegisteredReplicas::take(const ReplicaHeartbeat& heartbeat, Instant now) {
    RegisteredReplica* replica = find(heartbeat.application, heartbeat.instance);
    if (replica == nullptr) {
        if (all_.size() == kMax) {
            return nullptr;
        }
        const auto place = std::ranges::upper_bound(all_, heartbeat.application, {}, application_of);
        return &*all_.insert(place, {.said = heartbeat, .heard = now, .moved_at = now, .taking_since = now});
    }
    if (heartbeat.needs_from != replica->said.needs_from) {
        replica->moved_at = now;
    }
    if (heartbeat.is_taking && !replica->said.is_taking) {
        replica->taking_since = now;
    }
    replica->said = heartbeat;
    replica->heard = now;
    return replica;
}

void RegisteredReplicas::forget_silent(Instant now) {
    std::erase_if(all_, [now](const RegisteredReplica& each) { return now - each.heard > kMemory; });
}

std::span<RegisteredReplica> RegisteredReplicas::of(ApplicationId application) {
    return {std::ranges::lower_bound(all_, application, {}, application_of),
        std::ranges::upper_bound(all_, application, {}, application_of)};
}

std::span<const RegisteredReplica> RegisteredReplicas::of(ApplicationId application) const {
    return {std::ranges::lower_bound(all_, application, {}, application_of),
        std::ranges::upper_bound(all_, application, {}, application_of)};
}

RegisteredReplica* RegisteredReplicas::find(ApplicationId application, std::uint64_t instance) {
    for (RegisteredReplica& each : of(application)) {
        if (each.said.instance == instance) {
            return &each;
        }
    }
    return nullptr;
}

const RegisteredReplica* RegisteredReplicas::find(ApplicationId application, std::string_view replica) const {
    const RegisteredReplica* last = nullptr;
    for (const RegisteredReplica& each : of(application)) {
        if (each.said.replica == replica && (last == nullptr || each.heard > last->heard)) {
            last = &each;
        }
    }
    return last;
}

}  // namespace fulmar::sequencer
