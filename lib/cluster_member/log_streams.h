/// Moves the log between members, as the consensus directs. A leader publishes the log, and replays parts of
/// it to followers that are catching up. Every member, the leader included, records the stream in its
/// LogStore.
/// threads: the member's thread.
/// errors: error() is permanent.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>

#include "cluster_log/log_store.h"
#include "cluster_member/catchup_server.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/log_follower.h"
#include "cluster_member/log_publisher.h"
#include "raft/node.h"

namespace fulmar::cluster {

class LogStreams {
  public:
    /// All of these outlive this object.
    struct Parts {
        const MemberOptions& options;
        Client& client;
        archive::StorageHub& storage;
        ConsensusLinks& links;
        raft::Node& node;
        LogStore& log;
    };
    LogStreams(const Parts& parts, std::uint64_t seed);

    /// Carries out an order of the consensus: to lead, follow, stop or truncate. `published` is the end of
    /// the last message that this member has appended as a leader.
    void execute(const raft::Order& order, std::int64_t published, Instant now);
    /// The consensus's last order.
    [[nodiscard]] const raft::Order& order() const { return order_; }
    [[nodiscard]] bool is_leading() const { return order_.kind == raft::Order::Kind::kLead; }

    /// Passes the received log to the store, and returns the work done.
    int receive(Instant now) {
        source_ = nullptr;
        if (is_order_open_) {
            finish_order();
        } else if (is_leading()) {
            source_ = publisher_.image();
        } else if (order_.kind == raft::Order::Kind::kFollow) {
            source_ = follower_.source(log_.end(), now);
        }
        return source_ != nullptr ? log_.take(*source_) : 0;
    }
    /// The image from which this duty cycle has received the log, or null.
    [[nodiscard]] Image* source() const { return source_; }
    /// Reports the store's progress to the consensus and to the replays. Returns that progress, or nothing if
    /// there was none.
    [[nodiscard]] std::optional<raft::LogUpdate> report_progress();

    /// Opens and closes streams, and returns the work done.
    int maintain(Instant now);
    /// Tells the LogFollower when the stream pauses because of slow disks, so that it does not mistake the
    /// pause for a broken stream.
    void watch_disk();
    /// Reads older leadership terms from the log, which the consensus needs for a follower that is far
    /// behind.
    void read_older_terms(Instant now);
    /// Starts the replay that a follower asks for. `term` is the leadership term in which this member serves
    /// clients.
    void on_catchup(raft::MemberId from, const sbe::Decoder<CatchupRequest>& request, raft::Term term);

    [[nodiscard]] LogPublisher& publisher() { return publisher_; }
    [[nodiscard]] LogFollower& follower() { return follower_; }
    [[nodiscard]] const LogFollower& follower() const { return follower_; }
    [[nodiscard]] CatchupServer& catchup() { return catchup_; }
    [[nodiscard]] const std::optional<Error>& error() const {
        return follower_.error() ? follower_.error() : publisher_.error();
    }

  private:
    void stop(bool has_led);
    void finish_order();
    void add_first_term(raft::TermEntry start);

    ConsensusLinks& links_;
    raft::Node& node_;
    LogStore& log_;
    raft::Order order_;
    bool is_order_open_ = false;  // An order to stop or to truncate is still in progress.
    // A former leader records its own stream up to this position. It is 0 in all other cases.
    std::int64_t tail_end_ = 0;
    LogPublisher publisher_;
    LogFollower follower_;
    CatchupServer catchup_;
    std::shared_ptr<archive::LivePosition> written_ = std::make_shared<archive::LivePosition>();
    Image* source_ = nullptr;
};

inline std::optional<raft::LogUpdate> LogStreams::report_progress() {
    auto update = log_.update();
    if (update) {
        node_.on_log(*update);
        if (!update->memberships.empty() && is_leading()) {
            publisher_.set_members(node_.membership());
        }
    }
    // SYNC(recording.position): release; the bytes below are in the files.
    written_->position.store(log_.written(), std::memory_order_release);
    return update;
}

}  // namespace fulmar::cluster
