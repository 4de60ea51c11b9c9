// The released encodings. None of them may change: tests/unit/sequencer_leader/operator_wire_test.cc has
// their bytes. A new command gets a message or a field of its own instead of another meaning here.
#include "sequencer/leader/control/operator_wire.h"

#include <algorithm>
#include <array>

#include "base/parse.h"
#include "cluster/view_schema.h"
#include "cluster/visit_schema.h"
#include "cluster/zones_schema.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

// A command's field `replica` has a replica's name, a decimal index or version, or one of these words.
// For a limit it has the decimal rate, a space, and the application.
constexpr std::string_view kGiveUpWord = "give-up";
constexpr std::string_view kEarlierWord = "earlier";
constexpr std::string_view kExplainWord = "explain";

// An answer's field `refusal` tells a success if it begins with one of these, or is the name of a SwitchWay.
constexpr std::string_view kExplanationPrefix = "done: ";
constexpr std::string_view kUncheckedPrefix = "a loss of state would go unnoticed: ";
// A refusal has this and ControlOutcome::awaited in brackets at its end.
constexpr std::string_view kAwaitedMark = " (so far, ";

/// The verb and the field `memberId` that ask for a topic. Without a constant, the field has `first`.
struct TopicEncoding {
    StatusTopic topic;
    cluster::OperatorVerb verb;
    std::optional<std::int32_t> member_id;
};
constexpr std::array kTopicEncodings{
    TopicEncoding{StatusTopic::kMember, cluster::OperatorVerb::kStatus, -1},
    TopicEncoding{StatusTopic::kSources, cluster::OperatorVerb::kSequencer, std::nullopt},
    TopicEncoding{StatusTopic::kRetention, cluster::OperatorVerb::kRetention, std::nullopt},
    TopicEncoding{StatusTopic::kStandbys, cluster::OperatorVerb::kStandbys, -1},
    TopicEncoding{StatusTopic::kCanaries, cluster::OperatorVerb::kStandbys, -2},
    TopicEncoding{StatusTopic::kVersions, cluster::OperatorVerb::kStandbys, -3},
    TopicEncoding{StatusTopic::kUnchecked, cluster::OperatorVerb::kStandbys, -8},
    TopicEncoding{StatusTopic::kPlacements, cluster::OperatorVerb::kStandbys, -9},
    TopicEncoding{StatusTopic::kZones, cluster::OperatorVerb::kStatus, cluster::kAskForZones},
    TopicEncoding{StatusTopic::kMembers, cluster::OperatorVerb::kStatus, cluster::kAskForMembers},
    TopicEncoding{StatusTopic::kLatency, cluster::OperatorVerb::kStandbys, -10},
};

std::string replica_field_of(const ControlCommand& command) {
    switch (command.verb) {
        case ControlVerb::kHalt: break;
        case ControlVerb::kPromote:
        case ControlVerb::kSnapshot: return command.replica;
        case ControlVerb::kLimit: return std::to_string(command.rate) + " " + command.application;
        case ControlVerb::kContinue: return std::string(command.wants_explanation ? kExplainWord : "");
        case ControlVerb::kRetire: return std::string(command.gives_up_state ? kGiveUpWord : "");
        case ControlVerb::kDropSnapshot:
            return command.drops_earlier ? std::string(kEarlierWord) : std::to_string(command.index);
        case ControlVerb::kSkip: return std::to_string(command.index);
        case ControlVerb::kSwitch:
        case ControlVerb::kPlanSwitch:
        case ControlVerb::kPlanChecks: return std::to_string(command.version);
        case ControlVerb::kCancelSwitch:  // Leaders ignore the version.
            return command.version == 0 ? "" : std::to_string(command.version);
    }
    return "";
}

/// Encodes the fields that both messages have. `fill` sets the others.
template <class M>
std::vector<std::byte> encode_control(
    const ControlCommand& command, std::int64_t correlation_id, Duration timeout, const auto& fill) {
    const std::string replica = replica_field_of(command);
    return cluster::encode_visit<M>(
        [&](sbe::Encoder<M>& to) {
            fill(to);
            to.template set<"correlationId">(correlation_id)
                .template set<"timeout">(std::max(timeout.ns, std::int64_t{0}))
                .template set<"verb">(command.verb);
            to.template data<"name">(command.name);
            to.template data<"replica">(replica);
        },
        sbe::encoded_length<M> + command.name.size() + replica.size());
}

Result<ControlCommand> decode_control(ControlVerb verb, std::string_view name, std::string_view replica) {
    const std::string_view rate = replica.substr(0, replica.find(' '));
    replica.remove_prefix(verb == ControlVerb::kLimit ? std::min(rate.size() + 1, replica.size()) : 0);
    if (std::max(name.size(), replica.size()) > ControlCommand::kNameMax) {
        return fail(ErrorCode::kGeneric, "names have at most 255 characters");
    }
    ControlCommand command{verb, std::string(name)};
    bool is_readable = true;
    switch (verb) {
        case ControlVerb::kHalt:
        case ControlVerb::kCancelSwitch: break;
        case ControlVerb::kPromote:
        case ControlVerb::kSnapshot: command.replica = replica; break;
        case ControlVerb::kContinue: command.wants_explanation = replica == kExplainWord; break;
        case ControlVerb::kRetire: command.gives_up_state = replica == kGiveUpWord; break;
        case ControlVerb::kDropSnapshot:
            command.drops_earlier = replica == kEarlierWord;
            if (!command.drops_earlier && !base::parse_into(replica, command.index)) {
                return fail(ErrorCode::kGeneric,
                    quote(replica) + " is no index: `fulmar sequencer status` lists the snapshots");
            }
            break;
        case ControlVerb::kLimit:
            command.application = replica;
            if (!base::parse_into(rate, command.rate) || command.rate < kNoLimit ||
                command.rate > kLimitMax) {
                return fail(
                    ErrorCode::kGeneric, "a rate must be a number from 0 to " + std::to_string(kLimitMax));
            }
            break;
        case ControlVerb::kSkip: is_readable = base::parse_into(replica, command.index); break;
        case ControlVerb::kSwitch:
        case ControlVerb::kPlanSwitch:
        case ControlVerb::kPlanChecks: is_readable = base::parse_into(replica, command.version); break;
    }
    if (!is_readable) {
        return fail(ErrorCode::kGeneric,
            "a version or an index must be a number: `fulmar sequencer status` shows them");
    }
    return command;
}

}  // namespace

