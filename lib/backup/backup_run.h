/// A running backup: it follows a cluster's committed log and its snapshots into a directory, and keeps a
/// claim on the log that it still lacks (lib/decisions/0053).
///
/// threads: one owner. It polls the visitor and the hub; the owner polls the visitor's client.
/// errors: it outlasts absent members and a failing disk, and status() says what the trouble is. It ends with an
/// error() only where an operator must act, or with kResourceTemporarilyUnavailable if its disk may not be
/// mounted.
#pragma once

#include <cstdint>
#include <optional>

#include "backup/claim_report.h"
#include "backup/cluster_survey.h"
#include "backup/log_copy.h"
#include "backup/snapshot_copy.h"

namespace fulmar::backup {

/// units: lengths in bytes.
struct RunStatus {
    /// Whether it copies the log. It does not until it has found the cluster and a place to begin.
    bool is_following = false;
    Place end;  ///< of the log in the chain
    Catalog::Link head;
    /// Committed log that is not in the chain. What an idle cluster writes does not count.
    std::int64_t lag_length = 0;
    /// The age of the oldest such entry. It also grows while no member answers.
    Duration lag;
    std::uint64_t snapshots_length = 0;  ///< of the snapshots that are still to be copied
    std::size_t gaps = 0;
    std::int64_t last_gap_ns = 0;  ///< when the last gap was recorded, or 0
    /// Why it cannot do all its work now. The code is kStorageSpace if the disk is full.
    std::optional<Error> trouble;
};

class BackupRun {
  public:
    /// All outlive it.
    struct Ports {
        cluster_client::Visitor& visitor;  ///< a bulk one
        archive::StorageHub& hub;
        port::Clock& clock;
    };

    /// `catalog` has all manifests in the directory (CatalogLoad). The options are within their limits.
    BackupRun(RunOptions options, const Ports& ports, Catalog catalog);

    /// Returns the work done.
    int poll(Instant now);
    /// It writes what it has read, tells the leader if it can, and is done.
    void stop() { is_stopping_ = true; }
    /// It may be destroyed when it is done, or together with the storage.
    [[nodiscard]] bool is_done() const { return is_done_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

    [[nodiscard]] RunStatus status(Instant now) const;
    [[nodiscard]] const Catalog& catalog() const { return catalog_; }

  private:
    /// At its end it waits this long for the leader to log its head.
    static constexpr Duration kLastReportTimeout = seconds(2);

    void take_survey(const ClusterSurvey& survey);
    void find_start(const cluster::ClusterDescription& description, const ClusterFacts& facts);
    void begin_log(const ClusterFacts& facts, const Place& begin, std::int64_t term);
    void watch_log(LogCopy& log, Instant now);
    void check_errors();
    void fail(Error error);
    void wind_up(Instant now);
    [[nodiscard]] std::optional<std::int64_t> claimed_position() const;
    [[nodiscard]] bool may_write() const;
    [[nodiscard]] std::optional<Error> trouble() const;

    const RunOptions options_;
    Catalog catalog_;
    ChainWriter chain_;
    const RunParts parts_;
    std::unique_ptr<ClusterSurvey> survey_;
    std::unique_ptr<ClaimReport> claim_;
    std::unique_ptr<LogCopy> log_;
    SnapshotCopy snapshots_;

    std::optional<ClusterFacts> facts_;
    std::optional<std::int64_t> start_;  // where the present stretch begins, or is to begin
    std::optional<Instant> gone_at_;     // when the log at the catalog's end was found to be gone
    std::optional<Error> start_trouble_;
    std::optional<Instant> report_until_;
    bool is_stopping_ = false;
    bool is_done_ = false;
    std::optional<Error> error_;
};

}  // namespace fulmar::backup
