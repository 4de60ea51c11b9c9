/// Sends one application's heartbeats to the leader for as long as the replica runs (order/heartbeat.h). It
/// keeps sending while no leader answers. It also keeps sending while the cluster needs an upgrade.
/// threads: the visitor's thread.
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
    /// The visitor must outlive the sender.
    explicit HeartbeatSender(cluster_client::Visitor& visitor, bool is_canary = false)
        : visitor_(visitor), question_(visitor), is_canary_(is_canary) {}

    [[nodiscard]] bool is_due(Instant now) const { return now >= send_at_ && !question_.is_open(); }
    /// `request` is an encoded AttendRequest or CanaryRequest.
    void send(Instant now, std::vector<std::byte> request, Duration interval = kHeartbeatInterval);
    /// Makes the next heartbeat due at once, because the replica has something new to report.
    void hurry() { send_at_ = {}; }
    /// Cancels the open request.
    void pause() { question_.cancel(); }
    /// Returns each answer or refusal once.
    [[nodiscard]] std::optional<Result<HeartbeatAnswer, Ending>> poll(Instant now);
    /// Explains why there is no answer yet. It is empty if the reason is unknown.
    [[nodiscard]] std::string why_waiting() const;

  private:
    /// The pause after a refusal. It is long, because a refusal lasts until an operator acts, and members log
    /// each refused login.
    static constexpr Duration kAfterRefusal = seconds(30);

    cluster_client::Visitor& visitor_;
    Question question_;
    const bool is_canary_;
    Instant send_at_{};
    std::string trouble_;
};

}  // namespace fulmar::sequencer