std::vector<std::byte> encode_command(
    const ControlCommand& command, std::int64_t correlation_id, Duration timeout) {
    return encode_control<SequencerCommand>(command, correlation_id, timeout, [](auto& /*to*/) {});
}

std::vector<std::byte> encode_session_command(
    const ControlCommand& command, std::int64_t session_id, std::int64_t correlation_id, Duration timeout) {
    return encode_control<ControlRequest>(command, correlation_id, timeout,
        [session_id](sbe::Encoder<ControlRequest>& to) { to.set<"clusterSessionId">(session_id); });
}

Result<ControlCommand> decode_command(const sbe::Decoder<SequencerCommand>& message) {
    return decode_control(message.get<"verb">(), message.data<"name">(), message.data<"replica">());
}

Result<ControlCommand> decode_command(const sbe::Decoder<ControlRequest>& message) {
    return decode_control(message.get<"verb">(), message.data<"name">(), message.data<"replica">());
}

std::string encode_outcome(const ControlOutcome& outcome) {
    if (!outcome.refusal.empty()) {
        return outcome.refusal +
               (outcome.awaited.empty() ? "" : std::string(kAwaitedMark) + outcome.awaited + ")");
    }
    if (outcome.way) {
        return std::string(to_string(*outcome.way));
    }
    if (!outcome.unchecked.empty()) {
        return std::string(kUncheckedPrefix) + outcome.unchecked;
    }
    return outcome.explanation.empty() ? "" : std::string(kExplanationPrefix) + outcome.explanation;
}

ControlOutcome decode_outcome(const ControlCommand& command, std::string_view refusal, bool is_transient) {
    if (const std::size_t mark = refusal.rfind(kAwaitedMark);
        mark != std::string_view::npos && refusal.ends_with(')') &&
        (command.verb == ControlVerb::kSwitch || command.verb == ControlVerb::kPlanSwitch)) {
        const std::string_view awaited = refusal.substr(mark + kAwaitedMark.size());
        return {.awaited = std::string(awaited.substr(0, awaited.size() - 1))};
    }
    if ((command.verb == ControlVerb::kContinue || command.verb == ControlVerb::kLimit) &&
        refusal.starts_with(kExplanationPrefix)) {
        return {.explanation = std::string(refusal.substr(kExplanationPrefix.size()))};
    }
    if (command.verb == ControlVerb::kPlanChecks && refusal.starts_with(kUncheckedPrefix)) {
        return {.unchecked = std::string(refusal.substr(kUncheckedPrefix.size()))};
    }
    for (const SwitchWay way :
        {SwitchWay::kAlreadyActive, SwitchWay::kInPlace, SwitchWay::kByHandOver, SwitchWay::kByUndoing}) {
        if (command.verb == ControlVerb::kPlanSwitch && refusal == to_string(way)) {
            return {.way = way};
        }
    }
    return {std::string(refusal), is_transient};
}

std::string_view to_string(SwitchWay way) {
    switch (way) {
        case SwitchWay::kAlreadyActive: return "already active";
        case SwitchWay::kInPlace: return "in place";
        case SwitchWay::kByHandOver: return "by hand-over";
        case SwitchWay::kByUndoing: return "by undoing the last switch";
    }
    return "";
}

cluster::OperatorQuestion encode_question(const StatusQuestion& question) {
    const TopicEncoding& row = *std::ranges::find(kTopicEncodings, question.topic, &TopicEncoding::topic);
    return {row.verb, question.correlation_id, row.member_id.value_or(question.first)};
}

StatusQuestion decode_question(const cluster::OperatorQuestion& question) {
    for (const TopicEncoding& row : kTopicEncodings) {
        if (row.verb == question.verb && row.member_id.value_or(question.argument) == question.argument) {
            return {row.topic, row.member_id ? 0 : question.argument, question.correlation_id};
        }
    }
    return {kTopicWhenDeclined, 0, question.correlation_id};
}

bool is_declined(std::span<const std::byte> answer) {
    return sbe::Decoder<StandbysAnswer>::decode(answer).has_value();
}

bool is_leader_outdated(const sbe::Decoder<cluster::StatusAnswer>& status) {
    const std::string clause =
        "member " + std::to_string(status.get<"leaderId">()) + " runs an older version";
    return status.data<"upgradeObstacles">().find(clause) != std::string_view::npos;
}

bool names_inactive_version(std::string_view detail, std::optional<std::uint32_t> active) {
    return detail.starts_with("former") || (active && detail != "version " + std::to_string(*active));
}

}  // namespace fulmar::sequencer
