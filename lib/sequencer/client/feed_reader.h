/// Reads the committed log from a given position: every message once and in order, even if members fail.
///
/// One subscription merges the feeds of several members, which carry the same frames at the same positions. A
/// member replays whatever the reader has missed, including the log from before the reader started. The next
/// frame is taken from whichever stream has it.
///
/// A handler may take as long as it likes. The message's bytes stay valid during the call, and a replay
/// supplies what the reader has missed meanwhile.
/// threads: single-threaded.
/// errors: error() is permanent. It is set if the options are invalid, if the members refuse the credentials,
/// if no member has the log from this position any more, or if their log is of another history.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster_client/visitor.h"
#include "fulmar/client.h"
#include "fulmar/result.h"
#include "fulmar/time.h"
#include "sequencer/application/ending.h"
#include "sequencer/client/feed_live.h"
#include "sequencer/client/feed_replay.h"
#include "sequencer/client/feed_timing.h"
#include "sequencer/client/history_guard.h"
#include "sequencer/client/locator.h"
#include "sequencer/client/member_news.h"
#include "sequencer/client/trace.h"

namespace fulmar::sequencer {

class FeedReader {
  public:
    struct Options {
        std::string members;  ///< comma-separated `id=host:port`, as for a cluster client
        /// The address at which members reach this process. Port 0 means any port. With a fixed port, the
        /// reader also uses the ports that follow it, one for each member. Other parameters, such as rcv-wnd,
        /// apply to the live feed.
        std::string channel = "aeron:udp?endpoint=localhost:0";
        std::int64_t position = 0;  ///< the start of a message; 0 for the first one
        /// Prefers the feeds of followers, if there are enough. The leader's work then does not grow with the
        /// number of readers, but messages may arrive one hop later.
        bool spares_leader = false;
        /// Subscribes to the leader's feed unless the followers' come as early, or `spares_leader` is set.
        /// This suits readers whose latency others depend on.
        bool prefers_leader = false;
        /// The history and the term that the log has at `position`, as far as they are known (Trace).
        cluster::HistoryId history{};
        std::int64_t term = 0;
        /// A member has just confirmed history and term, so the reader starts without asking again.
        bool is_checked = false;
        CredentialsSupplier credentials{};
        /// The reader polls this visitor, which outlives it. If it is null, the reader makes its own.
        cluster_client::Visitor* visitor = nullptr;
    };
    /// Receives a message and its end position. If it returns false, the message is delivered again later.
    using Handler = std::function<bool(std::span<const std::byte> message, std::int64_t position)>;

    struct Counts {
        std::uint64_t replays = 0;      ///< replays requested
        std::uint64_t left_behind = 0;  ///< live images abandoned
        std::uint64_t joins = 0;        ///< live images joined
    };

    /// `seed` selects the first member to ask, and the session ids of replays.
    FeedReader(Client& client, const Options& options, std::uint64_t seed);

    /// Delivers up to `messages_max` messages. Returns how many.
    int poll(Instant now, const Handler& handler, int messages_max);

    /// Tells the reader that the log is known to continue beyond position(). While this is set, the reader
    /// soon leaves a member that sends nothing more.
    void set_behind(bool is_behind) { is_behind_ = is_behind; }

