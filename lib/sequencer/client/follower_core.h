/// The implementation of a follower: a reader of the feed, the applications that it drives, their writers
/// into the order, and their snapshots.
/// threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/assert.h"
#include "cluster_client/visitor.h"
#include "fulmar/sequencer.h"
#include "sequencer/application/application_host.h"
#include "sequencer/application/ending.h"
#include "sequencer/application/host_snapshot.h"
#include "sequencer/application/rehearsal.h"
#include "sequencer/client/attendant.h"
#include "sequencer/client/cluster_wait.h"
#include "sequencer/client/end_check.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/client/process_counters.h"
#include "sequencer/client/registration.h"
#include "sequencer/client/replica_start.h"
#include "sequencer/client/replica_writer.h"
#include "sequencer/client/snapshot_store.h"
#include "sequencer/client/snapshot_upload.h"
#include "sequencer/client/standby_beacon.h"

namespace fulmar {

class Follower::Core {
  public:
    /// `snapshots` may be null if the options say `from_start`.
    Core(Client& client, FollowerOptions options, std::unique_ptr<sequencer::SnapshotStore> snapshots)
        : client_(client), options_(std::move(options)), snapshots_(std::move(snapshots)) {
        FULMAR_ASSERT(snapshots_ != nullptr || options_.from_start, "snapshots need files");
        FULMAR_ASSERT(
            !options_.canary || (!options_.writes && !has_folder()), "a canary writes and stores nothing");
    }
    [[nodiscard]] Client& client() const { return client_; }

    void add(std::string_view group, std::uint32_t version, Application& application);
    int poll(Instant now);
    [[nodiscard]] Instant next_due(Instant now) const;
    /// Stores a snapshot in the folder, for the next run to start from.
    void close();

    [[nodiscard]] std::uint64_t index() const { return host_.index(); }
    [[nodiscard]] bool is_live() const {
        return !error_ && host_.is_live() && is_current_ && !wait_.is_long() && unopened() == nullptr;
    }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    [[nodiscard]] EndReason end_reason() const { return end_reason_; }
    [[nodiscard]] std::size_t max_length() const { return max_length_; }
    [[nodiscard]] std::string_view origin(std::string_view group) const;
    [[nodiscard]] const Findings* findings(std::string_view group) const;

  private:
    /// Kept small, because the applications' output is sent only after the poll. One log message can be a
    /// batch of many.
    static constexpr int kMessagesPerPoll = 32;
    /// How often a follower attends and looks for due snapshots, while it has none under way.
    static constexpr Duration kChoresInterval = milliseconds(2);
    static constexpr Duration kProgressInterval = seconds(2);
    /// The order never confirms a standby's output while its application has no writer.
    static constexpr Duration kConfirmTimeout = seconds(2);
    /// Gateways wait during a hand-over, so its replicas attend more often, and those that await one too.
    static constexpr Duration kHandOverAttendInterval = milliseconds(5);
    static constexpr Duration kWaitingAttendInterval = milliseconds(50);
    static constexpr Duration kLastWordsTimeout = seconds(2);

    /// The leader's asks for snapshots (order/attend.h).
    struct Asks {
        std::uint64_t open = 0;   ///< the one that waits or is being worked on, or 0
        std::uint64_t index = 0;  ///< its snapshot must not lie before this index
        bool is_begun = false;
        std::uint64_t finished = 0;
        std::string failure{};  ///< of the finished one
        bool is_stub = false;
    };

    /// A replica's part in switches and skips.
    struct Switching {
        std::string awaited{};       ///< what it has last said that it waits for
        std::int64_t taken_for = 0;  ///< the position of the last hand-over for which it has begun a snapshot
        std::unique_ptr<sequencer::SnapshotUpload> upload{};  ///< of that snapshot
        Instant upload_at{};
        std::int64_t failed_in = 0;  ///< the position of the last hand-over in which it has failed
        std::string failure{};
        /// It has ended, and attends until the leader has heard why, or until this time.
        std::optional<Instant> last_words_until{};
        bool has_told_level = false;
        /// It takes over, and opens its name only at the log's end. An earlier opening could undo a halt.
        bool opens_late = false;
    };

    /// An application that runs in this follower.
    struct Hosted {
        sequencer::Replica* replica = nullptr;
        std::unique_ptr<sequencer::ReplicaWriter> writer{};  ///< null if the replica does not write
        std::unique_ptr<sequencer::StandbyBeacon> beacon{};  ///< only a standby has one
        bool has_reported = false;                           ///< on_error knows why the replica stopped
        bool is_promoted = false;                            ///< an operator has told this standby to write

