/// Picks the trouble that an operator should deal with first (the cause), tracks its age, and publishes it in
/// a counter (lib/decisions/0125).
/// threads: the member's.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "client/pending_counter.h"
#include "cluster_member/options.h"
#include "health/verdict.h"

namespace fulmar::cluster {

class CauseWatch {
  public:
    CauseWatch(const MemberOptions& options, Client& client) : options_(options), client_(client) {}

    [[nodiscard]] bool is_due(Instant now) const { return now >= look_at_; }
    void look(Instant now, health::Troubles troubles);
    /// A follower takes its leader's cause instead of looking itself.
    void adopt(Instant now, std::optional<health::Cause> cause);
    /// Writes the cause's age to the counter. It is called more often than look().
    void publish(Instant now);

    [[nodiscard]] const std::optional<health::Cause>& cause() const { return cause_; }

  private:
    using Onsets = std::map<std::pair<health::Kind, std::string>, Instant>;  // by kind and subject

    void set(Instant now, std::optional<health::Cause> cause);

    const MemberOptions& options_;
    Client& client_;
    Instant look_at_{};
    Onsets onsets_;
    std::optional<health::Cause> cause_;
    Instant since_{};
    std::string label_;
    // A counter's label cannot change, so each new label needs a new counter. The old counter stays until the
    // driver has made its successor.
    client::PendingCounter counter_;
    client::PendingCounter successor_;
};

}  // namespace fulmar::cluster
