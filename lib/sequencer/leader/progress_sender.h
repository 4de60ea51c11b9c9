/// Tells writers how far the leader has taken their messages, and how far those are in the order.
///
/// A writer with open messages gets a Progress each millisecond. A gateway whose inbox brings receipts needs
/// one only now and then.
/// threads: the member's thread, while it leads. Nothing is allocated per batch.
#pragma once

#include <optional>
#include <vector>

#include "cluster_member/client_sessions.h"
#include "cluster_member/log_appender.h"
#include "sequencer/leader/admission_control.h"
#include "sequencer/order/leader_order.h"

namespace fulmar::sequencer {

class InboxRouter;

class ProgressSender {
  public:
    /// They all outlive it.
    struct Ports {
        cluster::ClientSessions& sessions;
        const cluster::LogAppender& log;
        const OrderState& applied;
        const std::optional<LeaderOrder>& order;
        const AdmissionControl& admission;
    };

    explicit ProgressSender(const Ports& ports) : ports_(ports) {}

    void set_inboxes(const InboxRouter& inboxes) { inboxes_ = &inboxes; }
    /// Writers resend from the point that the applied order has reached.
    void on_elected(Instant now);
    /// Call it before each round of messages.
    void poll(Instant now) {
        now_ = now;
        if (now >= postponed_due_) {
            schedule_postponed();
        }
        if (!scheduled_.empty() && now >= due_) {
            send_scheduled();
        }
    }
    [[nodiscard]] Instant next_due() const { return scheduled_.empty() ? postponed_due_ : due_; }

    /// A batch of this source was taken.
    void acknowledge(SourceId source) {
        if (source >= owed_.size() || (!owed_[source].is_scheduled && !postpone(source))) {
            schedule(source);
        }
    }
    /// The source's writers get a Progress at each interval, until all its messages are applied.
    void schedule(SourceId source);
    /// The same, from the next poll on.
    void schedule_at_once(SourceId source) {
        schedule(source);
        due_ = {};
    }
    /// Call this when a gateway may have given up its receipts.
    void hasten() { postponed_due_ = {}; }
    /// is_left: a message of the writer has just been left in its stream.
    void send(cluster::SessionId session, const SourceState& source, bool is_left = false) const;

  private:
    struct Owed {
        bool is_scheduled = false;
        bool is_postponed = false;
    };

    /// Returns false if the source gets no receipts, or is held.
    [[nodiscard]] bool postpone(SourceId source);
    void schedule_postponed();
    void send_scheduled();
    void send_to_writers(const SourceState& source) const;

    const Ports ports_;
    const InboxRouter* inboxes_ = nullptr;
    std::vector<SourceId> scheduled_;  ///< the sources whose writers are owed a Progress
    std::vector<SourceId> postponed_;  ///< those that join them at postponed_due_
    std::vector<Owed> owed_;           ///< by source
    Instant now_;                      ///< of the last poll
    Instant due_;
    Instant postponed_due_ = Instant::never();
};

}  // namespace fulmar::sequencer
