/// The sessions whose setup the receiver waits for, so that it forgets them without a search of all streams.
/// threads: the receiver.  Bounds: a note is dropped soon after its deadline.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "agent/channel_endpoint.h"
#include "agent/receiver_detail.h"

namespace fulmar::agent {

class PendingSetups {
  public:
    /// Call whenever a pending session gets a deadline. Deadlines come in ascending order.
    void add(
        ReceiveChannelEndpoint& endpoint, std::int32_t stream_id, std::int32_t session_id, Instant deadline) {
        notes_.push_back({&endpoint, stream_id, session_id, deadline});
    }
    void forget(const ReceiveChannelEndpoint& endpoint) {
        std::erase_if(notes_, [&](const Note& note) { return note.endpoint == &endpoint; });
    }

    /// Erases some sessions that are still pending after their deadline. True: more are due. The step grows
    /// with the notes, so it keeps up with a flood.
    [[nodiscard]] bool expire(Instant now) {
        const auto is_due = [&] { return !notes_.empty() && notes_.front().deadline <= now; };
        for (std::size_t n = kStep + notes_.size() / kShare; n > 0 && is_due(); --n) {
            const Note note = notes_.front();
            notes_.pop_front();
            auto* stream = note.endpoint->streams.find(key_of(note.stream_id));
            const auto* entry =
                stream == nullptr ? nullptr : (*stream)->entries.find(key_of(note.session_id));
            if (entry != nullptr && entry->state == SessionState::kPendingSetup && now >= entry->deadline) {
                (*stream)->entries.erase(key_of(note.session_id));
            }
        }
        return is_due();
    }

  private:
    static constexpr std::size_t kStep = 16;
    static constexpr std::size_t kShare = 256;

    struct Note {
        ReceiveChannelEndpoint* endpoint = nullptr;
        std::int32_t stream_id = 0;
        std::int32_t session_id = 0;
        Instant deadline;
    };

    std::deque<Note> notes_;
};

}  // namespace fulmar::agent
