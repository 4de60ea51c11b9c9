/// Tells the operator what a restore keeps and loses, and what to do after it. threads: one.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "backup/restore_plan.h"

namespace fulmar::cli {

struct RestoredMember {
    raft::MemberId id = 0;
    std::string dir;
};

struct NewHistory {
    cluster::HistoryId id;
    raft::Term term = 0;
};

class RestoreReport {
  public:
    /// All three outlive the report.
    RestoreReport(const backup::Catalog& catalog, const backup::RestorePlan& plan,
        const std::vector<RestoredMember>& members)
        : catalog_(catalog), plan_(plan), members_(members) {}

    void print_plan() const;
    /// In these two, `made` is empty if nothing was written.
    void print_next_steps(const std::optional<NewHistory>& made) const;
    void print_as_json(const std::optional<NewHistory>& made) const;

  private:
    [[nodiscard]] std::string text_of(const backup::Place& place) const;
    [[nodiscard]] std::vector<std::string> next_steps() const;

    const backup::Catalog& catalog_;
    const backup::RestorePlan& plan_;
    const std::vector<RestoredMember>& members_;
};

}  // namespace fulmar::cli
