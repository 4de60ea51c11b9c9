/// A follower: the log's feed, the applications that are told it, and their ways back into the order.
/// threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/sequencer.h"
#include "sequencer/application/application_host.h"
#include "sequencer/application/ending.h"
#include "sequencer/application/host_snapshot.h"
#include "sequencer/client/cluster_wait.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/client/process_counters.h"
#include "sequencer/client/replica_writer.h"
#include "sequencer/client/snapshot_store.h"
#include "sequencer/client/standby_beacon.h"

namespace fulmar {

class Follower::Core {
  public:
    /// snapshots: null: the whole order is told each time.
    Core(Client& client, FollowerOptions options, std::unique_ptr<sequencer::SnapshotStore> snapshots)
        : client_(client), options_(std::move(options)), snapshots_(std::move(snapshots)) {}

    void add(std::string_view group, std::uint32_t version, Application& application);
    int poll(Instant now);
    /// Leaves a snapshot from which the next run begins.
    void close();

    [[nodiscard]] std::uint64_t index() const { return host_.index(); }
    [[nodiscard]] bool is_live() const {
        return !error_ && host_.is_live() && !wait_.is_long() && unopened() == nullptr;
    }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    [[nodiscard]] EndReason end_reason() const { return end_reason_; }
    [[nodiscard]] std::size_t max_length() const { return max_length_; }

  private:
    /// Few, since what they cause is written only then: a message of the log may be a batch of many.
    static constexpr int kMessagesPerPoll = 32;

    struct Member {
        sequencer::Replica* replica = nullptr;
        std::unique_ptr<sequencer::ReplicaWriter> writer;  ///< null: it does not write
        std::unique_ptr<sequencer::StandbyBeacon> beacon;  ///< of a standby
        bool has_told = false;                             ///< why it stopped
        bool is_promoted = false;                          ///< it writes, though it began as a standby
    };

    struct SnapshotAt {
        std::uint64_t index = 0;
        std::int64_t position = 0;
    };

    [[nodiscard]] Status load_snapshot();
    void begin(Instant now);
    int read(Instant now);
    /// The first message of the log has come, and with it the log's limit.
    void learn_max_length();
    /// Nothing has come in this round, or a writer has not opened yet.
    void watch_cluster();
    /// A writer that the order does not know yet; null: there is none.
    [[nodiscard]] const sequencer::ReplicaWriter* unopened() const;
    /// What the follower waits for, and what to check.
    [[nodiscard]] std::string awaited() const;
    int write(Instant now);
    /// The application's replica writes from now on.
    void start_writing(Member& member);
    /// An operator wants something, perhaps of this replica.
    void obey(std::span<const std::byte> instruction);
    /// Says once why an application goes on no more, or without writing.
    void look_at(Member& member);
    void step_snapshot(Instant now);
    /// Returns when it is on the disk, or has failed.
    void take_last_snapshot();
    /// The last one is on the disk, or the store says why not.
    void on_stored();
    void on_failed_snapshot(const Error& why);
    void end(const sequencer::Ending& ending);
    void report(const Error& error) const;

    Client& client_;
    const FollowerOptions options_;
    std::unique_ptr<sequencer::SnapshotStore> snapshots_;
    sequencer::ApplicationHost host_;
    std::vector<Member> members_;
    std::optional<sequencer::FeedReader> feed_;
    std::optional<sequencer::ProcessCounters> counters_;
    std::size_t max_length_ = 0;  ///< 0: nothing has come from a feed
    bool has_connected_ = false;  ///< the feed has come, and the order has known all writers
    sequencer::ClusterWait wait_;
    bool is_at_end_ = false;  ///< all that the feed has was read

    std::optional<sequencer::HostSnapshot> taking_;
    std::vector<std::byte> snapshot_;
    Instant snapshot_at_{};
    SnapshotAt begun_;   ///< the one that is being taken or stored
    SnapshotAt stored_;  ///< the newest one on the disk
    bool is_storing_ = false;
    std::int64_t failed_snapshots_ = 0;  ///< since the last one was stored
    std::optional<Error> error_;
    EndReason end_reason_ = EndReason::kNone;
};

}  // namespace fulmar
