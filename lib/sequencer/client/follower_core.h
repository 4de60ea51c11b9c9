/// The implementation of a follower: a reader of the feed, the applications that it drives, and their writers
/// into the order.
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
    /// snapshots: if null, every run processes the order from its start.
    Core(Client& client, FollowerOptions options, std::unique_ptr<sequencer::SnapshotStore> snapshots)
        : client_(client), options_(std::move(options)), snapshots_(std::move(snapshots)) {}

    void add(std::string_view group, std::uint32_t version, Application& application);
    int poll(Instant now);
    /// Stores a snapshot for the next run to start from.
    void close();

    [[nodiscard]] std::uint64_t index() const { return host_.index(); }
    [[nodiscard]] bool is_live() const {
        return !error_ && host_.is_live() && !wait_.is_long() && unopened() == nullptr;
    }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    [[nodiscard]] EndReason end_reason() const { return end_reason_; }
    [[nodiscard]] std::size_t max_length() const { return max_length_; }

  private:
    /// Kept small, because the applications' output is sent only after the poll. One log message can be a
    /// batch of many.
    static constexpr int kMessagesPerPoll = 32;

    /// An application that runs in this follower.
    struct Hosted {
        sequencer::Replica* replica = nullptr;
        std::unique_ptr<sequencer::ReplicaWriter> writer;  ///< null if the replica does not write
        std::unique_ptr<sequencer::StandbyBeacon> beacon;  ///< only a standby has one
        bool has_reported = false;                         ///< on_error knows why the replica stopped
        bool is_promoted = false;                          ///< an operator has told this standby to write
    };

    struct SnapshotAt {
        std::uint64_t index = 0;
        std::int64_t position = 0;
    };

    [[nodiscard]] Status load_snapshot();
    void begin(Instant now);
    int read(Instant now);
    /// Reads the log's length limit, which is known once the first message has arrived.
    void learn_max_length();
    /// Handles timeouts and reminders after an idle poll, or while a writer has not opened.
    void watch_cluster();
    /// A writer that the order does not know yet, or null.
    [[nodiscard]] const sequencer::ReplicaWriter* unopened() const;
    /// Describes what the follower is waiting for, and what the operator should check.
    [[nodiscard]] std::string describe_wait() const;
    int write(Instant now);
    /// Gives the replica a writer.
    void start_writing(Hosted& hosted);
    /// Carries out an operator's instruction, if it is addressed to this replica.
    void on_instruction(std::span<const std::byte> instruction);
    /// Reports once why an application has stopped running or writing.
    void report_stop(Hosted& hosted);
    void step_snapshot(Instant now);
    /// Blocks until the snapshot is stored or has failed.
    void take_last_snapshot();
    /// The store has finished with the pending snapshot, successfully or not.
    void on_stored();
    void on_failed_snapshot(const Error& why);
    void end(const sequencer::Ending& ending);
    void report(const Error& error) const;

    Client& client_;
    const FollowerOptions options_;
    std::unique_ptr<sequencer::SnapshotStore> snapshots_;
    sequencer::ApplicationHost host_;
    std::vector<Hosted> hosted_;
    std::optional<sequencer::FeedReader> feed_;
    std::optional<sequencer::ProcessCounters> counters_;
    std::size_t max_length_ = 0;  ///< 0 until the feed has arrived
    bool has_connected_ = false;  ///< the feed has arrived, and all writers have opened once
    sequencer::ClusterWait wait_;
    bool is_at_end_ = false;  ///< the last poll read everything that the feed had

    std::optional<sequencer::HostSnapshot> in_progress_;
    std::vector<std::byte> snapshot_;
    Instant snapshot_at_{};
    SnapshotAt pending_;  ///< the snapshot that is being taken or stored
    SnapshotAt stored_;   ///< the newest snapshot on disk
    bool is_storing_ = false;
    std::int64_t failed_snapshots_ = 0;  ///< since the last one was stored
    std::optional<Error> error_;
    EndReason end_reason_ = EndReason::kNone;
};

}  // namespace fulmar
