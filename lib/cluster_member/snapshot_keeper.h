/// A member's snapshots: its state comes from the newest one, new ones are taken where the log says so, and
/// who lacks one that others have fetches it.
///
/// - At a SNAPSHOT action whoever does not lead stops applying the log, never recording it, and writes its
///   state to a file, a part in each turn. The leader goes on, and fetches a copy.
/// - Each tells the others of its newest one. What a quorum of voters holds counts: the log before the last
///   two that count is removed, and so are older ones.
/// - Whose log ends before the leader's begins fetches one, too, and installs it: its own log goes, and the
///   member is opened again from its directory (is_installed).
///
/// threads: the member's.  errors: error(), which stays: the state is of no use any more. What else fails is
/// told to on_error and done again.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/snapshot_file.h"
#include "cluster/snapshot_input.h"
#include "cluster/snapshot_output.h"
#include "cluster/snapshot_shelf.h"
#include "cluster/state_machine.h"
#include "cluster_log/log_store.h"
#include "cluster_member/catchup_server.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/member_opening.h"
#include "cluster_member/options.h"
#include "cluster_member/snapshot_fetch.h"
#include "cluster_member/snapshot_server.h"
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
        const CatchupServer& catchup;
        LogStore& log;
        StateMachine& state;
    };

    SnapshotKeeper(const Parts& parts, MemberOpening& opening, std::uint64_t seed);
    ~SnapshotKeeper();

    /// `order`: the consensus's last one.
    int poll(Instant now, const raft::Order& order);

    /// The state is being loaded or written: apply nothing to it. A snapshot asked for while the disk still
    /// writes the last one does not stop the log; it is taken later.
    [[nodiscard]] bool holds_state() const;
    /// The log has come to a SNAPSHOT action.
    void on_action(std::int64_t position);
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
        server_.start(from, session_id, shelf_.newest());
    }
    /// The leader's log begins at `position`, behind the end of ours.
    void on_refusal(std::int64_t position) { needed_ = position; }

    /// The log is being begun anew: nobody else may use it, and nothing of the consensus may go on.
    [[nodiscard]] bool is_installing() const { return install_ != Install::kNone; }
    /// It is to be opened anew, from the directory.
    [[nodiscard]] bool is_installed() const { return install_ == Install::kDone; }

    /// Of the newest on disk; -1: there is none.
    [[nodiscard]] std::int64_t newest() const { return shelf_.newest(); }
    /// Returns the cluster's time at the newest snapshot, or 0.  units: ns since 1970
    [[nodiscard]] std::int64_t newest_time_ns() const { return newest_time_ns_; }
    /// Says why the last snapshot failed. It is empty if none has, or a later one is on the disk.
    [[nodiscard]] const std::string& failure() const { return failure_; }
    /// Returns how much log is kept for the layer at most: log-max, or less if the disk lacks the room.
    [[nodiscard]] std::int64_t log_allowed() const;
    /// The log is kept for the layer only while the disk has its reserve. -1: the space is not known.
    void set_disk_free(std::int64_t bytes) {
        if (std::exchange(disk_free_, bytes) != bytes) {
            length_at_free_ = log_.end() - log_.begin_position();
        }
    }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    enum class Install : std::uint8_t { kNone, kStopping, kCutting, kNaming, kDone };

    void load();
    void begin_to_take();
    void take();
    void put_taken();
    void note_failure(const Error& error);
    void poll_shelf();
    void tell(Instant now);
    [[nodiscard]] std::int64_t counted();
    void tidy();
    [[nodiscard]] bool lacks(std::int64_t position) const;
    void fetch(Instant now, const raft::Order& order);
    [[nodiscard]] bool is_of_this_log(const SnapshotHead& head) const;
    void use_fetched(const SnapshotHead& head, bool is_ordered);
    void install();
    void fail(const Error& error) { error_ = error_ ? error_ : error; }

    const MemberOptions& options_;
    archive::StorageHub& storage_;
    ConsensusLinks& links_;
    const raft::Node& node_;
    const CatchupServer& catchup_;
    LogStore& log_;
    StateMachine& state_;
    const raft::Membership first_membership_;  // until the log names one
    std::optional<Error> error_;

    SnapshotShelf shelf_;
    std::unique_ptr<SnapshotInput> loading_;

    std::int64_t last_action_;
    bool is_wished_ = false;  // to be taken, here
    std::int64_t taken_ = -1;
    std::int64_t action_time_ns_ = 0;
    std::int64_t newest_time_ns_ = 0;
    std::string failure_;
    std::int64_t disk_free_ = -1;
    std::int64_t length_at_free_ = 0;  // of the log, when disk_free_ was measured
    std::unique_ptr<SnapshotOutput> output_;
    std::unique_ptr<SnapshotEncoder> encoder_;

    std::map<raft::MemberId, std::int64_t> held_;  // by others
    std::vector<std::int64_t> positions_;          // room for counted()
    Instant tell_at_;
    std::int64_t told_ = -1;

    SnapshotServer server_;
    SnapshotFetch fetch_;
    Instant fetch_at_;
    raft::MemberId asked_ = raft::kNobody;
    std::int64_t needed_ = -1;
    Install install_ = Install::kNone;
    std::int64_t installing_ = -1;
};

}  // namespace fulmar::cluster
