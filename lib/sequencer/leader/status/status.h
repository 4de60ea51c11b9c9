/// Encodes a member's answers to `fulmar sequencer status`: the gateways and applications, the standbys, and
/// the canaries.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "cluster_member/layer.h"
#include "fulmar/result.h"
#include "raft/types.h"
#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/leader/control/operator_types.h"
#include "sequencer/leader/status/application_health.h"
#include "sequencer/leader/status/canary_roster.h"
#include "sequencer/order/claims.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class Leader;

/// How one member sees the sequencer.
struct StatusView {
    const OrderState& applied;
    const Leader& leader;
    LogExtent log;
    raft::MemberId member_id = 0;
    raft::MemberId leader_id = raft::kNobody;
    std::int64_t consensus_end = 0;  ///< where the log ends, as far as the consensus has heard
    std::int64_t clock_ns = 0;
    bool leads = false;
    bool is_suspended = false;
    const Claims* claims = nullptr;                      ///< It says which names are retired.
    InputVerdict leaders_inputs = InputVerdict::kTaken;  ///< as a follower has last heard it
};

/// Returns a SequencerAnswer with as many sources as fit into `buffer`, beginning with `question.first`.
[[nodiscard]] Result<std::span<const std::byte>> encode_status(
    const StatusView& view, const StatusQuestion& question, std::span<std::byte> buffer);
/// Returns a StandbysAnswer with as many standbys as fit into `buffer`.
[[nodiscard]] Result<std::span<const std::byte>> encode_standbys(
    const StatusView& view, const StatusQuestion& question, std::span<std::byte> buffer);
/// The same for a CanariesAnswer.
[[nodiscard]] Result<std::span<const std::byte>> encode_canaries(
    const CanaryRoster& roster, const StatusQuestion& question, std::span<std::byte> buffer);

}  // namespace fulmar::sequencer
