/// One topic: its runs, from their beginning to their deletion (lib/decisions/0153).
///
/// A run is in the catalog first, and then in the notes. Only then does it take messages or show to readers.
/// threads: the conductor's.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "archive/tail_release.h"
#include "archive_server/lasting_recording.h"
#include "archive_server/topic_resends.h"
#include "archive_server/topic_retention.h"

namespace fulmar::archive {

class Topic final : public LastingRecording {
  public:
    Topic(const TopicParts& parts, const std::string& name, TopicNote& note);

    /// Null: it has left the table. It is then kept as it is, and can still be read.
    void configure(const TopicSettings* settings);
    /// It enters its next poll into the agenda.
    int poll();
    /// Only finishes what uses the disk.
    int drain();
    [[nodiscard]] bool is_idle() const { return releases_.empty(); }

    [[nodiscard]] std::uint64_t id() const { return note_.id; }
    [[nodiscard]] std::int64_t version() const { return version_ + resends_.version(); }
    [[nodiscard]] bool is_raw() const;
    [[nodiscard]] bool is_raw(const TopicRun& run) const;
    /// Runs from this number on are not durable yet.
    [[nodiscard]] std::int64_t run_count() const { return shown_; }
    /// Keeps a place for the writer of a control session until its first run, and returns its id. The id is 0
    /// if `draw` is, or if the topic's channel fixes its streams' ids. Returns nothing if the topic has no
    /// place left.
    [[nodiscard]] std::optional<std::int32_t> reserve(std::int64_t session, std::int32_t draw);
    [[nodiscard]] Resend resend_of(std::int32_t writer_id) const { return resends_.of(writer_id); }
    /// Returns the witness of the run before that one, or 0.
    [[nodiscard]] std::uint32_t witness_before(std::int64_t number) const;
    void forget_session(std::int64_t session);
    [[nodiscard]] const std::map<std::int64_t, TopicRun>& runs() const { return note_.runs; }
    /// Returns the run as it is at this moment, or null.
    [[nodiscard]] const TopicRun* look_at(std::int64_t number);
    /// Only its name and its stream.
    [[nodiscard]] TopicSummary short_summary() const;
    /// It looks at all runs.
    [[nodiscard]] TopicSummary summary();
    [[nodiscard]] bool has_recording(std::int64_t recording_id) const;

    std::set<std::int64_t> readers;  ///< control sessions
    const std::shared_ptr<TopicTurns> turns = std::make_shared<TopicTurns>();

    [[nodiscard]] std::int32_t segment_length() const override;
    bool admit(const Recording& recording, std::int64_t image_id) override;
    void prepare(RecordingSession::Init& init) override;
    void on_end(std::int64_t recording_id, bool is_whole) override;
    void on_failure() override;
    [[nodiscard]] std::string why_kept() const override;

  private:
    struct Beginning {
        std::int64_t number = 0;
        NotesFile::Ticket ticket = 0;
    };

    [[nodiscard]] std::int64_t room_needed() const override;
    /// Returns the run of the same stream that the recording continues, or -1.
    [[nodiscard]] std::int64_t earlier_run(const Recording& recording, std::int64_t image_id) const;
    [[nodiscard]] bool is_named(const Recording& recording) const;
    void note_publisher(const Recording& recording);
    std::int64_t add_run(const TopicRun& run);
    void watch_outage();
    void watch_clock();
    void poll_at(Instant due);
    void link(std::int64_t number);
    void look_for_lost_runs(const StreamNote& stream);
    int show_begun();
    void decide_ends();
    void release_tails();
    void count();

    const TopicParts parts_;
    const std::string name_;
    TopicNote& note_;
    std::optional<TopicSettings> settings_;
    TopicRetention retention_;
    TopicResends resends_;
    TopicAgenda::iterator due_;
    std::map<std::int64_t, std::int32_t> reserved_;  // writers' ids, by control session
    std::map<std::int64_t, std::int64_t> open_;      // numbers, by recording
    std::deque<Beginning> beginning_;
    std::map<std::int64_t, Instant> undecided_;  // since when, by number
    std::int64_t shown_;
    std::int64_t last_stream_ = -1;  // the last run that is shown and is no outage
    std::int64_t version_ = 0;
    bool may_have_missed_;  // Somebody may have published while it had no subscription.
    bool was_configured_ = false;
    std::int64_t room_ = 0;                // for the runs that were open when the last one began
    Instant unsettled_at_;                 // when a run was last about to begin
    Instant deaf_at_;                      // when it last had no subscription
    const CatalogFile::Ticket recovered_;  // for the stop positions that the start has found
    std::deque<std::int64_t> unreleased_;  // recordings
    std::list<TailRelease> releases_;
    std::array<PendingCounter, 5> counters_;
    Instant next_count_;
    std::int64_t saved_gaps_ = 0;
};

}  // namespace fulmar::archive