        std::unique_ptr<sequencer::Attendant> attendant{};  ///< null if the replica does not attend
        bool is_answered = false;                           ///< the leader has said where it begins
        bool has_reported_refusal = false;
        bool was_live = false;  ///< at its last attendance
        sequencer::Registration registration{};
        bool is_from_zero = false;  ///< its state is known to begin with the order
        std::string origin{};
        std::int64_t offered_until = -1;  ///< the position of the members' newest snapshot when it began
        sequencer::UnseenLog unseen{};

        sequencer::Place stored{};  ///< of its newest snapshot in the folder
        bool is_store_due = false;
        bool is_forbidden = false;  ///< its replicas differ, so it takes no snapshot
        /// An operator has withdrawn a snapshot since this replica began, so its state may be wrong.
        bool is_doubted = false;
        Asks asks{};
        std::unique_ptr<sequencer::SnapshotUpload> upload{};
        /// The upload waits until the order has confirmed the output before this number, or until the
        /// deadline.
        std::uint64_t unconfirmed = 0;
        Instant confirm_by{};

        std::unique_ptr<sequencer::Rehearsal> rehearsal{};  ///< only a canary has one
        Switching switching{};
    };

    /// A snapshot that is being written.
    struct Taking {
        std::span<Hosted> of;  ///< one application, or all in format version 1
        bool is_asked = false;
        std::shared_ptr<sequencer::SnapshotFile> file;
        sequencer::HostSnapshot snapshot;
        bool hands_over = false;
    };
    /// A snapshot that is being synced to the folder.
    struct Storing {
        std::span<Hosted> of;
        sequencer::Place place;
    };

    // ---- follower_start.cc
    /// Polls until each application has its state, and the feed is opened.
    int start(Instant now);
    void prepare(Instant now);
    /// Gives the next application its state.
    int start_next(Instant now);
    void fail_start(Hosted& hosted, const sequencer::Ending& why);
    void on_started(Hosted& hosted, sequencer::ReplicaStart::Begun& begun);
    void begin(Instant now);
    [[nodiscard]] std::string describe_start() const;

    // ---- follower_attendance.cc
    void attend(Hosted& hosted, Instant now);
    [[nodiscard]] sequencer::Attendance attendance_of(const Hosted& hosted) const;
    [[nodiscard]] std::vector<std::byte> request_of(const Hosted& hosted) const;
    void on_answer(Hosted& hosted, sequencer::AttendAnswer answer);
    void on_refusal(Hosted& hosted, const sequencer::Ending& refusal);
    /// Whether the application's snapshots come from the members and go to them.
    [[nodiscard]] bool uses_members(const Hosted& hosted) const {
        return hosted.registration.application != 0 && !options_.from_start;
    }
    /// Says whether a restart gets past an error of the feed.
    [[nodiscard]] sequencer::Ending explain(const sequencer::Ending& of_feed) const;

    // ---- follower_switches.cc
    [[nodiscard]] sequencer::BuildReport build_of(const Hosted& hosted) const;
    [[nodiscard]] bool is_starting(const Hosted& hosted) const {
        return start_ && &hosted == &hosted_[started_];
    }
    [[nodiscard]] Duration attend_interval(const Hosted& hosted) const;
    /// Whether the replica has ended for a reason that the leader has yet to hear.
    [[nodiscard]] bool has_last_words(const Hosted& hosted) const;
    void say_last_words(Hosted& hosted, Instant now);
    /// The replica's error, with what helps after a throw.
    [[nodiscard]] sequencer::Ending ending_of(const Hosted& hosted) const;
    /// Acts on the rules in the leader's answer.
    void check_rules(Hosted& hosted);
    void on_waiting(Hosted& hosted);
    /// No message may be applied while this holds.
    [[nodiscard]] bool owes_hand_over(const Hosted& hosted) const;
    /// Whether the hand-over has ended, or has a snapshot of this replica's version already.
    [[nodiscard]] static bool is_hand_over_served(const Hosted& hosted, const sequencer::RuleChange& open);
    void begin_hand_over(Hosted& hosted);
    static void fail_hand_over(Hosted& hosted, const Error& why);
    int step_hand_over(Hosted& hosted, Instant now);

