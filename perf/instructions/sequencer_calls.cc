#include <algorithm>

#include "perf/instructions/calls.h"
#include "perf/instructions/sequencer_rig.h"

namespace fulmar::instructions {
namespace {

constexpr std::uint64_t kInputs = 20'000;
constexpr std::uint64_t kInputsOpen = 2'000;

/// Takes turns until so many inputs are answered.
void flood(SequencerRig& rig, std::uint64_t inputs) {
    std::uint64_t answered = 0;
    for (std::uint64_t sent = 0; answered < inputs;) {
        const std::uint64_t messages = std::min(inputs - sent, kInputsOpen - (sent - answered));
        answered += rig.turn(messages);
        sent += messages;
    }
}

}  // namespace

std::int64_t sequence(int followers, bool has_backup, std::int32_t mtu) {
    CALLGRIND_STOP_INSTRUMENTATION;  // The start would take longer than all the rest.
    SequencerRig rig(followers, has_backup, {.mtu = mtu});
    CALLGRIND_START_INSTRUMENTATION;
    // A backup reads what members have written, and they write only every half millisecond.
    const std::uint64_t inputs = has_backup ? 6 * kInputs : kInputs;
    flood(rig, inputs);
    if (has_backup && rig.backed_up() == 0) {
        throw std::runtime_error("the backup has copied nothing while the messages were counted");
    }
    return static_cast<std::int64_t>(2 * inputs);
}

std::int64_t sequence_to_inbox(int idle_gateways) {
    CALLGRIND_STOP_INSTRUMENTATION;
    SequencerRig rig(1, false, {}, {.reads = Reads::kInbox, .idle = idle_gateways});
    if (idle_gateways > 0) {
        flood(rig, 5 * kInputs);  // The application's budget starts small.
    }
    CALLGRIND_START_INSTRUMENTATION;
    flood(rig, kInputs);
    return static_cast<std::int64_t>(2 * kInputs);
}

std::int64_t back_up() {
    constexpr std::uint64_t kMessages = 6 * kInputs;
    constexpr int kTurnsMax = 100'000;
    CALLGRIND_STOP_INSTRUMENTATION;
    SequencerRig rig(1, true, {});
    CALLGRIND_START_INSTRUMENTATION;
    flood(rig, kMessages / 2);
    for (int turn = 0; rig.backed_up() < kMessages; ++turn) {
        if (turn == kTurnsMax) {
            throw std::runtime_error("the backup does not catch up");
        }
        // Longer turns keep the wait for the last piece out of the count.
        rig.machine().clock.advance(microseconds(250));
        (void)rig.turn(0);
    }
    return kMessages;
}

}  // namespace fulmar::instructions
