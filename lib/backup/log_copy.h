/// Copies the committed log from the members into pieces, from one place on and without a gap.
/// threads: the visitor's.
/// errors: trouble() while it keeps trying; error(), which stays, if the members' log does not continue the backup.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "backup/piece_writer.h"
#include "cluster_client/visit_log.h"

namespace fulmar::backup {

class LogCopy {
  public:
    /// term: that of the last message before `begin`.
    LogCopy(const RunParts& parts, const ClusterFacts& cluster, const Place& begin, std::int64_t term);

    /// Returns the work done.
    int poll(Instant now);
    /// It reads no more, and writes what it has.
    void stop() { is_stopped_ = true; }
    /// It shows this trouble until a member has sent the log.
    void begin_with(Error trouble) { trouble_ = std::move(trouble); }

    [[nodiscard]] const PieceWriter& pieces() const { return pieces_; }
    /// Whether it has stopped because no member has the log at pieces().end().
    [[nodiscard]] bool is_gone() const { return is_gone_; }
    /// Returns the highest commit position that a member has told.
    [[nodiscard]] std::int64_t commit_position() const { return commit_; }
    /// Returns the cluster's time at which it last had read all that was committed, or 0.  units: ns since
    /// 1970
    [[nodiscard]] std::int64_t caught_up_ns() const { return caught_up_ns_; }
    [[nodiscard]] const std::optional<Error>& trouble() const {
        return pieces_.trouble() ? pieces_.trouble() : trouble_;
    }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    /// After a member has refused, it reads from a chosen one for this long.
    static constexpr Duration kDetour = seconds(10);

    int read(cluster_client::LogDownload& download, Instant now);
    void on_failure(const cluster_client::VisitResult& failure, Instant now);

    const RunParts parts_;
    const cluster::HistoryId history_;
    PieceWriter pieces_;
    std::optional<cluster_client::LogDownload> download_;
    cluster_client::VisitTarget target_;
    MemberTurns turns_;
    Instant retry_at_{};
    Instant detour_until_ = Instant::never();
    std::int64_t commit_ = 0;
    std::int64_t caught_up_ns_ = 0;
    bool is_stopped_ = false;
    bool is_gone_ = false;
    std::optional<Error> trouble_;
    std::optional<Error> error_;
};

}  // namespace fulmar::backup
