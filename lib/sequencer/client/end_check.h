/// Asks the leader where the order ends now. The leader answers once a quorum has confirmed that it still
/// leads (lib/decisions/0078).
///
/// The check repeats its request until a leader answers. The caller decides when to give up.
/// threads: single-threaded.
#pragma once

#include <cstdint>
#include <string>

#include "sequencer/client/cluster_wait.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/client/question.h"

namespace fulmar::sequencer {

class EndCheck {
  public:
    /// The visitor outlives the check.
    explicit EndCheck(cluster_client::Visitor& visitor) : question_(visitor) {}

    /// Advances the check, and polls the visitor. Returns is_answered().
    bool poll(Instant now);
    /// Like poll(now), and tells `reader` whether it is behind. Returns whether the reader has reached the
    /// end.
    [[nodiscard]] bool poll(Instant now, FeedReader& reader);

    [[nodiscard]] bool is_answered() const { return is_answered_; }
    [[nodiscard]] std::int64_t position() const { return position_; }
    /// The member that has answered, or -1.
    [[nodiscard]] std::int32_t member() const { return member_; }
    /// How long the check has been polled without an answer.
    [[nodiscard]] Duration waited() const { return wait_.waited(); }
    /// Explains why a reader has not reached the end yet, and what the user should check.
    [[nodiscard]] std::string why_waiting() const;

  private:
    void on_result(const cluster_client::VisitResult& result);

    Question question_;
    ClusterWait wait_;
    Instant ask_at_{};
    std::string trouble_;
    bool is_answered_ = false;
    std::int32_t member_ = -1;
    std::int64_t position_ = 0;
    std::int64_t term_ = 0;
};

}  // namespace fulmar::sequencer
