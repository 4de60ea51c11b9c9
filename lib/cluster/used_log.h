/// Follows how far a log holds entries of its present history.
///
/// Leaders' first events do not count. Neither does what `recover` or `restore` writes after the first event
/// of their term: it lies after the branch, and partly before the entry that names the new history.
/// threads: one owner.
#pragma once

#include <cstdint>

#include "raft/types.h"

namespace fulmar::cluster {

/// The term after a cut is higher by at least this. No cluster has so many elections without an operator.
inline constexpr raft::Term kRecoveryTermStep = 1'000'000;

[[nodiscard]] constexpr bool is_term_after_cut(raft::Term last, raft::Term next) {
    return next >= kRecoveryTermStep && next - kRecoveryTermStep >= last;
}

class UsedLog {
  public:
    /// A leader's first event lies from `begin` to `end`. It raises the term from `last` to `next`.
    void on_term(std::int64_t begin, std::int64_t end, raft::Term last, raft::Term next) {
        before_terms_ = until(begin);
        terms_end_ = end;
        is_branching_ = is_branching_ || is_term_after_cut(last, next);
    }
    /// A membership is the last of the entries that begin a branch.
    void on_membership() { is_branching_ = false; }

    /// Returns the end of the last entry that counts, in a log that ends at `end`.
    [[nodiscard]] std::int64_t until(std::int64_t end) const {
        return is_branching_ || end == terms_end_ ? before_terms_ : end;
    }

  private:
    std::int64_t before_terms_ = 0;
    std::int64_t terms_end_ = 0;
    bool is_branching_ = false;
};

}  // namespace fulmar::cluster
