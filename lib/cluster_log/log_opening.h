/// From a member's directory to its log: after any end of an earlier life, or none.
///
/// The archive's start-up finds where the recording ends and cuts what was on its way to the disk. What
/// only the write-ahead ring holds is appended. The log is then read from where the member begins, for terms,
/// members and its last whole message, and cut behind that. A directory without a catalog gets one.
///
/// Poll until is_done; then error(), or take what was opened. After an error it is destroyed together with
/// the Storage below.
/// threads: one owner, which polls the hub too.  errors: one line: a log that is damaged, that was made with
/// other settings, that does not hold where the member begins, or that is gone although the member has
/// promised something.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "archive/segment_removal.h"
#include "archive/start_up.h"
#include "cluster/history_scan.h"
#include "cluster/used_log.h"
#include "cluster/vote_file.h"
#include "cluster_log/frame_reader.h"
#include "cluster_log/log_options.h"
#include "cluster_log/log_store.h"
#include "cluster_log/ring_replay.h"
#include "raft/node.h"

namespace fulmar::cluster {

/// Returns whether the log names this disk, and ends in a term of `recover` or `restore` in which the disk
/// has neither voted nor acknowledged. Such a log lacks nothing that was promised, whatever the durability,
/// because a member stores a term before it says anything in it.
[[nodiscard]] inline bool is_untouched_branch(
    const Promise& promise, raft::Term last_term, const raft::Membership& membership) {
    return last_term - promise.state.term >= kRecoveryTermStep &&
           std::ranges::any_of(membership.members, [&promise](const raft::Member& member) {
               return member.is_voter && member.disk == promise.disk;
           });
}

class LogOpening {
  public:
    struct Subject {
        LogOptions options;
        LogBegin begin;
        /// Names the disk if the directory is new. Under Durability::kMemory it also does if the member may
        /// have lost what it had acknowledged.
        raft::DiskId fresh_disk;
        std::int64_t epoch_ms = 0;  ///< since 1970, now
        /// The member that is starting. The vote file keeps it for `recover` (Promise::owner).
        raft::MemberId member = raft::kNobody;
        bool has_old_copy = false;       ///< The log may then be missing, because it has become that copy.
        std::int64_t until = INT64_MAX;  ///< The log is cut after the message that ends here.
    };

    LogOpening(archive::StorageHub& hub, Subject subject);

    void poll(Instant now);
    [[nodiscard]] bool is_done() const { return state_ == State::kDone; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    /// The error is that the log does not hold where the member begins.
    [[nodiscard]] bool lacks_begin() const { return lacks_begin_; }

    // When done well:
    [[nodiscard]] const raft::LogFacts& facts() const { return facts_; }
    /// Of the whole log, committed or not.
    [[nodiscard]] const HistoryScan& history() const { return history_; }
    [[nodiscard]] const raft::DiskId& disk() const { return disk_; }
    /// Whether the directory was last used under Durability::kMemory.
    [[nodiscard]] bool ran_in_memory() const { return vote_.promise().owner != raft::kNobody; }
    [[nodiscard]] const raft::State& promised() const { return vote_.promise().state; }
    [[nodiscard]] const Promise& promise() const { return vote_.promise(); }
    [[nodiscard]] const LogStore& store() const { return *store_; }
    [[nodiscard]] std::unique_ptr<LogStore> take_store() { return std::move(store_); }
    [[nodiscard]] std::unique_ptr<VoteFile> take_vote_file() { return std::move(vote_file_); }
    /// What recovery did or saw, a line each.
    [[nodiscard]] const std::vector<std::string>& notes() const { return notes_; }

  private:
    enum class State : std::uint8_t {
        kStartUp,
        kVote,
        kReplaying,
        kRenewing,  ///< the catalog says that the log begins elsewhere
        kTidying,   ///< segments before its begin
        kScan,
        kClosing,  ///< the files that were scanned
        kPreparing,
        kDone,
    };

    void on_started();
    void find_recording();
    [[nodiscard]] Status make_recording(archive::Catalog& catalog) const;
    [[nodiscard]] Status check(const archive::Recording& recording);
    void on_replayed();
    void tidy();
    void begin_scan();
    void scan(Instant now);
    [[nodiscard]] bool scan_next();
    void note_found();
    void name_disk();
    void make_store(Instant now);
    void fail(Error error);

    archive::StorageHub& hub_;
    const Subject subject_;
    State state_ = State::kStartUp;
    archive::StartUp start_up_;
    VoteFileOpening vote_;
    std::unique_ptr<archive::CatalogFile> catalog_;
    archive::CatalogFile::Ticket ticket_ = 0;
    std::unique_ptr<RingReplay> replay_;
    std::unique_ptr<archive::SegmentRemoval> removal_;
    std::int64_t recorded_end_ = 0;
    std::unique_ptr<FrameReader> reader_;
    LogScan scan_;
    HistoryScan history_;
    raft::LogFacts facts_;
    raft::DiskId disk_;
    std::unique_ptr<LogStore> store_;
    std::unique_ptr<VoteFile> vote_file_;
    bool lacks_begin_ = false;
    std::vector<std::string> notes_;
    std::optional<Error> error_;
};

/// errors: the options differ from those that the log keeps for ever.
[[nodiscard]] Status check_log_shape(const archive::Recording& recording, const LogOptions& options);

}  // namespace fulmar::cluster
