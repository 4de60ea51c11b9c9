/// Encodes a member's answers to its operators. The bytes of an answer are valid until the next one.
/// threads: the member's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "cluster/operator_schema.h"
#include "cluster_member/operator_handler.h"
#include "sequencer/order/order_state.h"

namespace fulmar::cluster {

inline constexpr std::string_view kNoSequencer =
    "this cluster is no sequencer: its members have no [sequencer] table with `enabled = true`";

/// What became of a command.
struct CommandOutcome {
    std::string_view refusal;   ///< It is empty if the command was carried out, or has begun.
    bool is_transient = false;  ///< The same command may succeed in a moment.
};

class OperatorAnswers {
  public:
    /// Both outlive this object.
    OperatorAnswers(const sequencer::OrderState& applied, const sequencer::Leader& sequencer)
        : applied_(applied), sequencer_(sequencer) {}

    /// Returns the status that `verb` asks for, or a refusal. first: the first source of a sequencer to name.
    [[nodiscard]] std::span<const std::byte> status(
        OperatorHandler& handler, std::int64_t correlation_id, OperatorVerb verb, std::int32_t first);
    [[nodiscard]] std::span<const std::byte> outcome(
        std::int64_t correlation_id, const CommandOutcome& outcome);

  private:
    /// A stream of kOperatorChannel takes no longer message.
    static constexpr std::size_t kAnswerMax = 8 * 1024;

    template <class M>
    [[nodiscard]] std::span<const std::byte> finish(sbe::Encoder<M>& answer, std::int64_t correlation_id);

    const sequencer::OrderState& applied_;
    const sequencer::Leader& sequencer_;
    std::vector<std::byte> buffer_ = std::vector<std::byte>(kAnswerMax);
};

}  // namespace fulmar::cluster
