/// Encodes a member's answers to its operators. The bytes are valid until the next answer is encoded.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "cluster/operator_schema.h"
#include "cluster_member/layer.h"
#include "cluster_member/operators/operator_handler.h"

namespace fulmar::cluster {

class OperatorAnswers {
  public:
    /// A stream of kOperatorChannel takes no longer message.
    static constexpr std::size_t kAnswerMax = std::size_t{8} * 1024;

    /// The layer may be null. It outlives this object.
    explicit OperatorAnswers(Layer* layer) : layer_(layer) {}

    /// Returns false if status() has to wait for a later poll.
    [[nodiscard]] static bool prepare(OperatorHandler& handler, OperatorVerb verb, std::int32_t argument);
    /// Returns the status that is asked for, or a refusal.
    [[nodiscard]] std::span<const std::byte> status(
        OperatorHandler& handler, const OperatorQuestion& question, Instant now);
    [[nodiscard]] std::span<const std::byte> outcome(
        std::int64_t correlation_id, const CommandOutcome& outcome);

  private:
    Layer* layer_;
    std::vector<std::byte> buffer_ = std::vector<std::byte>(kAnswerMax);
};

}  // namespace fulmar::cluster