    /// The end of the last message that the handler accepted.
    [[nodiscard]] std::int64_t position() const { return position_; }
    /// The history, term and position that the reader has reached.
    [[nodiscard]] Trace trace() const { return guard_.trace(position_); }
    /// True while the reader waits for a member to confirm its history.
    [[nodiscard]] bool is_held() const { return guard_.is_holding(); }
    /// Explains why the reader is held. It is empty unless is_held().
    [[nodiscard]] std::string why_held() const { return guard_.why_holding(); }
    /// True if the reader follows the live feed and needs no replay. That feed may be stale (EndCheck).
    [[nodiscard]] bool is_live() const {
        // A reader that only probes a quiet log stays live. Its own next message may be what ends the
        // silence.
        return has_joined_ && (is_probing_ || !replay_->is_requested()) && !guard_.is_holding();
    }
    [[nodiscard]] const Counts& counts() const { return counts_; }
    /// The log's term length. It is known from the first call of a handler.  units: bytes
    [[nodiscard]] std::int32_t term_length() const { return term_length_; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// The driver's last refusal, or empty. The refused request is retried.
    [[nodiscard]] const std::string& driver_error() const {
        return live_->driver_error().empty() ? replay_->driver_error() : live_->driver_error();
    }

  private:
    /// Opens streams to these members, and replaces any earlier streams.
    void open(const std::string& members);
    [[nodiscard]] Status make_streams(const std::string& listed);
    /// Returns the members that have the history to follow, or all members if none has it.
    [[nodiscard]] std::vector<cluster_client::MemberEndpoint> unshunned(
        const std::vector<cluster_client::MemberEndpoint>& members) const;
    void follow_survey();
    int read_live(Instant now, const Handler& handler, int messages_max);
    int read_replay(const Handler& handler, int messages_max);
    /// may_change: the image's memory may be overwritten at any time.
    int read(Image& image, bool may_change, const Handler& handler, int messages_max);
    /// Delivers a message that is not an event of the present term. Returns false if it must be delivered
    /// again.
    [[gnu::noinline]] bool hand_out_unusual(
        std::span<const std::byte> message, std::int64_t position, const Handler& handler);
    /// Polls the requests to the members, and sets error() if their answers call for it.
    void poll_visits(Instant now);
    void follow_members(const std::vector<cluster_client::MemberEndpoint>& known);
    void end_as_purged();
    void skip_ahead(Image& live) const;
    void note_leader(std::int64_t mark);
    void check_timeouts(Instant now);
    [[nodiscard]] bool is_replay_overdue(Instant now) const;
    /// Abandons the live image and continues with a replay.
    void leave_live(Instant now);
    /// Replaces every stream. A stream from before a recovery or a restore may hold frames of the lost
    /// history at positions that the reader has not reached yet.
    void renew_streams(Instant now);
    void request_replay(Instant now);

    Client& client_;
    const std::string members_;
    const std::string channel_;
    std::uint64_t seed_;
    std::vector<std::int32_t> shunned_;  // members of another history, which the reader does not use
    const bool spares_leader_;
    const bool prefers_leader_;
    std::int64_t leader_mark_ = 0;  // the last leader's mark that a frame has carried (feed.h)
    Instant doubts_followers_until_{};
    std::unique_ptr<cluster_client::Visitor> own_visitor_;
    cluster_client::Visitor& visitor_;
    HistoryGuard guard_;
    MemberNews news_{visitor_};
    std::size_t others_followed_ = 0;  // so many of KnownMembers::others supply feeds and replays
    // finds the oldest index for the error, once position_ is known to be purged.
    std::optional<Locator> oldest_;
    Instant purged_at_;
    std::int64_t purged_until_ = 0;
    std::unique_ptr<FeedLive> live_;
    std::unique_ptr<FeedReplay> replay_;
    std::int64_t position_ = 0;
    std::int64_t next_frame_ = 0;     // the end of the last frame read
    std::vector<std::byte> message_;  // the fragments of the current message
    std::int32_t term_length_ = 0;
    bool is_refused_ = false;      // the handler has refused a message in this poll
    bool is_overwritten_ = false;  // the member has overwritten the next frame of the live image
    bool has_joined_ = false;      // the live image has the next frame, or will receive it
    bool is_probing_ = false;      // a replay checks whether the members are ahead of a silent live image
    bool has_passed_cut_ = false;  // The last message began the first term after a recovery or a restore.
    bool is_behind_ = false;
    bool is_started_ = false;
    Instant progress_at_;       // when either stream last advanced
    Instant live_progress_at_;  // when the live image last advanced
    Instant joined_at_;         // when the live image was joined
    Instant check_at_;
    FeedTiming timing_;
    std::size_t gap_failures_ = 0;  // live feeds abandoned since the last stable one
    Counts counts_;
    std::optional<Ending> error_;
};

}  // namespace fulmar::sequencer
