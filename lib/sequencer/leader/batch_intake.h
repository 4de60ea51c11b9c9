/// Takes the batches of a sequencer's writers to its desk, but for those of a gateway that has used up its
/// share of what applications have not handled yet. Such a batch stays in its writer's stream, where it holds
/// up nobody else.
///
/// How far an application is its batches tell, since each names what it answers, and its replicas' reports. A
/// gateway that is the only one waits for nothing here.
/// threads: the member's. Nothing is allocated per batch.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "fulmar/controlled_action.h"
#include "sequencer/leader/gateway_shares.h"
#include "sequencer/leader/leader.h"

namespace fulmar::sequencer {

class BatchIntake {
  public:
    BatchIntake(Leader& desk, const OrderState& applied) : desk_(desk), applied_(applied) {}

    void poll(Instant now, const cluster::Leadership& leadership);
    /// kAbort: not now; it comes again.
    [[nodiscard]] ControlledAction on_batch(std::span<const std::byte> message, Instant now);

  private:
    struct Application {
        SourceId id = 0;
        std::uint64_t handled = 0;  ///< index
    };
    void look_around();
    void on_answers(SourceId application, std::uint64_t cause);

    Leader& desk_;
    const OrderState& applied_;
    raft::Term term_ = 0;
    Instant look_at_;
    bool has_shares_ = false;  ///< there are an application that answers and several gateways
    std::vector<Application> applications_;
    std::uint64_t handled_ = 0;  ///< by all of them
    GatewayShares shares_;
};

}  // namespace fulmar::sequencer
