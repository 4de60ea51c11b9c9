/// A reader's progress in one run of a topic, and the replay that brings that run.
/// threads: one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "archive/topic_state.h"
#include "archive_client/topic_fetch.h"
#include "archive_client/topic_link.h"
#include "archive_client/topic_merge.h"
#include "client/requested.h"
#include "fulmar/fragment_assembler.h"

namespace fulmar::archive_client {

struct Track {
    explicit Track(std::int64_t at) { move_to(at); }

    /// Forgets a message that has come in part.
    void move_to(std::int64_t at) {
        position = resume = read_to = at;
        message.reset();
    }

    std::int64_t position = 0;  ///< after the last whole message
    std::int64_t resume = 0;    ///< after the last frame; a replay can begin there
    std::int64_t read_to = 0;   ///< Padding after that frame counts.
    client::MessageBuilders::Builder message;
    bool is_started = false;
    bool is_announced = false;
    bool is_broken_off = false;  ///< The reader has been told so. The track stays in case its stream goes on.
    RunSlices slices;

    // The replay.
    std::shared_ptr<FetchedRun> fetched;  ///< It comes first, and usually is all of the run.
    std::int64_t request = -1;
    std::int64_t replay_id = -1;
    bool has_had_image = false;
    Instant due;  ///< of the next request, or of the image
    std::int64_t asked_from = 0;
    int failures = 0;  ///< in a row, without progress

    [[nodiscard]] bool is_replaying() const { return fetched != nullptr || request != -1 || replay_id != -1; }
};

/// Asks for the replays of a reader's tracks, which all come to one subscription.
class TrackReplays {
  public:
    /// `on_overrun` is called inside the poll of a replay's image.
    TrackReplays(TopicLink& link, std::function<void(const Gap&)> on_overrun)
        : link_(link), on_overrun_(std::move(on_overrun)) {}

    /// Takes the next step towards a replay of the run from the track's place on.
    void advance(Track& track, const archive::RunFacts& run, Instant now);
    void stop(Track& track);
    /// Asks for the short runs from this one on.
    void fetch_ahead(std::int64_t next_run);
    /// Gives a track that begins its run what was fetched for it.
    void take_fetched(Track& track, std::int64_t number);
    [[nodiscard]] bool has_fetched_ahead() const { return !ahead_.empty(); }
    /// The session has ended. Each track has to be stopped too.
    void close();

    /// Null while the track has no replay. The pointer obeys the rule of class Image.
    [[nodiscard]] Image* image_of(const Track& track) const;
    [[nodiscard]] Subscription* subscription() const { return subscription_.get(); }

  private:
    /// Returns whether `channel_` is known.
    [[nodiscard]] Result<bool> subscribe(const ArchiveClient& archive);
    [[nodiscard]] ArchiveStatus request(Track& track, const archive::RunFacts& run, Instant now);
    void give_up(Track& track, Instant now);
    void look_at_fetched(Track& track);

    TopicLink& link_;
    const std::function<void(const Gap&)> on_overrun_;
    client::Requested<Subscription> subscription_;
    std::string unresolved_;  // with the port 0
    std::string channel_;     // as the archive is told
    std::int32_t stream_id_ = 0;
    bool has_served_ = false;
    std::map<std::int64_t, std::shared_ptr<FetchedRun>> ahead_;  // by run
    std::int64_t next_fetch_ = 0;
};

}  // namespace fulmar::archive_client
