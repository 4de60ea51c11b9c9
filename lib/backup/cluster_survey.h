/// Keeps asking what the cluster has: any member for its description, and a sequencer's leader for the
/// applications and their snapshots.
/// threads: the visitor's.  errors: trouble() while it gets no usable answer.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "backup/run_parts.h"
#include "cluster/visit_description.h"

namespace fulmar::backup {

class ClusterSurvey {
  public:
    struct Applications {
        std::int64_t position = 0;  ///< of the leader's state
        std::vector<ApplicationFacts> facts;
        std::vector<ApplicationSnapshot> snapshots;  ///< without their files
    };

    /// An empty backup takes the history of the first member that has one.
    explicit ClusterSurvey(const RunParts& parts)
        : parts_(parts), history_(parts.chain.catalog().history()) {}
    ~ClusterSurvey();
    ClusterSurvey(const ClusterSurvey&) = delete;
    ClusterSurvey& operator=(const ClusterSurvey&) = delete;

    /// Returns the number of answers that it has taken.
    int poll(Instant now);

    /// Returns the last description that is of the backup's history, or null.
    [[nodiscard]] const cluster::ClusterDescription* description() const {
        return description_ ? &*description_ : nullptr;
    }
    /// Returns when the request for that description was made.
    [[nodiscard]] Instant described_at() const { return described_at_; }
    /// Returns null until the leader has answered. In a plain cluster the lists are empty.
    [[nodiscard]] const Applications* applications() const {
        return applications_ ? &*applications_ : nullptr;
    }
    /// Returns nothing until it knows enough. Without a leader it takes the applications from the catalog.
    [[nodiscard]] std::optional<ClusterFacts> facts() const;

    /// Whether a member has a history that does not precede the backup's.
    [[nodiscard]] bool has_met_other_history() const { return has_met_other_history_; }
    [[nodiscard]] const std::optional<Error>& trouble() const {
        return describe_trouble_ ? describe_trouble_ : list_trouble_;
    }

  private:
    static constexpr Duration kInterval = milliseconds(500);
    /// A new cluster may take this long to begin its history before that is trouble.
    static constexpr Duration kStartTimeout = seconds(5);

    int poll_description(Instant now);
    [[nodiscard]] Status take_description(const cluster_client::VisitResult& result, Instant now);
    int poll_applications(Instant now);
    /// Returns the id with which the list goes on, or 0.
    [[nodiscard]] Result<std::uint32_t> take_page(const cluster_client::VisitResult& result);

    const RunParts parts_;
    cluster::HistoryId history_;
    bool has_met_other_history_ = false;

    cluster_client::VisitTarget target_;
    MemberTurns turns_;
    cluster_client::VisitId describe_ = 0;
    Instant describe_at_{};  // when it is due, or when it was asked for
    Instant described_at_{};
    std::optional<Instant> unused_since_;  // Each answer since then was of a cluster that has not begun.
    std::optional<cluster::ClusterDescription> description_;
    std::optional<Error> describe_trouble_;

    cluster_client::VisitId list_ = 0;
    Instant list_at_{};
    std::uint32_t list_from_ = 0;
    Applications pages_;
    std::optional<Applications> applications_;
    std::optional<Error> list_trouble_;
};

}  // namespace fulmar::backup
