/// Appends a leadership term to a stopped log, as `recover` and `restore` do: its first event, a new
/// history, a membership, and any further entries.
///
/// Logs that have a term in common are taken to be equal in it. The new term is therefore drawn, far above
/// all that the old history can have reached, and far from that of another branch at the same place.
///
/// threads: one owner, which polls the hub too. Nothing else may run on the directory.
/// errors: error(), one line. After a crash the log has the first three entries, or none of them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "cluster/history.h"
#include "cluster/used_log.h"
#include "cluster_log/log_store.h"
#include "raft/membership.h"

namespace fulmar::cluster {

/// Returns the term of a branch after `last`. `draw` is random.
[[nodiscard]] constexpr raft::Term branch_term(raft::Term last, std::uint64_t draw) {
    return last + kRecoveryTermStep + static_cast<raft::Term>(draw & 0xffff'ffff);
}

/// Equal plans add equal bytes to equal logs, so one plan can make the directories of several members.
struct BranchPlan {
    raft::Term term = 0;
    /// Its first member is named as the term's leader.
    raft::Membership membership;
    /// If the id is not set, no history begins and the log keeps its level.
    HistoryId history;
    Level level = kNewestLevel;
    BranchCause cause = BranchCause::kRecovered;
    std::int64_t time_ns = 0;  ///< since 1970
    /// A message of any length that the log allows, or nothing. It is the last of the old history that
    /// survives, but its bytes were changed. So it follows the term's event, and precedes the new history.
    std::vector<std::byte> carried;
    /// Whole messages. Each must fit into one frame.
    std::vector<std::vector<std::byte>> entries;
};

/// Returns the frames that follow a log which ends at `position`. Each block is padding alone, or whole
/// messages within one term of the log's buffers.  errors: a message does not fit into a frame.
[[nodiscard]] Result<std::vector<std::vector<std::byte>>> branch_frames(
    const archive::SegmentShape& shape, std::int64_t position, const BranchPlan& plan);

class LogBranching {
  public:
    /// `store` is still, as LogOpening leaves it. It is closed at the end, also if `plan` is an error.
    LogBranching(std::unique_ptr<LogStore> store, const Result<BranchPlan>& plan);

    void poll(Instant now);
    [[nodiscard]] bool is_done() const { return state_ == State::kDone; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    enum class State : std::uint8_t { kAppending, kStopping, kClosing, kDone };

    void append();
    void fail(const Error& error);

    std::unique_ptr<LogStore> store_;
    std::vector<std::vector<std::byte>> blocks_;
    std::size_t appended_ = 0;  // of them
    State state_ = State::kAppending;
    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
