/// Sends one application's heartbeats to the leader, for as long as the replica runs (order/heartbeat.h). It
/// asks again whenever no leader answers, and also members of an older version, which may be updated
/// meanwhile.
/// threads: the visitor's.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster_client/visitor.h"
#include "fulmar/result.h"
#include "sequencer/application/ending.h"
#include "sequencer/client/question.h"
#include "sequencer/order/heartbeat.h"

namespace fulmar::sequencer {

class HeartbeatSender {
  public:
    /// The visitor outlives the sender. An overloaded leader can look like one of an older version, so a
    /// replica that would end at the first level waits for such a leader instead.
    explicit HeartbeatSender(cluster_client::Visitor& visitor, bool waits_for_older = false)
        : visitor_(visitor), question_(visitor), waits_for_older_(waits_for_older) {}

    [[nodiscard]] bool is_due(Instant now) const { return now >= send_at_ && !question_.is_open(); }
    /// request: an AttendRequest or a CanaryRequest.
    void send(Instant now, std::vector<std::byte> request, Duration interval = kHeartbeatInterval);
    /// The replica has news, so the next request is due at once.
    void hurry() { send_at_ = {}; }
    /// Withdraws the open request.
    void pause() { question_.cancel(); }
    /// Returns each answer or refusal once. Members of an older version count as Standing::kFirstLevel.
    [[nodiscard]] std::optional<Result<HeartbeatAnswer, Ending>> poll(Instant now);
    /// Says why there is no answer yet. It is empty if nothing is known.
    [[nodiscard]] std::string why_waiting() const;

  private:
    /// A refusal lasts until an operator acts, and each refused login is logged.
    static constexpr Duration kAfterRefusal = seconds(30);

    cluster_client::Visitor& visitor_;
    Question question_;
    const bool waits_for_older_;
    Instant send_at_{};
    std::string trouble_;
};

}  // namespace fulmar::sequencer
