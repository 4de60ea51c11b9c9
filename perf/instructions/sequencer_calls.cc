#include <algorithm>

#include "perf/instructions/calls.h"
#include "perf/instructions/sequencer_rig.h"

namespace fulmar::instructions {
namespace {

constexpr std::uint64_t kInputs = 20'000;
constexpr std::uint64_t kInputsOpen = 2'000;

}  // namespace

std::int64_t sequence(int followers, bool has_backup, std::int32_t mtu) {
    CALLGRIND_STOP_INSTRUMENTATION;  // The start would take longer than all the rest.
    SequencerRig rig(followers, has_backup, {.mtu = mtu});
    CALLGRIND_START_INSTRUMENTATION;
    // A backup reads what members have written, and they write only every half millisecond.
    const std::uint64_t inputs = has_backup ? 3 * kInputs : kInputs;
    std::uint64_t answered = 0;
    for (std::uint64_t sent = 0; answered < inputs;) {
        const std::uint64_t messages = std::min(inputs - sent, kInputsOpen - (sent - answered));
        answered += rig.turn(messages);
        sent += messages;
    }
    if (has_backup && rig.backed_up() == 0) {
        throw std::runtime_error("the backup has copied nothing while the messages were counted");
    }
    return static_cast<std::int64_t>(2 * inputs);
}

}  // namespace fulmar::instructions
