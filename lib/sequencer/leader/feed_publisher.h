/// The committed log as this member publishes it: every message as it stands in the log, at the same
/// position, to all who follow it. It never goes beyond what is committed, and waits for no reader.
///
/// A feed that falls far behind begins anew where the log is committed then; readers get what is between from
/// replays (feed_replays.h).
/// threads: the member's. Takes no memory for a message.  errors: error(), which stays: the log cannot be
/// read. A stream that the driver does not make is told to on_error and asked for again.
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

    /// Each message says who led when it was published, so that readers can spare that member
    /// (sequencer/order/feed.h).
    void set_leader(raft::MemberId leader) { leader_mark_ = leader_mark(leader); }
    /// `source`: the image that the log is taken from, or null.
    int poll(Instant now, std::int64_t commit, Image* source);

    /// Behind the last message that was published; -1: there is no feed now.
    [[nodiscard]] std::int64_t position() const {
        return publication_ != nullptr ? publication_->position() : -1;
    }
    /// All of the log before it has been published, or never will be: its memory is free for others.
    [[nodiscard]] std::int64_t read_until() const { return is_begun_ ? reader_->position() : INT64_MAX; }
    /// How often it began.
    [[nodiscard]] std::uint64_t begins() const { return begins_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    /// The driver refuses a feed while it is still ending the previous one of the same session.
    static constexpr Duration kBeginAgain = milliseconds(5);

    void begin(Instant now, std::int64_t commit);
    void end(Instant now);
    void look(Instant now);
    void try_later(Instant now, const Error& why);
    [[nodiscard]] bool publish(std::span<const std::byte> message, std::int64_t end);
    [[nodiscard]] bool pad_until(std::int64_t position);
    void follow_by_spy();

    const cluster::MemberOptions& options_;
    Client& client_;
    archive::StorageHub& storage_;
    const cluster::LogStore& log_;
    std::unique_ptr<cluster::LogReader> reader_;
    client::Requested<ExclusivePublication> publication_;
    client::Requested<Subscription> spy_;
    bool is_begun_ = false;
    bool is_off_ = false;  // it stands elsewhere than the log
    Instant next_begin_;
    base::Backoff retry_{kBeginAgain, seconds(1)};  ///< after a refusal
    Instant hurry_from_;                            // before, it may be behind, since it has only begun
    std::uint64_t begins_ = 0;
    std::int64_t leader_mark_ = 0;
    std::optional<Error> error_;
};

}  // namespace fulmar::sequencer
