/// A member's snapshots: its state comes from the newest one, new ones are taken where the log says so, and
/// who lacks one that others have fetches it.
///
/// - At a SNAPSHOT action whoever does not lead stops applying the log, never recording it, and writes its
///   state to a file, a part in each turn. The leader goes on, and fetches a copy, unless its
///   ExternalService says otherwise. An empty snapshot is neither stored nor fetched (StateJudge).
/// - Each tells the others of its newest one. What a quorum of voters holds counts: the log before the last
///   two that count is removed, and so are older ones. Where claims keep older log (keeps_history), it is
///   removed only up to a snapshot, and that snapshot stays.
/// - Whose log ends before the leader's begins fetches one, too, and installs it: its own log goes, and the
///   member is opened again from its directory (is_installed). Where claims keep older log, it fetches the
///   snapshot at the start of that log, and catches up from there. A permanent learner keeps its own log
///   meanwhile (StandbyCopy).
/// - A member with a container also installs one if the leader's log is too long for its disk, since the
///   others may keep all of their log.
///
/// threads: the member's.  errors: error(), which stays: the state is of no use any more. What else fails is
/// told to on_error and done again.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cluster/snapshot_file.h"
#include "cluster/snapshot_input.h"
#include "cluster/snapshot_output.h"
#include "cluster/snapshot_shelf.h"
#include "cluster/state_machine.h"
#include "cluster_log/log_store.h"
#include "cluster_member/catchup_holds.h"
#include "cluster_member/catchup_server.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/file_server.h"
#include "cluster_member/health/backup_health.h"
#include "cluster_member/member_opening.h"
#include "cluster_member/options.h"
#include "cluster_member/snapshot_fetch.h"
#include "cluster_member/standby_copy.h"
#include "cluster_member/state_judge.h"
#include "raft/node.h"

namespace fulmar::cluster {

class SnapshotKeeper {
  public:
    /// What of the member it works on; all outlive it.
    struct Parts {
        const MemberOptions& options;
        Client& client;
        archive::StorageHub& storage;
        ConsensusLinks& links;
        const raft::Node& node;
        CatchupServer& catchup;
        LogStore& log;
        StateMachine& state;
    };

    SnapshotKeeper(const Parts& parts, MemberOpening& opening, std::uint64_t seed);
    ~SnapshotKeeper();

    /// `order`: the consensus's last one.
    int poll(Instant now, const raft::Order& order);
    /// Whether the last poll has done the periodic work.
    [[nodiscard]] bool has_just_told() const;

    /// The state is being loaded or written: apply nothing to it. A snapshot asked for while the disk still
    /// writes the last one does not stop the log; it is taken later.
    [[nodiscard]] bool holds_state() const;
    [[nodiscard]] bool is_writing() const { return output_ != nullptr; }
    /// The log has come to a SNAPSHOT action.
    /// stores: see ExternalService::stores_snapshot().
    void on_action(std::int64_t position, std::optional<bool> stores);
    /// The state has begun at an empty snapshot whose log is gone, and there is no better one yet.
    [[nodiscard]] bool has_started_empty() const { return is_newest_empty() && log_.begin_position() > 0; }
    /// Whether a leader should append such an action, for the log has grown by so much.
    [[nodiscard]] bool is_due() const {
        return options_.snapshot_interval > 0 &&
               state_.position() - last_action_ >= options_.snapshot_interval;
    }
    /// It has.
    void on_asked() { last_action_ = state_.position(); }

    // What others say.
    void on_held(raft::MemberId member, std::int64_t position) { held_[member] = position; }
    void on_request(raft::MemberId from, std::int32_t session_id) {
        serve(from, session_id, shelf_.newest());
    }
    /// The leader's log begins at `position`, behind the end of ours.
    void on_refusal(std::int64_t position) { needed_ = position; }
    /// Call it only for a member with a container.
    void on_leader_end(std::int64_t position) { leader_end_ = position; }
    /// The leader's log would fill the disk, or the disk has not been measured.
    [[nodiscard]] bool pauses_catchup() const;
    /// It does so, and no other member has a snapshot that would help.
    [[nodiscard]] bool waits_for_room() const;
    /// False: it is none of JoinMessages.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message);

    /// The log is being begun anew: nobody else may use it, and nothing of the consensus may go on.
    [[nodiscard]] bool is_installing() const { return install_ != Install::kNone; }
    /// It is to be opened anew, from the directory.
    [[nodiscard]] bool is_installed() const { return install_ == Install::kDone; }

    [[nodiscard]] StandbyCopy& copy() { return copy_; }
    [[nodiscard]] const StandbyCopy& copy() const { return copy_; }

    /// Of the newest on disk; -1: there is none.
    [[nodiscard]] std::int64_t newest() const { return shelf_.newest(); }
    /// Returns the position of the oldest snapshot from which the log goes on, or -1. A log that begins at 0
    /// needs none.
    [[nodiscard]] std::int64_t oldest() const { return shelf_.at_or_after(log_.begin_position()); }
    /// Of all on disk, in order. The first ones may lie before the log.
    [[nodiscard]] const std::vector<std::int64_t>& positions() const { return shelf_.positions(); }
    /// Returns the cluster's time at the newest snapshot, or 0.  units: ns since 1970
    [[nodiscard]] std::int64_t newest_time_ns() const { return newest_time_ns_; }
    /// Says why the last snapshot failed. It is empty if none has, or a later one is on the disk.
    [[nodiscard]] const std::string& failure() const { return failure_; }
    /// Returns how much log is kept for the layer at most: log-max, or less if the disk lacks the room.
    [[nodiscard]] std::int64_t log_allowed() const { return std::min(options_.layer.log_max, log_room()); }
    /// Returns how much log the disk has room for besides its reserve, or INT64_MAX while that is not known.
    [[nodiscard]] std::int64_t log_room() const;
    [[nodiscard]] LogForBackups log_for_backups() const {
        return {log_.begin_position(), log_.end(), std::min(options_.backup_log_max, log_room())};
    }
    /// The log is kept for the layer only while the disk has its reserve. -1: the space is not known.
    void set_disk_free(std::int64_t bytes) {
        is_disk_measured_ = true;
        if (std::exchange(disk_free_, bytes) != bytes) {
            length_at_free_ = log_.end() - log_.begin_position();
        }
    }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    enum class Install : std::uint8_t { kNone, kStopping, kCutting, kNaming, kKeeping, kDone };

