/// Implements Follower (fulmar/sequencer.h). It reads the feed into the applications, and schedules all other
/// work of a poll. Each application is a HostedReplica.
/// threads: single-threaded.
#pragma once

#include <list>

#include "sequencer/client/end_check.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/client/replica/hosted_replica.h"
#include "sequencer/client/replica/tail_reader.h"

namespace fulmar {

class Follower::Core {
  public:
    /// `snapshots` may be null if FollowerOptions::from_start is set.
    Core(Client& client, FollowerOptions options, std::unique_ptr<sequencer::SnapshotStore> snapshots)
        : shared_{client, std::move(options), std::move(snapshots)} {
        FULMAR_ASSERT(shared_.store != nullptr || shared_.options.from_start, "snapshots need files");
        FULMAR_ASSERT(!shared_.options.canary || (!shared_.options.writes && !shared_.has_folder()),
            "a canary writes and stores nothing");
    }
    [[nodiscard]] Client& client() const { return shared_.client; }

    /// Sets where crash records outlive this process. Call this before the first poll.
    void remember_in(std::unique_ptr<sequencer::EventMemory> memory) { shared_.memory = std::move(memory); }
    void add(std::string_view group, std::uint32_t version, Application& application);
    /// Sets the checker that verifies each snapshot. Call this before the first poll.
    void check_snapshots_with(std::unique_ptr<sequencer::SnapshotChecker> checker) {
        shared_.checker = std::move(checker);
    }
    /// Does what FollowerOptions::checks_snapshots asks for. Call this before add().
    void prepare_checks(std::string_view group, std::uint32_t version, Application& fresh);
    /// Makes a standby write once the member whose driver it uses has a vote. Call this before the first
    /// poll.
    void stand_by_until_vote() { awaits_vote_ = true; }
    int poll(Instant now);
    [[nodiscard]] Instant next_due(Instant now) const;
    /// Stores a snapshot in the folder, for the next run to start from.
    void close();

    [[nodiscard]] std::uint64_t index() const { return shared_.host.index(); }
    [[nodiscard]] const sequencer::FollowerServices& services() const { return shared_; }
    [[nodiscard]] bool is_live() const {
        return !shared_.error && shared_.host.is_live() && is_current_ && !wait_.is_long() &&
               unopened() == nullptr;
    }
    [[nodiscard]] bool awaits_release() const;
    [[nodiscard]] const std::optional<Error>& error() const { return shared_.error; }
    [[nodiscard]] EndReason end_reason() const { return shared_.end_reason; }
    [[nodiscard]] std::size_t max_length() const { return shared_.max_length; }
    [[nodiscard]] std::string_view origin(std::string_view group) const;
    [[nodiscard]] const Findings* findings(std::string_view group) const;

  private:
    using Hosted = sequencer::HostedReplica;

    /// Kept small, because the applications' output is sent only after the poll. One log message can be a
    /// batch of many.
    static constexpr int kMessagesPerPoll = 32;
    /// How often a follower checks for due heartbeats and snapshots, while none is in progress.
    static constexpr Duration kChoresInterval = milliseconds(2);
    static constexpr Duration kProgressInterval = seconds(2);

    /// Polls until each application has its state, and the feed is opened.
    int start(Instant now);
    /// Returns whether the driver has a member. It ends the follower if none has come within connect_timeout.
    [[nodiscard]] bool await_member(Instant now);
    void prepare(Instant now);
    void follow_member(Instant now);
    /// Advances the loading of the next application that has no state yet.
    int load_next(Instant now);
    void open_feed(Instant now);

    void attach_memory(const cluster_client::Visitor::Options& visits);
    /// Parks the follower before `entry` if an application needs that, and returns whether it is parked.
    /// Without an entry, the question is about on_live.
    [[gnu::cold, gnu::noinline]] bool parks_before(std::optional<std::span<const std::byte>> entry);
    /// Ends the parking once no application has an obstacle().
    void review_parking();

    int read(Instant now);
    void on_look(std::uint64_t index);
    /// Applies uncommitted entries from the leader's tail. An eager follower calls this after read().
    [[gnu::noinline]] int read_ahead(Instant now);
    /// Asks the leader where the order ends now.
    [[gnu::cold]] void ask_for_end();
    [[gnu::cold, gnu::noinline]] void check_end(Instant now, bool is_idle);
    /// Runs before the first message, and before the next one after a change of rules. Returns false if that
    /// message must wait for a hand-over's snapshot.
    [[gnu::cold, gnu::noinline]] bool prepare_message();
    /// Handles timeouts and reminders after an idle poll, or while a writer has not opened.
    void watch_cluster();
    void report_wait(Duration waited, const std::string& why) const;
    /// Returns a writer whose opening is not confirmed yet, or null.
    [[nodiscard]] const sequencer::ReplicaWriter* unopened() const;
    /// Describes what the follower is waiting for, and what the operator should check.
    [[nodiscard]] std::string describe_wait() const;
    int write(Instant now);
    /// Carries out an operator's instruction, if it is addressed to this replica.
    void on_instruction(std::span<const std::byte> instruction);
    void on_unindexed(std::span<const std::byte> entry);
    [[gnu::cold]] void end_with_applications();
    /// Adds advice to an error of the feed, such as whether a restart would help.
    [[nodiscard]] sequencer::Ending explain(const sequencer::Ending& of_feed) const;
    int do_chores(Instant now);
    [[nodiscard]] Hosted::Progress progress() const;
    [[nodiscard]] const Hosted* find(std::string_view group) const;

    sequencer::FollowerServices shared_;
    std::list<Hosted> hosted_;
    std::optional<sequencer::FeedReader> feed_;
    std::optional<sequencer::TailReader> tail_;  ///< only in an eager follower
    std::optional<sequencer::ProcessCounters> counters_;
    std::optional<sequencer::SnapshotTaker> taker_;
    bool has_connected_ = false;  ///< the feed has arrived, and all writers have opened once
    sequencer::ClusterWait wait_;
    bool is_prepared_ = false;  ///< prepare_message() need not run before the next message.
    bool is_wary_ = false;      ///< An application may have to park.
    bool is_at_end_ = false;    ///< the last poll read everything that the feed had
    bool keeps_up_ = false;     ///< The same, or it has stopped only because its time was up.
    bool awaits_vote_ = false;
    std::optional<Instant> member_due_;  ///< when await_member() gives up
    Instant chores_at_{};
    Instant read_began_{};

    /// Set until the feed has reached the end that it has found.
    std::optional<sequencer::EndCheck> end_check_;
    sequencer::ClusterWait end_wait_;
    std::uint64_t members_changes_ = 0;  ///< KnownMembers::changes when the EventMemory was last updated
    /// The follower has reached the order's end since its start and since its last long wait.
    bool is_current_ = false;

    std::list<Hosted>::iterator loading_;  ///< the first application that has no state yet
    sequencer::Trace first_trace_;         ///< the earliest trace at which an application has started
    Instant progress_at_{};
};

}  // namespace fulmar
