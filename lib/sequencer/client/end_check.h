/// Asks a leader with a quorum where the order ends now (lib/decisions/0078).
///
/// It asks again for as long as no such leader answers. Its owner decides when to give up.
/// threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sequencer/client/cluster_wait.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/client/locator.h"
#include "sequencer/client/question.h"

namespace fulmar::sequencer {

class EndCheck {
  public:
    /// The visitor outlives the check.
    explicit EndCheck(cluster_client::Visitor& visitor) : visitor_(visitor), question_(visitor) {}

    /// Polls the visitor too. Returns is_answered().
    bool poll(Instant now);
    /// Also tells the reader the answer. Returns whether it has read everything up to there.
    [[nodiscard]] bool poll(Instant now, FeedReader& reader);

    [[nodiscard]] bool is_answered() const { return is_answered_; }
    /// It stays false if the members are of an older version. The order may then go on after position().
    [[nodiscard]] bool is_confirmed() const { return is_confirmed_; }
    [[nodiscard]] std::int64_t position() const { return position_; }
    /// Who has answered, or -1.
    [[nodiscard]] std::int32_t member() const { return member_; }
    /// For how long it has been polled without an answer.
    [[nodiscard]] Duration waited() const { return wait_.waited(); }
    /// Says why a reader is not at the end, and what to check.
    [[nodiscard]] std::string why_waiting() const;

  private:
    void on_result(const cluster_client::VisitResult& result);

    cluster_client::Visitor& visitor_;
    Question question_;
    std::optional<Locator> older_;  ///< asks an older leader how far it is
    ClusterWait wait_;
    Instant ask_at_{};
    std::string trouble_;
    bool is_answered_ = false;
    bool is_confirmed_ = false;
    std::int32_t member_ = -1;
    std::int64_t position_ = 0;
    std::int64_t term_ = 0;
};

}  // namespace fulmar::sequencer
