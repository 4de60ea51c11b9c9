// The bytes that released tools and members send for commands, outcomes and questions. They never change.
#include "sequencer/leader/control/operator_wire.h"

#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/visit_schema.h"
#include "sequencer/leader/control/given_command.h"

namespace fulmar::sequencer::test {
namespace {

using namespace std::string_literals;

std::vector<std::byte> wire_bytes(const std::string& text) {
    const auto bytes = std::as_bytes(std::span(text));
    return {bytes.begin(), bytes.end()};
}

/// The verb, and the fields `name` and `replica` of a command about "bank".
std::string wire_tail(int verb, const std::string& replica) {
    return static_cast<char>(verb) + "\x04\0\0\0bank"s + static_cast<char>(replica.size()) + "\0\0\0"s +
           replica;
}

/// A SequencerCommand with the correlation id 7 and a timeout of 258 ns. Later builds raise the schema's
/// version.
std::vector<std::byte> released_command(int verb, const std::string& replica) {
    return wire_bytes("\x11\0\x05\0\xc0\x1b"s + static_cast<char>(cluster::OperatorSchema::kVersion) + '\0' +
                      "\x07\0\0\0\0\0\0\0\x02\x01\0\0\0\0\0\0"s + wire_tail(verb, replica));
}

/// The same as a ControlRequest on session 3.
std::vector<std::byte> released_request(int verb, const std::string& replica) {
    return wire_bytes("\x19\0\x17\0\xc3\x1b"s + static_cast<char>(SequencerSchema::kVersion) + '\0' +
                      "\x03\0\0\0\0\0\0\0\x07\0\0\0\0\0\0\0\x02\x01\0\0\0\0\0\0"s + wire_tail(verb, replica));
}

Result<ControlCommand> read_released(int verb, const std::string& replica) {
    const std::vector<std::byte> bytes = released_command(verb, replica);
    return decode_command(*sbe::Decoder<SequencerCommand>::decode(bytes));
}

}  // namespace

TEST_CASE("operator wire: each meaning of a command's field `replica` keeps its bytes, and its record") {
    using enum ControlVerb;
    struct Row {
        ControlCommand command;
        int verb;
        std::string replica;
        std::string recorded;
    };
    const std::vector<Row> rows{
        {{.verb = kHalt}, 0, "", "halt bank"},
        {{.verb = kPromote, .replica = "b"}, 1, "b", "promote bank b"},
        {{.verb = kPromote, .replica = "give-up"}, 1, "give-up", "promote bank give-up"},
        {{.verb = kSnapshot}, 2, "", "snapshot bank"},
        {{.verb = kSnapshot, .replica = "12"}, 2, "12", "snapshot bank 12"},
        {{.verb = kContinue}, 3, "", "continue bank"},
        {{.verb = kContinue, .wants_explanation = true}, 3, "explain", "continue bank"},
        {{.verb = kRetire}, 4, "", "retire bank"},
        {{.verb = kRetire, .gives_up_state = true}, 4, "give-up", "retire bank --give-up"},
        {{.verb = kDropSnapshot, .index = 5'000'000'000}, 5, "5000000000", "snapshot bank --drop 5000000000"},
        {{.verb = kDropSnapshot, .drops_earlier = true}, 5, "earlier", "snapshot bank --free-log"},
        {{.verb = kSwitch, .version = 0}, 6, "0", "switch bank --to 0"},
        {{.verb = kPlanSwitch, .version = UINT32_MAX}, 7, "4294967295", ""},
        {{.verb = kCancelSwitch}, 8, "", "switch bank --cancel"},
        {{.verb = kSkip, .index = 41}, 9, "41", "skip bank 41"},
        {{.verb = kPlanChecks, .version = 2}, 10, "2", ""},
    };
    for (Row row : rows) {
        CAPTURE(row.verb);
        CAPTURE(row.replica);
        row.command.name = "bank";
        const std::vector<std::byte> request = released_request(row.verb, row.replica);
        CHECK(encode_command(row.command, 7, nanoseconds(258)) == released_command(row.verb, row.replica));
        CHECK(encode_session_command(row.command, 3, 7, nanoseconds(258)) == request);
        CHECK(read_released(row.verb, row.replica).value() == row.command);
        CHECK(decode_command(*sbe::Decoder<ControlRequest>::decode(request)).value() == row.command);
        CHECK(GivenCommand{row.command, "ann", {}, {}}.record().command == "sequencer " + row.recorded);
    }
    CHECK(encode_command({.verb = kCancelSwitch, .name = "bank", .version = 2}, 7, nanoseconds(258)) ==
          released_command(8, "2"));
}

TEST_CASE("operator wire: an argument that cannot be read is refused in the released words") {
    const std::string no_number =
        "a version or an index must be a number: `fulmar sequencer status` shows them";
    CHECK(read_released(6, "4294967296").error().message == no_number);
    CHECK(read_released(7, "").error().message == no_number);
    CHECK(read_released(9, "4x").error().message == no_number);
    CHECK(read_released(5, "last").error().message ==
          "'last' is no index: `fulmar sequencer status` lists the snapshots");
    CHECK(read_released(8, "anything").has_value());
    const auto too_long = encode_command({ControlVerb::kHalt, std::string(256, 'n')}, 7, {});
    CHECK(decode_command(*sbe::Decoder<SequencerCommand>::decode(too_long)).error().message ==
          "names have at most 255 characters");
}

TEST_CASE("operator wire: each meaning of an answer's field `refusal` keeps its words") {
    using enum ControlVerb;
    struct Row {
        ControlVerb verb;
        ControlOutcome outcome;
        std::string refusal;
    };
    const std::vector<Row> rows{
        {kHalt, {}, ""},
        {kHalt, {.refusal = "no"}, "no"},
        {kHalt, {.refusal = "done: no"}, "done: no"},
        {kContinue, {.explanation = "it goes on"}, "done: it goes on"},
        {kLimit, {.explanation = "it is stored"}, "done: it is stored"},
        {kPlanSwitch, {.way = SwitchWay::kAlreadyActive}, "already active"},
        {kPlanSwitch, {.way = SwitchWay::kInPlace}, "in place"},
        {kPlanSwitch, {.way = SwitchWay::kByHandOver}, "by hand-over"},
        {kPlanSwitch, {.way = SwitchWay::kByUndoing}, "by undoing the last switch"},
        {kPlanChecks, {.unchecked = "none checks"}, "a loss of state would go unnoticed: none checks"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.refusal);
        CHECK(encode_outcome(row.outcome) == row.refusal);
        CHECK(decode_outcome({row.verb}, row.refusal) == row.outcome);
    }
    CHECK(decode_outcome({kHalt}, "later", true).is_transient);
}

TEST_CASE("operator wire: a writer's progress follows a refusal, which is all that an older tool sees") {
    using enum ControlVerb;
    const std::string words = encode_outcome({.refusal = "wait", .awaited = "'a (1)' is at 5"});
    CHECK(words == "wait (so far, 'a (1)' is at 5)");
    for (const ControlVerb verb : {kSwitch, kPlanSwitch}) {
        CHECK(decode_outcome({verb}, words) == ControlOutcome{.awaited = "'a (1)' is at 5"});
        for (const char* other : {"no (really)", "no (so far, none) at all"}) {
            CHECK(decode_outcome({verb}, other) == ControlOutcome{.refusal = other});
        }
    }
    CHECK(decode_outcome({kHalt}, words) == ControlOutcome{.refusal = words});
}

TEST_CASE("operator wire: each question keeps its verb and its field `memberId`") {
    struct Row {
        StatusQuestion question;
        int verb;
        std::int32_t member_id;
    };
    for (const Row& row : {Row{{StatusTopic::kMember, 0, 7}, 0, -1},
             Row{{StatusTopic::kSources, 12, 7}, 8, 12}, Row{{StatusTopic::kRetention, 30, 7}, 11, 30},
             Row{{StatusTopic::kStandbys, 0, 7}, 9, -1}, Row{{StatusTopic::kCanaries, 0, 7}, 9, -2},
             Row{{StatusTopic::kVersions, 0, 7}, 9, -3}, Row{{StatusTopic::kUnchecked, 0, 7}, 9, -8},
             Row{{StatusTopic::kPlacements, 0, 7}, 9, -9}, Row{{StatusTopic::kZones, 0, 7}, 0, -2},
             Row{{StatusTopic::kMembers, 0, 7}, 0, -3}, Row{{StatusTopic::kLatency, 0, 7}, 9, -10}}) {
        CAPTURE(row.member_id);
        const cluster::OperatorQuestion encoded = encode_question(row.question);
        CHECK(static_cast<int>(encoded.verb) == row.verb);
        CHECK(encoded.argument == row.member_id);
        CHECK(decode_question({static_cast<cluster::OperatorVerb>(row.verb), 7, row.member_id}) ==
              row.question);
    }
    // A later tool's topic is declined with a StandbysAnswer.
    CHECK(decode_question({cluster::OperatorVerb::kStandbys, 7, -11}).topic == StatusTopic::kStandbys);
    CHECK(is_declined(cluster::encode_visit<StandbysAnswer>([](auto& /*answer*/) {})));
    CHECK_FALSE(is_declined(cluster::encode_visit<CanariesAnswer>([](auto& /*answer*/) {})));
}

TEST_CASE("operator wire: the facts that members tell only in English are read") {
    const auto is_outdated = [](std::int32_t leader) {
        const auto bytes =
            cluster::encode_visit<cluster::StatusAnswer>([leader](sbe::Encoder<cluster::StatusAnswer>& to) {
                to.set<"leaderId">(leader);
                to.data<"upgradeObstacles">("member 1 does not answer, and member 12 runs an older version");
            });
        return is_leader_outdated(*sbe::Decoder<cluster::StatusAnswer>::decode(bytes));
    };
    CHECK(is_outdated(12));
    CHECK_FALSE(is_outdated(1));
    CHECK_FALSE(is_outdated(2));
    CHECK(names_inactive_version("former version 1", std::nullopt));
    CHECK(names_inactive_version("cancelled version 2", 1));
    CHECK(names_inactive_version("version 2", 1));
    CHECK_FALSE(names_inactive_version("version 1", 1));
    CHECK_FALSE(names_inactive_version("version 2", std::nullopt));
}

}  // namespace fulmar::sequencer::test
