#include "agent/driver_watch.h"

#include <array>

namespace fulmar::agent {

DriverWatch::~DriverWatch() {
    if (*core_ != nullptr && seat() != nullptr && agents_.sender) {
        (*core_)->sender_->stop_listening(seat()->bit());
    }
    if (*core_ != nullptr && seat() != nullptr && agents_.receiver) {
        (*core_)->receiver_->raw().stop_listening(seat()->bit());
    }
}

std::unique_ptr<wake::Seat> DriverWatch::take_seat() {
    DriverCore* core = *core_;
    if (core == nullptr || core->files_.bells == nullptr) {
        return nullptr;
    }
    auto seat = wake::Seat::take(core->files_.bells, wake::Seat::Row::kNear);
    if (seat == nullptr) {
        return nullptr;
    }
    using layout::Topic;
    for (const auto& [is_polled, topic] :
        std::array{std::pair{agents_.conductor, Topic::kConductor}, std::pair{agents_.sender, Topic::kSender},
            std::pair{agents_.receiver, Topic::kReceiver}, std::pair{agents_.resource, Topic::kResource}}) {
        if (is_polled) {
            seat->listen_to(topic);
        }
    }
    if (agents_.sender) {
        core->sender_->listen(seat->bit());
    }
    if (agents_.receiver) {
        core->receiver_->raw().listen(seat->bit());
    }
    return seat;
}

/// The poll that follows must skip nothing.
void DriverWatch::announce() {
    SeatedWatch::announce();
    DriverCore* core = *core_;
    if (core == nullptr) {
        return;
    }
    if (agents_.receiver) {
        (void)core->take_back();
        core->receiver_->end_quiet();
    }
    if (agents_.conductor && agents_.sender) {
        core->postpone_nothing();
    }
}

void DriverWatch::plan(Instant now, wake::Nap& nap) {
    DriverCore* core = *core_;
    if (core == nullptr) {
        return;
    }
    const wake::Bells* bells = core->files_.bells.get();
    const bool has_silent_client = bells == nullptr || bells->file().has_silent_client();
    nap.end_by(now + core->options().stall_threshold / 2);
    if (agents_.receiver && core->take_back()) {
        nap.end_by(now);
    }
    const std::uint64_t additions = (agents_.sender ? core->sender_->additions() : 0) +
                                    (agents_.receiver ? core->receiver_->raw().additions() : 0);
    if (std::exchange(additions_seen_, additions) != additions && seat() != nullptr) {
        seat()->unsettle();
    }
    if (agents_.sender) {
        core->sender_->plan_sleep(has_silent_client, nap);
    }
    if (agents_.receiver) {
        core->receiver_->plan_sleep(has_silent_client, nap);
    }
    if (agents_.conductor) {
        core->conductor_->plan_sleep(has_silent_client, nap);
    }
    if (agents_.resource) {
        nap.must_look |= core->resource_->has_tasks();
    }
    plan_seat(now, nap);
    if (nap.until <= now && agents_.conductor && agents_.sender) {
        core->postpone_nothing();
    }
    for (const auto& [is_polled, cycle] : std::array{std::pair{agents_.conductor, &core->conductor_cycle_},
             std::pair{agents_.sender, &core->sender_cycle_},
             std::pair{agents_.receiver, &core->receiver_cycle_}}) {
        if (is_polled) {
            cycle->allow_sleep_until(nap.until);
        }
    }
}

void DriverWatch::withdraw(std::span<const port::Readable> seen) {
    SeatedWatch::withdraw(seen);
    if (*core_ != nullptr && agents_.sender) {
        (*core_)->sender_->on_woken(seen);
    }
}

}  // namespace fulmar::agent
