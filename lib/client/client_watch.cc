#include "client/client_watch.h"

#include "client/conductor.h"

namespace fulmar::client {

std::unique_ptr<wake::Seat> EventsWatch::take_seat() {
    const auto& bells = conductor_->bells();
    auto seat = bells != nullptr ? wake::Seat::take(bells, wake::Seat::Row::kFar) : nullptr;
    if (seat != nullptr) {
        seat->listen_to(layout::Topic::kFarEvents);
    }
    return seat;
}

void EventsWatch::plan(Instant now, wake::Nap& nap) {
    plan_seat(now, nap);
    nap.end_by(conductor_->next_timer());
}

StreamsWatch::~StreamsWatch() {
    if (has_asked_for_seat()) {
        conductor_->leave(this);
    }
}

std::unique_ptr<wake::Seat> StreamsWatch::take_seat() {
    const auto& bells = conductor_->bells();
    auto seat = bells != nullptr ? wake::Seat::take(bells, wake::Seat::Row::kNear) : nullptr;
    // A conductor's thread wakes the waiters itself, when it has handled the events.
    if (seat != nullptr && !conductor_->options().own_thread) {
        seat->listen_to(layout::Topic::kEvents);
    }
    conductor_->join(this, seat != nullptr ? seat->bit() : 0, waker_);
    return seat;
}

void StreamsWatch::plan(Instant now, wake::Nap& nap) {
    const Listeners& listeners = conductor_->listeners();
    if (seat() != nullptr) {
        if (const std::uint64_t additions = listeners.additions(); additions != additions_seen_) {
            additions_seen_ = additions;
            seat()->unsettle();
        }
        nap.must_look |= listeners.depends_on_clients() && conductor_->bells()->file().has_silent_client();
    }
    plan_seat(now, nap);
    if (!conductor_->options().own_thread) {
        nap.end_by(conductor_->next_timer());
    }
}

}  // namespace fulmar::client
