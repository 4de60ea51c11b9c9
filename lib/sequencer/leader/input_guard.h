/// Holds gateways' messages back while an application that answers them is far behind or away.
///
/// An application answers when it has written anything into the order. It counts by its fastest replica that
/// tells how far it is. One whose replicas were halted by an operator is waited for no more.
///
/// An application is held when more of its replicas differ from the order than agree with it. It writes
/// nothing then, and is as one that is away, until an operator decides.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster_member/options.h"
#include "fulmar/application.h"
#include "fulmar/time.h"
#include "sequencer/leader/counters.h"
#include "sequencer/leader/replica_reports.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class InputGuard {
  public:
    enum class Verdict : std::uint8_t {
        kTake,
        kHold,    ///< until the application comes along
        kRefuse,  ///< it is away for too long
    };

    explicit InputGuard(const cluster::MemberOptions& options) : options_(options) {}

    /// This member leads from now on. Applications are as if they had just been there.
    void begin(Instant now);
    /// A replica of this application has come, and is given time to catch up.
    void on_opened(SourceId source, Instant now) { seen(source) = now; }
    void look(Instant now, const OrderState& applied, const ReplicaReports& reports);

    [[nodiscard]] Verdict verdict() const { return verdict_; }
    /// When the verdict was last kTake.
    [[nodiscard]] Instant taken_at() const { return taken_at_; }
    /// committed: the order's last index.
    [[nodiscard]] ApplicationState state_of(
        const SourceState& application, std::uint64_t committed, const ReplicaReports& reports) const;
    /// Whether what this application writes has to wait.
    [[nodiscard]] bool holds(const SourceState& application) const {
        using Dispute = Dispute::Verdict;
        const Dispute dispute = application.dispute.verdict();
        return dispute == Dispute::kOutnumbered ||
               (dispute == Dispute::kEven &&
                   options_.sequencer_on_divergence == cluster::OnDivergence::kHold);
    }
    /// The application that gateways wait for. Empty if they wait for no application.
    [[nodiscard]] const std::string& awaited() const { return awaited_; }

  private:
    [[nodiscard]] Verdict judge(
        Instant now, const SourceState& application, std::uint64_t committed, const ReplicaReports& reports);
    [[nodiscard]] Instant& seen(SourceId source) {
        if (source >= seen_.size()) {
            seen_.resize(source + std::size_t{1}, begin_);
        }
        return seen_[source];
    }

    const cluster::MemberOptions& options_;
    Instant begin_{};
    Instant taken_at_{};
    std::vector<Instant> seen_;  // by source: when it had a replica that could answer, last
    Verdict verdict_ = Verdict::kTake;
    std::string awaited_;
};

}  // namespace fulmar::sequencer
