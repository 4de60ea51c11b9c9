/// Keeps a backup's claim in the cluster's log at the backup's position and head.
/// threads: the visitor's.
/// errors: trouble() while the leader does not answer; error(), which stays, if the claim is not this backup's any
/// more.
#pragma once

#include <cstdint>
#include <optional>

#include "backup/claim_list.h"
#include "backup/run_parts.h"

namespace fulmar::backup {

class ClaimReport {
  public:
    /// `history` is the backup's own, and has begun with `branch`.
    ClaimReport(const RunParts& parts, const cluster::Branch& branch) : parts_(parts), branch_(branch) {}
    ~ClaimReport() { parts_.visitor.cancel(visit_); }
    ClaimReport(const ClaimReport&) = delete;
    ClaimReport& operator=(const ClaimReport&) = delete;

    /// Claims the log from `position` on. Returns the work done.
    int poll(Instant now, std::int64_t position);

    /// Whether the log has had a claim of this backup since it was started.
    [[nodiscard]] bool is_registered() const { return is_registered_; }
    /// Whether the log has this position and the catalog's head.
    [[nodiscard]] bool is_logged(std::int64_t position) const;
    /// Returns the leader's applied position at its first answer. With RunOptions::is_once it is not before
    /// an end that a quorum has confirmed, because that leader may have been deposed.
    [[nodiscard]] std::optional<std::int64_t> first_end() const { return first_end_; }
    [[nodiscard]] bool has_met_other_history() const { return has_met_other_history_; }
    [[nodiscard]] const std::optional<Error>& trouble() const { return trouble_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    static constexpr Duration kBusyInterval = milliseconds(50);
    /// An unchanged report is repeated to learn of a retirement.
    static constexpr Duration kIdleInterval = seconds(1);

    void ask(std::int64_t position);
    [[nodiscard]] bool needs_end() const { return parts_.options.is_once && !confirmed_end_; }
    void take_end(const cluster_client::VisitResult& result, Instant now);
    void take(const ClaimList& list);
    void tell_former_names(const ClaimList& list) const;
    [[nodiscard]] bool is_own(const cluster::BackupClaim& claim) const;

    const RunParts parts_;
    const cluster::Branch branch_;
    cluster_client::VisitId visit_ = 0;
    std::optional<Instant> answered_at_;
    std::optional<cluster::BackupClaim> logged_;
    std::optional<std::int64_t> first_end_;
    std::optional<std::int64_t> confirmed_end_;
    bool is_registered_ = false;
    bool has_met_other_history_ = false;
    std::optional<Error> trouble_;
    std::optional<Error> error_;
};

}  // namespace fulmar::backup
