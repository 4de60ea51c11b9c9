// The sender's part in its thread's sleep, and whom it wakes.
#include <algorithm>
#include <limits>
#include <utility>

#include "agent/sender.h"
#include "wake/seat.h"

namespace fulmar::agent {

void Sender::listen(std::uint64_t seat) {
    seats_ |= seat;
    publications_.for_each([seat](transport::NetworkPublication& publication) {
        wake::listen(publication.log().frame_listeners(), seat);
        publication.spare_wakeups();
    });
}

void Sender::stop_listening(std::uint64_t seat) {
    seats_ &= ~seat;
    publications_.for_each([seat](transport::NetworkPublication& publication) {
        wake::stop_listening(publication.log().frame_listeners(), seat);
    });
}

void Sender::listen_to(transport::NetworkPublication& publication) {
    if (seats_ != 0) {
        wake::listen(publication.log().frame_listeners(), seats_);
        publication.spare_wakeups();
        ++additions_;
    }
}

void Sender::plan_sleep(bool has_silent_client, wake::Nap& nap) {
    if (has_silent_client && publications_.size() > 0) {
        nap.must_look = true;
        producers_.look_around(publications_.size(),
            [this](transport::NetworkPublication& publication) { publications_.wake(publication); });
    }
    // A port that had no room says nothing when it has some again.
    nap.must_look |= std::exchange(was_send_short_, false);
    for (const transport::NetworkPublication* publication : publications_.active()) {
        const Instant due = publication->turn.quiet_until;
        if (due == Instant{} || due > last_poll_) {
            nap.end_by(due);
        } else {
            nap.must_look = true;  // Its last turn left something undone, such as a retransmission.
        }
    }
    nap.end_by(earlier(publications_.last_moment(), next_destination_check_));
    for (const port::PacketQueue* queue : context_.queues) {
        nap.end_on(queue->descriptor());
    }
}

void Sender::on_woken(std::span<const port::Readable> seen) {
    for (const port::PacketQueue* queue : context_.queues) {
        if (!seen.empty() && wake::is_ready(seen, queue->descriptor())) {
            next_costly_look_ = {};
        }
    }
}

/// The conductor may sleep until an eighth of the publisher's window is sent.
void Sender::tell_progress(transport::NetworkPublication& publication) const {
    constexpr std::int64_t kStepMax = 128 * 1024;
    if (context_.bells == nullptr) {
        publication.tell_at = std::numeric_limits<std::int64_t>::max();
        return;
    }
    publication.tell_at = publication.sender_position() +
                          std::clamp<std::int64_t>(publication.options().term_window_length / 8, 1, kStepMax);
    context_.bells->tell(layout::Topic::kConductor);
}

}  // namespace fulmar::agent