    // ---- follower.cc
    int read(Instant now);
    /// Asks the leader where the order ends now.
    [[gnu::cold]] void ask_for_end();
    [[gnu::cold, gnu::noinline]] void check_end(Instant now, bool is_idle);
    /// Reads the log's length limit, which is known once the first message has arrived.
    void learn_max_length();
    /// Precedes the first message, and the next one after a change of rules. Returns false if that must wait.
    [[gnu::cold, gnu::noinline]] bool prepare_message();
    /// Handles timeouts and reminders after an idle poll, or while a writer has not opened.
    void watch_cluster();
    void report_wait(Duration waited, const std::string& why) const;
    /// A writer that the order does not know yet, or null.
    [[nodiscard]] const sequencer::ReplicaWriter* unopened() const;
    /// Describes what the follower is waiting for, and what the operator should check.
    [[nodiscard]] std::string describe_wait() const;
    int write(Instant now);
    /// Gives the replica a writer.
    void start_writing(Hosted& hosted);
    /// Carries out an operator's instruction, if it is addressed to this replica.
    void on_instruction(std::span<const std::byte> instruction);
    /// Recognises the halt that is a part of a retirement.
    void on_unindexed(std::span<const std::byte> entry);
    /// Reports once why an application has stopped running or writing.
    void report_stop(Hosted& hosted);
    [[gnu::cold]] void end_with_applications();
    int do_chores(Instant now);
    void end(const sequencer::Ending& ending);
    void report(const Error& error) const;

    // ---- follower_snapshots.cc
    [[nodiscard]] bool has_folder() const { return snapshots_ != nullptr && snapshots_->has_folder(); }
    int step_snapshots(Instant now);
    /// Begins the next snapshot that is due, if there is one.
    void begin_snapshot();
    [[nodiscard]] sequencer::HostSnapshot snapshot_of(const Hosted& hosted);
    void begin_snapshot(std::span<Hosted> of, bool is_asked, sequencer::HostSnapshot snapshot);
    void step_taking();
    void store(std::span<Hosted> of, std::shared_ptr<sequencer::SnapshotFile> file, sequencer::Place place);
    /// The store has finished with its snapshot, successfully or not.
    void on_stored();
    /// Whether it is a standby whose output is compared with a writer's.
    [[nodiscard]] bool stands_by_writer(const Hosted& hosted) const;
    int step_upload(Hosted& hosted, Instant now);
    /// `failure` is empty if the members keep the snapshot.
    void finish_ask(Hosted& hosted, const std::string& failure, bool is_stub);
    void on_failed_snapshot(std::span<Hosted> of, std::int64_t position, const Error& why);
    /// Tells the log of the folder's newest snapshot, if the members know no other.
    void announce_stored(const Hosted& hosted) const;
    /// Blocks until the snapshots are stored or have failed.
    void take_last_snapshots();

    Client& client_;
    const FollowerOptions options_;
    std::unique_ptr<sequencer::SnapshotStore> snapshots_;
    std::optional<cluster_client::Visitor> visitor_;
    std::optional<cluster_client::Visitor> bulk_visitor_;
    sequencer::ApplicationHost host_;
    std::vector<Hosted> hosted_;
    std::optional<sequencer::FeedReader> feed_;
    std::optional<sequencer::ProcessCounters> counters_;
    std::uint64_t seed_ = 0;
    std::size_t max_length_ = 0;  ///< 0 until the feed has arrived
    bool has_connected_ = false;  ///< the feed has arrived, and all writers have opened once
    sequencer::ClusterWait wait_;
    bool is_prepared_ = false;  ///< see prepare_message()
    bool is_at_end_ = false;    ///< the last poll read everything that the feed had
    Instant chores_at_{};

    std::optional<sequencer::EndCheck> end_check_;  ///< until the feed has reached that end
    sequencer::ClusterWait end_wait_;
    bool is_current_ = false;  ///< It has reached the order's end since its start and its last long wait.
    bool has_told_unconfirmed_ = false;

    std::optional<sequencer::ReplicaStart> start_;  ///< of hosted_[started_]
    std::size_t started_ = 0;
    sequencer::Trace first_trace_;  ///< the earliest among the started applications
    Instant progress_at_{};

    std::optional<Taking> taking_;
    std::optional<Storing> storing_;
    Instant snapshot_at_{};
    std::int64_t failed_snapshots_ = 0;  ///< since the last one has succeeded
    std::optional<Error> error_;
    EndReason end_reason_ = EndReason::kNone;
};

}  // namespace fulmar
