/// The core of a TopicReader. It takes a topic's runs in order, and reads each from a replay or the live
/// stream.
/// threads: one.
#pragma once

#include <cstdint>
#include <map>

#include "archive_client/topic_cursor.h"
#include "archive_client/topic_live.h"
#include "archive_client/topic_track.h"
#include "fulmar/topic.h"

namespace fulmar::archive_client {

/// Returns whether messages are missing for certain. Any other gap is a doubt.
[[nodiscard]] inline bool is_loss(const Gap& gap) {
    return gap.cause == GapCause::kPurged || (gap.length > 0 && gap.cause != GapCause::kMissed);
}

class TopicReading : private TopicLink::User {
  public:
    /// errors: kGeneric for a damaged cursor.
    [[nodiscard]] static Result<std::unique_ptr<TopicReader>> open(Client& client, std::string name,
        const TopicStart& start, TopicHandler handler, TopicOptions options, TopicLink::Connect connect);

    TopicReading(Client& client, std::string name, TopicHandler handler, TopicOptions options,
        TopicLink::Connect connect);
    virtual ~TopicReading() = default;

    /// All events of a poll but overruns come before its messages. Those two change only the cursor's
    /// positions.
    int poll(int frame_limit);
    [[nodiscard]] Instant next_due(Instant now) const;
    [[nodiscard]] bool is_caught_up() const;
    /// It has read all of its open runs, and has no room for the next one.
    [[nodiscard]] bool is_crowded() const;
    [[nodiscard]] const TopicLink& link() const { return link_; }

    /// A loss ends it also if it has a handler for gaps, which then hears only of doubts.
    void end_at_loss() { ends_at_loss_ = true; }
    [[nodiscard]] TopicCursor cursor() const;
    /// It reuses the cursor's memory.
    void copy_cursor(TopicCursor& to) const;
    [[nodiscard]] Client& client() const { return link_.client(); }
    struct Place {
        std::int64_t run = 0;
        std::int64_t from = 0;  ///< the run's position before the message
    };
    /// It is valid inside the handler of a message or an overrun.
    [[nodiscard]] Place place_at_hand() const { return at_hand_; }

  private:
    using Tracks = std::map<std::int64_t, Track>;
    /// What comes next in the one order.
    struct Step {
        Tracks::value_type* entry = nullptr;  ///< the only track to read; null: all of them, or none
        std::int64_t limit = 0;
        bool may_start = false;  ///< Nothing unread comes before the next run.
    };

    [[nodiscard]] TopicQuestion question() const override;
    void on_answer() override;
    void on_lost() override;

    [[nodiscard]] const archive::RunFacts* facts_of(std::int64_t number) const;
    /// Returns whether the set of tracks has changed.
    [[nodiscard]] bool review(Tracks::iterator entry, const archive::RunFacts& run, Instant now);
    void finish(Tracks::iterator entry, const archive::RunFacts& run);
    /// The run that is to begin next, or null.
    [[nodiscard]] const archive::RunFacts* next_to_start(std::int64_t& number) const;
    void start_next();
    [[nodiscard]] bool merges() const;
    /// It asks for the slices that it lacks to go on.
    [[nodiscard]] Step next_step();
    [[nodiscard]] Step step_by_slices(std::int64_t next_number, bool is_bound);
    int read_in_order(int frame_limit);
    [[nodiscard]] bool has_read_its_runs() const;
    [[nodiscard]] bool must_wait(const archive::RunFacts& run) const;
    void pass_gap(Track& track, const archive::RunFacts& run, GapCause cause, std::int64_t until);
    void pass_overrun(const Gap& mark);
    void tell(const Gap& gap) const;
    /// The reader has just moved past the gap, from `before`.
    void tell_loss(Gap gap, const TopicCursor& before);
    void announce(const Track& track, const archive::RunFacts& run, bool has_come) const;

    [[nodiscard]] bool awaits(const Image& live_image) const;
    int read(Tracks::value_type& entry, std::int64_t limit, int frame_limit);
    void deliver(Track& track, std::span<const std::byte> frame, const Header& header);

    const TopicHandler handler_;
    const TopicOptions options_;
    TopicLink link_;
    TrackReplays replays_{link_, [this](const Gap& mark) { pass_overrun(mark); }};
    std::uint64_t topic_id_ = 0;
    std::int64_t start_ns_ = 0;
    std::int64_t next_run_ = 0;
    std::uint32_t witness_ = 0;
    Tracks tracks_;
    std::int64_t seen_turn_ = 0;
    bool is_free_ = false;  // The replays bring nothing of a later turn than that.
    bool ends_at_loss_ = !options_.events.on_gap;
    std::optional<TopicCursor> before_loss_;  // that has ended it
    Place slices_wanted_{.run = -1};
    Place at_hand_;
    LiveStream live_{link_};
    bool is_polling_ = false;
    bool must_start_over_ = false;
    bool is_settled_ = false;
    bool has_begun_fetched_ = false;  // in the last poll, and further ones follow
};

}  // namespace fulmar::archive_client

class fulmar::TopicReader::Core final : public archive_client::TopicReading {
  public:
    using TopicReading::TopicReading;
};
