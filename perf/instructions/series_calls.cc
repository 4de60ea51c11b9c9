// One message at a time from a gateway to an application and back. All processes move in steps: each takes
// what has arrived, and only then does any of them send. So a packet takes one step, and steps are hops.
#include <cstdio>
#include <string>

#include "perf/instructions/calls.h"
#include "perf/instructions/sequencer_rig.h"

namespace fulmar::instructions {
namespace {

class Steps {
  public:
    explicit Steps(Reads reads) : rig_(1, false, {.flush = [this](int id) { flush(id); }}, {.reads = reads}) {
        is_open_ = true;
    }

    /// Returns the hops from the gateway's send to its answer.
    int pass(bool is_counted) {
        ++round_;
        is_counted_ = is_counted;
        is_answered_ = false;
        step_ = 0;
        send();
        while (++step_ < kStepsMax) {
            take_step();
            if (is_answered_) {
                return step_;
            }
        }
        throw std::runtime_error("the gateway gets no answer");
    }

    /// Lets so many steps go by without a message.
    void rest(int steps, Duration each) {
        is_counted_ = false;
        for (; steps > 0; --steps) {
            rig_.machine().clock.advance(each);
            take_step();
        }
    }

  private:
    static constexpr int kProcesses = SequencerRig::kFirstReader + 1;
    static constexpr int kStepsMax = 100'000;

    void take_step() {
        rig_.machine().clock.advance(microseconds(2));
        const Instant now = rig_.machine().clock.now();
        for (int process = 0; process < kProcesses; ++process) {
            begin();
            rig_.machine().driver(process).poll_inline(now);
            end(process);
        }
        for (int process = 0; process < kProcesses; ++process) {
            begin();
            turn(process, now);
            flush(process);
            end(process);
        }
    }

    void send() {
        static constexpr std::array<std::byte, 64> kMessage{};
        begin();
        if (!rig_.gateway().send(kMessage).is_ok()) {
            throw std::runtime_error("the gateway takes no message");
        }
        rig_.gateway().flush();
        flush(SequencerRig::kGateway);
    }

    void turn(int process, Instant now) {
        if (process < kMembers) {
            rig_.members().at(process).poll();
        } else if (process == SequencerRig::kFirstReader) {
            rig_.application().poll(now);
        } else {
            rig_.gateways_client().poll(now);
            rig_.gateway().poll(now, [this](const Sequenced& each) {
                if (each.to == rig_.gateway().id()) {
                    is_answered_ = true;
                    end(SequencerRig::kGateway);
                }
            });
        }
    }

    /// What a process does after its first packets have left is not in series with them.
    void flush(int process) {
        if (is_open_ && rig_.machine().driver(process).flush_inline() > 0) {
            end(process);
        }
    }

    void begin() {
        is_counting_ = is_counted_;
        CALLGRIND_ZERO_STATS;
    }

    /// A line names each dump, in their order.
    void end(int process) {
        if (std::exchange(is_counting_, false)) {
            CALLGRIND_DUMP_STATS_AT("turn");
            const char* role = process == SequencerRig::kGateway       ? "gateway"
                               : process == SequencerRig::kFirstReader ? "application"
                               : rig_.members().at(process).leads()    ? "leader"
                                                                       : "follower";
            std::printf("turn %d %d %s %d\n", round_, step_, role, process);
        }
    }

    int round_ = 0;
    int step_ = 0;
    bool is_counted_ = false;
    bool is_counting_ = false;
    bool is_answered_ = false;
    bool is_open_ = false;  // Members flush while the rig is still being made.
    SequencerRig rig_;
};

}  // namespace

void pass_in_series(bool has_inbox) {
    constexpr int kWarmUp = 20;
    constexpr int kRounds = 21;
    CALLGRIND_STOP_INSTRUMENTATION;
    Steps steps(has_inbox ? Reads::kInbox : Reads::kFeed);
    for (int round = 0; round < kWarmUp; ++round) {
        (void)steps.pass(false);
        steps.rest(20, milliseconds(1));
    }
    CALLGRIND_START_INSTRUMENTATION;
    for (int round = 0; round < kRounds; ++round) {
        // The pauses differ, so that chores fall into other turns.
        steps.rest(10 + round, microseconds(1));
        std::printf("hops %d\n", steps.pass(true));
    }
}

}  // namespace fulmar::instructions
