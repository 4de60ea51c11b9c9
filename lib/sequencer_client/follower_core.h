/// A follower: the log's feed, the applications that are told it, and their ways back into the order.
/// threads: one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "fulmar/sequencer.h"
#include "sequencer/application_host.h"
#include "sequencer/host_snapshot.h"
#include "sequencer_client/feed_reader.h"
#include "sequencer_client/process_counters.h"
#include "sequencer_client/replica_writer.h"
#include "sequencer_client/snapshot_store.h"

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
        return host_.is_live() && std::ranges::all_of(members_, [](const Member& member) {
            return member.writer == nullptr || member.writer->has_opened();
        });
    }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    /// Few, since what they cause is written only then: a message of the log may be a batch of many.
    static constexpr int kMessagesPerPoll = 32;

    struct Member {
        sequencer::Replica* replica = nullptr;
        std::unique_ptr<sequencer::ReplicaWriter> writer;  ///< null: it does not write
        bool has_told = false;                             ///< why it stopped
        bool is_promoted = false;                          ///< it writes, though it began as a standby
    };

    [[nodiscard]] Status begin(Instant now);
    int read(Instant now);
    int write(Instant now);
    /// The application's replica writes from now on.
    void start_writing(Member& member);
    /// An operator wants something, perhaps of this replica.
    void obey(std::span<const std::byte> instruction);
    /// Says once why an application goes on no more, or without writing.
    void look_at(Member& member);
    void step_snapshot(Instant now);
    /// The last one is on the disk, or the store says why not.
    void on_stored();
    void report(const Error& error) const;

    Client& client_;
    const FollowerOptions options_;
    std::unique_ptr<sequencer::SnapshotStore> snapshots_;
    sequencer::ApplicationHost host_;
    std::vector<Member> members_;
    std::optional<sequencer::FeedReader> feed_;
    std::optional<sequencer::ProcessCounters> counters_;
    bool has_heard_ = false;  ///< anything from a feed
    Instant give_up_at_{};    ///< before that
    bool is_at_end_ = false;  ///< all that the feed has was read

    std::optional<sequencer::HostSnapshot> taking_;
    std::vector<std::byte> snapshot_;
    Instant snapshot_at_{};
    std::uint64_t snapshot_index_ = 0;  ///< of the last one
    bool is_storing_ = false;           ///< that
    std::int64_t snapshot_position_ = 0;
    std::optional<Error> error_;
};

}  // namespace fulmar
