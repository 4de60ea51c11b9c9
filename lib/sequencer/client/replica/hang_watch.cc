#include "sequencer/client/replica/hang_watch.h"

namespace fulmar::sequencer {

bool HangWatch::look(Instant now) {
    // A longer gap means that the whole process has stood still.
    const Duration step = std::min(now - std::exchange(looked_at_, now), kLookInterval + kLookInterval);
    const EventMark present = mark_.copy();
    lasted_ = std::exchange(seen_, present) == present ? lasted_ + step : Duration{};
    const Fault call = seen_.call();
    const bool hangs = call && seen_.application() < subject_.applications.size() &&
                       lasted_ >= (call.callback >= Callback::kLoadSnapshot ? kStateTimeout : kEventTimeout);
    if (!hangs) {
        heartbeats_.reset();
        visitor_.reset();
    }
    return hangs;
}

void HangWatch::report(Instant now, Client& client) {
    if (!heartbeats_) {
        heartbeats_.emplace(visitor_.emplace(client, subject_.visits));
    }
    if (heartbeats_->is_due(now)) {
        ReplicaHeartbeat told{.name = subject_.applications.at(seen_.application()),
            .replica = subject_.replica,
            .instance = subject_.instance,
            .build = {.fault = seen_.call()}};
        told.build.fault.failure = Failure::kHangs;
        told.build.fault.process = subject_.process;
        told.build.fault.text = subject_.host;
        heartbeats_->send(now, encode_heartbeat(told));
    }
    (void)heartbeats_->poll(now);
}

}  // namespace fulmar::sequencer