    void load();
    void begin_to_take();
    void take();
    void put_taken();
    void note_failure(const Error& error);
    void poll_shelf();
    void tell(Instant now);

    // snapshot_keeper_purge.cc
    /// Whether claims may keep log from before the last two snapshots, and snapshots with it.
    [[nodiscard]] bool keeps_history() const { return state_.limits_own_log() || !state_.backups().empty(); }
    [[nodiscard]] std::int64_t counted();
    [[nodiscard]] std::int64_t backups_need_from() const;
    [[nodiscard]] std::int64_t backups_floor() const;
    [[nodiscard]] std::int64_t claimed_from() const;
    [[nodiscard]] std::int64_t start_for(std::int64_t position) const;
    [[nodiscard]] bool is_newest_empty() const { return empty_ && shelf_.newest() <= *empty_; }
    /// It has passed over an empty snapshot at its start, and has no better one.
    [[nodiscard]] bool has_state_in_log_only() const {
        return is_newest_empty() && log_.begin_position() == 0;
    }
    /// Returns what this member says in JoinAt, or nothing if it does not lead or has no state yet.
    [[nodiscard]] std::optional<std::int64_t> join_position() const;
    [[nodiscard]] bool knows_claims() const;
    [[nodiscard]] bool keeps_whole_log();
    void tidy(Instant now);
    [[nodiscard]] std::int64_t catchups_need_from(Instant now);
    void purge(std::int64_t position, Instant now);

    // snapshot_keeper_fetch.cc
    void serve(raft::MemberId to, std::int32_t session_id, std::int64_t position);
    void on(raft::MemberId from, const sbe::Decoder<JoinAt>& at);
    void on(raft::MemberId from, const sbe::Decoder<Joining>& joining);
    void on(raft::MemberId from, const sbe::Decoder<OlderSnapshotRequest>& request);
    void read_join_head();
    [[nodiscard]] bool is_behind_beyond(std::int64_t room) const;
    [[nodiscard]] bool skips_log() const;
    [[nodiscard]] bool lacks(std::int64_t position) const;
    void fetch(Instant now, const raft::Order& order);
    template <class HasIt>
    [[nodiscard]] raft::MemberId next_holder(HasIt has_it) const;
    [[nodiscard]] raft::MemberId next_source() const;
    [[nodiscard]] raft::MemberId next_source_of_older(std::int64_t position, raft::MemberId leader);
    [[nodiscard]] bool is_of_this_log(const SnapshotHead& head) const;
    void use_fetched(const SnapshotHead& head, bool is_ordered);
    void install();
    void look_at_copy();

    void fail(const Error& error) { error_ = error_ ? error_ : error; }

    const MemberOptions& options_;
    archive::StorageHub& storage_;
    ConsensusLinks& links_;
    const raft::Node& node_;
    CatchupServer& catchup_;
    LogStore& log_;
    StateMachine& state_;
    const raft::Membership first_membership_;  // until the log names one
    std::optional<Error> error_;
    Instant now_;

    SnapshotShelf shelf_;
    std::unique_ptr<SnapshotInput> loading_;
    std::optional<std::int64_t> empty_;  // the newest snapshot at the start, if it is empty
    StateJudge judge_{options_};

    std::int64_t last_action_;
    bool is_wished_ = false;  // to be taken, here
    std::int64_t taken_ = -1;
    std::int64_t action_time_ns_ = 0;
    std::int64_t newest_time_ns_ = 0;
    std::string failure_;
    std::int64_t disk_free_ = -1;
    bool is_disk_measured_ = false;
    std::int64_t length_at_free_ = 0;  // of the log, when disk_free_ was measured
    std::unique_ptr<SnapshotOutput> output_;
    std::unique_ptr<SnapshotEncoder> encoder_;

    std::map<raft::MemberId, std::int64_t> held_;  // by others
    std::vector<std::int64_t> positions_;          // room for counted()
    Instant tell_at_;
    std::int64_t told_ = -1;
    const std::int64_t end_at_opening_;
    CatchupHolds holds_;

    // As a leader, of the snapshot that members join with
    std::unique_ptr<SnapshotInput> join_head_;
    raft::TermEntry join_term_;

    FileServer server_;
    SnapshotFetch fetch_;
    Instant fetch_at_;
    raft::MemberId asked_ = raft::kNobody;
    std::int64_t older_asked_ = -1;
    std::int64_t needed_ = -1;
    std::int64_t leader_end_ = 0;
    std::int64_t join_at_ = -1;  // as the leader has told it
    raft::MemberId join_told_by_ = raft::kNobody;
    Install install_ = Install::kNone;
    std::int64_t installing_ = -1;
    StandbyCopy copy_;
    std::unique_ptr<NameChanges> keeping_;  // makes the log the old copy
};

}  // namespace fulmar::cluster
