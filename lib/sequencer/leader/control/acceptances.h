/// Logs an operator's decision to accept an application's logged outputs after its replicas have diverged.
/// Replicas then ignore differences in the outputs that were logged before the decision (lib/decisions/0089).
/// threads: the member's thread.
#pragma once

#include <optional>
#include <string>

#include "cluster_member/layer.h"
#include "fulmar/time.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class Leader;
class Retention;
class SwitchHandler;

class Acceptances {
  public:
    struct Outcome {
        bool revives = false;
        std::string obstacle{};        ///< why nothing was logged, or empty
        bool needs_promotion = false;  ///< Only standbys agree with the order.

        /// A sentence for the operator.
        [[nodiscard]] std::string text(const std::string& application) const;
    };

    /// All four outlive it.
    Acceptances(const cluster::LayerPorts& member, Leader& leader, Retention& retention,
        const SwitchHandler& switches)
        : member_(member), leader_(leader), retention_(retention), switches_(switches) {}

    /// Whether a writer has diverged, and no live writer or standby agrees with the order.
    [[nodiscard]] bool is_stranded(const SourceState& source) const;
    /// Returns nothing if the caller must try again. If it may wait, all writers must have registered first.
    /// given: when the operator's command has arrived.
    [[nodiscard]] std::optional<Outcome> accept(const SourceState& source, Instant given, bool may_wait);

  private:
    const cluster::LayerPorts& member_;
    Leader& leader_;
    Retention& retention_;
    const SwitchHandler& switches_;
};

}  // namespace fulmar::sequencer
