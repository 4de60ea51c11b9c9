#include "sequencer/leader/operator_commands.h"

#include <algorithm>
#include <utility>

#include "cluster/state_machine.h"
#include "sequencer/leader/leader.h"
#include "sequencer/leader/operator_schema.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kHaltTimeoutMax = seconds(3600);

}  // namespace

void OperatorCommands::obey(
    std::span<const std::byte> command, Instant now, cluster::Layer::CommandDone done) {
    const auto decoded = sbe::Decoder<SequencerCommand>::decode(command);
    if (!decoded || !sbe::known<ControlVerbType>(decoded->get<"verb">())) {
        return done(cluster::kUnknownCommand);
    }
    const ReplicaInstructions::Step wanted{decoded->get<"verb">(), std::string(decoded->data<"name">()),
        std::string(decoded->data<"replica">())};
    const Duration timeout = nanoseconds(decoded->get<"timeout">());
    if (std::max(wanted.application.size(), wanted.replica.size()) > Leader::kNameMax) {
        done({"names have at most 255 characters"});
    } else if (wanted.verb != ControlVerb::kHalt) {
        leader_.instructions().take(
            wanted, timeout, [done = std::move(done)](std::string_view refusal) { done({refusal}); }, now);
    } else if (halts_.size() >= kHaltsMax) {
        done({"too many commands wait for the leader: try again", true});
    } else {
        halts_.push_back({std::move(done), wanted.application, member_.leadership.term,
            now + std::clamp(timeout, Duration{}, kHaltTimeoutMax)});
    }
}

bool OperatorCommands::advance(Halt& halt, Instant now) {
    if (!member_.leadership.is_ours || member_.leadership.term != halt.term) {
        halt.done({"the leader has changed: run the command again", true});
        return true;
    }
    if (const auto logged = halt.logged_until ? std::nullopt : leader_.halt(halt.name)) {
        if (!*logged) {
            halt.done({logged->error().message});
            return true;
        }
        halt.logged_until = member_.appender.position();
    }
    const bool is_done = halt.logged_until && member_.state.position() >= *halt.logged_until;
    if (!is_done && now < halt.deadline) {
        return false;
    }
    halt.done({is_done ? "" : "the command did not reach the log in time: run it again"});
    return true;
}

}  // namespace fulmar::sequencer
