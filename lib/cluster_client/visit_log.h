/// Follows the committed log of a cluster by ReadLog, with several requests under way. It goes on with
/// another member when one falls silent or lacks the position.
/// threads: the visitor's.  errors: failure(), which stays. Make a new download at position() to try again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "cluster/history.h"
#include "cluster_client/visitor.h"

namespace fulmar::cluster_client {

class LogDownload {
  public:
    /// Takes the exact bytes of the log from `position` on, one for each position: frames with their headers,
    /// and padding as a header and zeros. They end with a whole message. If it returns false, they come again
    /// in a later poll, and more may then follow them.
    using Sink = std::function<bool(std::int64_t position, std::span<const std::byte> frames)>;

    /// The visitor outlives the download, and should be a bulk one. `position` is 0 or the end of a message.
    /// If `history` is set, the download fails with kOtherHistory at a member that has another.
    LogDownload(Visitor& visitor, VisitTarget target, std::int64_t position, cluster::HistoryId history = {});
    ~LogDownload();
    LogDownload(const LogDownload&) = delete;
    LogDownload& operator=(const LogDownload&) = delete;

    /// Polls the visitor too. Returns the work done.
    int poll(Instant now, const Sink& sink);

    /// Returns the end of what the sink has taken.
    [[nodiscard]] std::int64_t position() const { return position_; }
    /// Returns the end of the committed log at the last answer, or -1 before the first one.
    [[nodiscard]] std::int64_t commit_position() const { return commit_; }
    /// Returns the member's clock at the last answer.  units: ns since 1970
    [[nodiscard]] std::int64_t member_time_ns() const { return member_time_ns_; }
    /// Returns the member that has last answered, or -1.
    [[nodiscard]] std::int32_t member() const { return member_; }
    [[nodiscard]] const std::optional<VisitResult>& failure() const { return failure_; }

  private:
    struct Open {
        VisitId id = 0;
        std::int64_t until = 0;
        bool is_second_opinion = false;
    };

    void ask_ahead(Instant now);
    void choose_member(Instant now);
    [[nodiscard]] bool take_next(Instant now);
    [[nodiscard]] bool scan_frames();
    void cancel_open();
    void fail(VisitResult result);
    [[nodiscard]] std::int64_t received() const { return position_ + std::ssize(bytes_); }

    Visitor& visitor_;
    const VisitTarget target_;
    const cluster::HistoryId history_;
    std::int64_t position_;
    std::vector<std::byte> bytes_;  // from position_ on
    std::size_t scanned_ = 0;       // the end of the last whole frame in bytes_
    std::size_t whole_ = 0;         // the end of the last whole message in bytes_
    std::deque<Open> open_;
    Instant ask_at_{};
    std::int64_t commit_ = -1;
    std::int64_t member_time_ns_ = 0;
    std::int32_t member_ = -1;
    std::optional<VisitResult> failure_;

    // A second opinion, when the log seems to stand still
    std::optional<Instant> grown_at_;
    std::size_t opinions_ = 0;
    std::int32_t other_ = -1;
    Instant other_until_{};
    bool has_other_helped_ = false;
};

}  // namespace fulmar::cluster_client
