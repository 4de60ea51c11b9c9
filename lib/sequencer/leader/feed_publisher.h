/// Publishes this member's committed log as a feed: each message with the bytes and the position that it has
/// in the log. The feed never passes the commit position, and waits for no reader.
///
/// A feed that falls far behind restarts at the current commit position. Readers fill the gap from replays
/// (feed_replays.h). A feed without readers ends after a whole term, or in place of such a restart. An empty
/// stream of another session keeps its address, and the feed restarts when a reader asks there
/// (lib/decisions/0161).
/// threads: the member's thread. Nothing is allocated per message.
/// errors: error() is set for good if the log cannot be read. If the driver refuses a stream, that goes to
/// on_error, and the stream is requested again.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "base/backoff.h"
#include "client/requested.h"
#include "cluster_log/log_reader.h"
#include "cluster_member/options.h"
#include "fulmar/client.h"
#include "raft/types.h"
#include "sequencer/order/feed.h"

namespace fulmar::sequencer {

class FeedPublisher {
  public:
    FeedPublisher(const cluster::MemberOptions& options, Client& client, archive::StorageHub& storage,
        const cluster::LogStore& log)
        : options_(options), client_(client), storage_(storage), log_(log) {}

    /// Each message names the current leader, so that readers can keep their load off it (order/feed.h).
    void set_leader(raft::MemberId leader, bool do_followers_commit = false) {
        leader_mark_ = leader_mark(leader) | (do_followers_commit && leader >= 0 ? kFollowersCommit : 0);
    }
    /// source: the image by which the log arrives, or null.
    int poll(Instant now, std::int64_t commit, Image* source);

    /// The position after the last published message, or -1 while there is no feed.
    [[nodiscard]] std::int64_t position() const {
        return publication_ != nullptr ? publication_->position() : -1;
    }
    /// The feed no longer needs the log before this position, so that memory may be reused.
    [[nodiscard]] std::int64_t read_until() const { return is_begun_ ? reader_->position() : INT64_MAX; }
    /// How many times the feed has started.
    [[nodiscard]] std::uint64_t begins() const { return begins_; }
    [[nodiscard]] bool is_dormant() const { return is_dormant_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    /// The driver refuses a feed while it is still ending the previous one of the same session.
    static constexpr Duration kBeginAgain = milliseconds(5);

    void begin(Instant now, std::int64_t commit);
    void end(Instant now);
    /// Ends the feed. Returns whether another stream was requested to keep its address.
    [[nodiscard]] bool hand_to_stand_in(Instant now);
    void poll_requests(Instant now);
    /// Returns whether the feed stays dormant.
    [[nodiscard]] bool poll_dormant();
    [[nodiscard]] bool is_alone() const;
    [[nodiscard]] bool is_unread();
    void retry_later(Instant now, const Error& why);
    [[nodiscard]] bool publish(std::span<const std::byte> message, std::int64_t end);
    void advance_spy();

    const cluster::MemberOptions& options_;
    Client& client_;
    archive::StorageHub& storage_;
    const cluster::LogStore& log_;
    std::unique_ptr<cluster::LogReader> reader_;
    client::Requested<ExclusivePublication> publication_;
    client::Requested<Subscription> spy_;
    client::Requested<ExclusivePublication> stand_in_;
    bool is_dormant_ = false;
    std::int64_t asked_at_ = 0;  ///< the feed's position when it last may have had a reader
    bool is_begun_ = false;
    bool is_misaligned_ = false;  ///< The feed's position differs from the log's.
    Instant next_begin_;
    base::Backoff retry_{kBeginAgain, seconds(1)};  ///< after a refusal
    Instant catch_up_deadline_;  ///< Until then a new feed may lag without being restarted.
    std::uint64_t begins_ = 0;
    std::int64_t leader_mark_ = 0;
    std::optional<Error> error_;
};

}  // namespace fulmar::sequencer
