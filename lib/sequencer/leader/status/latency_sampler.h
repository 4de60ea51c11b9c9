/// Samples each application's latency at the leader: the time from the append of a gateway's request to the
/// commit of its first answer (lib/decisions/0144).
///
/// An application has one open sample at a time. Each `wants_` function says whether the `on_` function after
/// it has anything to do, so a batch or a duty cycle without a sample costs only that.
/// threads: the member's thread. Only observe() allocates.
/// bounds: kApplicationsMax applications.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "cluster/session_table.h"
#include "cluster_member/health/time_histogram.h"
#include "fulmar/application.h"
#include "fulmar/time.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::sequencer {

class LatencySampler {
  public:
    static constexpr std::size_t kApplicationsMax = 128;
    /// The quantiles cover at least this time, and at most a fifth more.
    static constexpr Duration kWindow = seconds(15);
    /// A sample that has no answer after this time counts as unanswered.
    static constexpr Duration kAnswerWaitMax = seconds(60);

    /// A well-formed batch of an application, as it was appended.
    struct Output {
        SourceId application = 0;
        std::uint64_t last_index = 0;
        std::uint64_t cause = 0;  ///< The messages have offsets from it.
        std::span<const std::byte> messages{};
        bool is_of_timers = false;
        bool is_eager = false;  ///< Its replica gets requests before they are committed.
    };
    /// What the leader sees of an application now.
    struct Condition {
        bool is_away = false;          ///< No answer can come.
        bool holds_addressed = false;  ///< Requests to this application alone wait.
        bool holds_broadcast = false;  ///< Requests to everybody wait.
        bool holds_answers = false;    ///< Its answers wait too, which is not its fault.
    };

    struct Part {
        std::int64_t samples = 0;                                    ///< in the window
        std::array<Duration, kLatencyQuantiles.size()> quantiles{};  ///< in the window, or 0 without samples
        std::int64_t count = 0;                                      ///< since restart()
        Duration sum{};                                              ///< since restart()
    };
    /// What the parts leave out.
    struct Omitted {
        std::int64_t unanswered = 0;
        Duration held{};
    };
    struct Summary {
        std::array<Part, kLatencyParts> parts{};  ///< by LatencyPart
        Omitted in_window;
        Omitted since_restart;
    };

    /// This member has become the leader. It forgets everything.
    void restart(Instant now);

    // ---- events

    /// to: the recipient of the batch's first message.
    [[nodiscard]] bool wants_requests(SourceId to, Instant now) const {
        if (to == kEverybody) {
            return now >= any_due_;
        }
        const Track* track = find(to);
        return track != nullptr && now >= track->due;
    }
    /// A gateway's well-formed batch was appended. index: of its first message.
    [[gnu::noinline]] void on_requests(std::span<const std::byte> messages, std::uint64_t index, Instant now);

    /// answered: the cause of the batch's last message.
    [[nodiscard]] bool wants_output(SourceId application, std::uint64_t answered) const {
        const Track* track = find(application);
        return track != nullptr && answered >= track->request;
    }
    [[gnu::noinline]] void on_output(const Output& output, Instant now);

    [[nodiscard]] bool wants_commit(std::uint64_t index) const { return index >= any_commit_; }
    /// The order is committed up to this index.
    [[gnu::noinline]] void on_commit(std::uint64_t index, Instant now);

    /// A replica has handled the order up to `handled`. written: the application's last message in the log.
    void on_report(
        SourceId application, cluster::SessionId replica, std::uint64_t handled, std::uint64_t written);

    // ---- every few milliseconds: first observe() or forget() for each application, and then advance()

    /// The first call begins to sample this application.
    void observe(SourceId application, const Condition& condition, Instant now);
    void forget(SourceId application);
    void advance(Instant now);

    // ---- results

    /// Returns the time that the window covers now.
    [[nodiscard]] Duration window(Instant now) const { return now - marked_at_[oldest_mark_]; }
    /// Returns nothing for an application that is not sampled.
    [[nodiscard]] std::optional<Summary> summary_of(SourceId application, Instant now) const;

  private:
    static constexpr std::uint64_t kNoIndex = UINT64_MAX;
    static constexpr std::size_t kMarks = 6;

    using Times = std::array<cluster::TimeCounts<cluster::FineBuckets>, kLatencyParts>;
    struct Tally {
        Times times{};
        Omitted omitted;
    };
    /// A report of a replica that has handled the request.
    struct Passing {
        cluster::SessionId replica = 0;
        std::uint64_t written = 0;
    };
    /// One application. Its sample is open while it has a `request` or a `commit`.
    struct Track {
        Instant due{};                     ///< when the next sample may begin, or never while one is open
        std::uint64_t request = kNoIndex;  ///< the one that awaits its answer
        std::uint64_t commit = kNoIndex;   ///< the request or the answer that awaits its commit
        Instant began_at{};
        std::optional<Instant> committed_at;  ///< of the request; nothing if an eager replica has answered
        Instant answered_at{};
        std::optional<Passing> passing;
        bool is_addressed = false;  ///< The last sampled request was to this application alone.
        /// Requests that get no answer may always come first. So after the n-th sample in a row that a later
        /// answer has passed, n requests are skipped.
        int passed = 0;
        int skips = 0;
        Duration last_total{};
        cluster::SamplePace pace;  ///< of the samples that were answered
        Tally tally;
        /// Earlier copies of `tally`. The window is what it has gained since the oldest one.
        std::array<Tally, kMarks> marks{};
    };

    [[nodiscard]] Track* find(SourceId application) const {
        return application < by_source_.size() ? by_source_[application].get() : nullptr;
    }
    void begin(Track& track, std::uint64_t index, bool is_addressed, Instant now);
    /// Records the parts of a sample whose answer is committed.
    static void record(Track& track, Instant now);
    /// Adds the time that an open sample has waited so far, if that is a stall.
    static void add_stall(const Track& track, Instant now, Times& times);
    void end_unanswered(Track& track);
    void end(Track& track);

    std::vector<std::unique_ptr<Track>> by_source_;
    std::vector<Track*> tracks_;
    Instant any_due_ = Instant::never();   ///< No track's `due` is earlier.
    std::uint64_t any_commit_ = kNoIndex;  ///< No track's `commit` is lower.
    Instant advanced_at_;
    std::array<Instant, kMarks> marked_at_{};
    std::size_t oldest_mark_ = 0;
};

}  // namespace fulmar::sequencer
