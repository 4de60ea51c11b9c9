/// Converts operators' commands, outcomes and questions (operator_types.h) to and from the messages on the
/// wire.
///
/// Those messages use some fields for several purposes, and carry some facts only as English text. They
/// cannot change, because released tools and members depend on them. Only operator_wire.cc knows these
/// encodings (lib/decisions/0136).
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster_member/layer.h"
#include "fulmar/result.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/time.h"
#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/leader/control/operator_types.h"

namespace fulmar::sequencer {

// ---- commands. `timeout` is how long the leader may take. A negative one is sent as 0.

/// Returns the SequencerCommand that an operator gives through a member's directory.
[[nodiscard]] std::vector<std::byte> encode_command(
    const ControlCommand& command, std::int64_t correlation_id, Duration timeout);
/// Returns the ControlRequest that an admin gives on a session.
[[nodiscard]] std::vector<std::byte> encode_session_command(
    const ControlCommand& command, std::int64_t session_id, std::int64_t correlation_id, Duration timeout);
/// The verb may be one that this build does not know.
/// errors: a name is too long, or a version or an index is not a number.
[[nodiscard]] Result<ControlCommand> decode_command(const sbe::Decoder<SequencerCommand>& message);
[[nodiscard]] Result<ControlCommand> decode_command(const sbe::Decoder<ControlRequest>& message);

// ---- outcomes

/// Returns the field `refusal` of an OperatorAnswer or a ControlAnswer. It may be filled after a success too.
[[nodiscard]] std::string encode_outcome(const ControlOutcome& outcome);
/// Reads that field of the answer to `command`. Only an OperatorAnswer tells `is_transient`.
[[nodiscard]] ControlOutcome decode_outcome(
    const ControlCommand& command, std::string_view refusal, bool is_transient = false);
/// Returns the released words, such as `in place`. They are also the value of `way` in the tool's JSON.
[[nodiscard]] std::string_view to_string(SwitchWay way);

// ---- questions

[[nodiscard]] cluster::OperatorQuestion encode_question(const StatusQuestion& question);
[[nodiscard]] StatusQuestion decode_question(const cluster::OperatorQuestion& question);
/// A member that declines a topic answers as if it had been asked for this one.
inline constexpr StatusTopic kTopicWhenDeclined = StatusTopic::kStandbys;
/// Whether the member has declined the topic. `answer` must be to a question about another topic than that.
[[nodiscard]] bool is_declined(std::span<const std::byte> answer);

// ---- facts that answers tell only in English

/// Whether the leader that the status names cannot raise the level, because it runs an older version.
[[nodiscard]] bool is_leader_outdated(const sbe::Decoder<cluster::StatusAnswer>& status);
/// Whether the `detail` of a holder in a RetentionAnswer names a version of its application that is not
/// active. `active` is empty if the member has not told the active version.
[[nodiscard]] bool names_inactive_version(std::string_view detail, std::optional<std::uint32_t> active);

}  // namespace fulmar::sequencer
