/// Fills the holes that an outage has left in the streams of a topic's writers (lib/decisions/0165).
///
/// The recording after a hole waits. The writer sends the hole again on another stream, with the same ids and
/// positions. That becomes a run between the two.
/// threads: the conductor's.
#pragma once

#include <cstdint>
#include <map>

#include "archive_server/recordings.h"
#include "archive_server/topic_notes.h"

namespace fulmar::archive {

class TopicResends {
  public:
    TopicResends(ServerContext& context, Recordings& recordings, Recordings::Owner& owner)
        : context_(context), recordings_(recordings), owner_(owner) {}

    /// Returns whether a writer's new recording must wait, because its stream is stored only up to `stored`.
    [[nodiscard]] bool holds(
        const Recording& recording, std::int64_t stored, bool is_run_open, const StreamNote& topic);
    /// Returns whether a new recording is of a stream that fills a hole.
    [[nodiscard]] bool adopt(const Recording& recording);
    /// Returns whether that recording has filled a hole.
    bool on_end(std::int64_t recording_id);

    [[nodiscard]] Resend of(std::int32_t writer_id) const;
    /// Returns whether the writer has a hole so new that readers wait for it.
    [[nodiscard]] bool expects(std::int32_t writer_id) const;
    /// It grows whenever a writer is asked for something.
    [[nodiscard]] std::int64_t version() const { return version_; }

  private:
    struct Hole {
        Resend wanted;
        std::int64_t held_id = -1;
        std::int64_t filling_id = -1;
        std::int64_t subscription_id = -1;
        Instant given_up_at;
        Instant since;
    };
    using Holes = std::map<std::int32_t, Hole>;  // by the writer's id

    void close(Holes::iterator hole);

    ServerContext& context_;
    Recordings& recordings_;
    Recordings::Owner& owner_;
    Holes holes_;
    std::int64_t version_ = 0;
};

}  // namespace fulmar::archive
