// Takes the turns of a sequencer's parties for callgrind to count; steady_turns.py judges them. As in
// turn_calls.cc, each turn passes through a row and a column of its own.
//
// usage: steady_turns build | steady_turns [TURN...]
// With TURNs, in rising order, callgrind dumps each of them by itself and counts no other.
#include <array>
#include <cstdio>
#include <deque>
#include <gnu/libc-version.h>
#include <string>
#include <string_view>
#include <utility>

#include "perf/instructions/steady_site.h"

namespace fulmar::instructions {

struct PartyTurn {
    SteadySite* site = nullptr;
    int party = 0;
    std::size_t place = 0;  ///< written after a call, so that no two functions are alike and merged
};
using Column = void (*)(PartyTurn&);
using Row = void (*)(PartyTurn&, Column);

[[gnu::noinline]] void party_turn(PartyTurn& turn) {
    turn.site->take_turn(turn.party);
}
template <std::size_t kColumn>
[[gnu::noinline]] void turn_column(PartyTurn& turn) {
    party_turn(turn);
    turn.place = kColumn;
}
template <std::size_t kRow>
[[gnu::noinline]] void turn_row(PartyTurn& turn, Column column) {
    column(turn);
    turn.place = kRow;
}

namespace {

constexpr std::size_t kSide = 128;
constexpr auto kTurnFunctions = []<std::size_t... kIndex>(std::index_sequence<kIndex...>) {
    return std::pair{
        std::array<Row, kSide>{turn_row<kIndex>...}, std::array<Column, kSide>{turn_column<kIndex>...}};
}
(std::make_index_sequence<kSide>());

/// Timers that end in one step share a turn, so a real thread's shorter steps make no turn longer.
constexpr Duration kStep = microseconds(50);
/// The members forget the readers that have chosen another feed, and the clients free what their start took.
constexpr Duration kWarmUp = seconds(8);
constexpr Duration kWarmUpStep = microseconds(200);
constexpr Duration kCounted = milliseconds(2200);
/// In rounds. It is a prime, so that the requests keep step with no timer.
constexpr int kRequestInterval = 613;

void warm_up(SteadySite& site) {
    const Instant end = site.now() + kWarmUp;
    for (int round = 0; site.now() < end; ++round) {
        site.take_round(kWarmUpStep);
        if (round % kRequestInterval == 0) {
            site.pass_request();
        }
    }
    // These rounds finish the work that has queued up during the longer steps.
    for (int round = 0; round < kRequestInterval; ++round) {
        site.take_round(kStep);
    }
}

void take_turns(std::deque<std::size_t> chosen) {
    SteadySite site;
    warm_up(site);
    for (int party = 0; party < SteadySite::kEveryRound; ++party) {
        std::puts(party >= SteadySite::kFirstGateway   ? "gateway"
                  : party >= SteadySite::kFirstReplica ? "replica"
                  : site.leads(party)                  ? "leader"
                                                       : "follower");
    }
    const bool counts_all = chosen.empty();
    const std::size_t views = site.views();
    std::size_t number = 0;
    if (counts_all) {
        CALLGRIND_START_INSTRUMENTATION;
    }
    for (int round = 1; round <= kCounted.ns / kStep.ns; ++round) {
        site.advance(kStep);
        for (int party = 0; party < SteadySite::kEveryRound; ++party, ++number) {
            const std::size_t pair = number % (kSide * kSide);
            const bool is_chosen = !chosen.empty() && chosen.front() == number;
            if (is_chosen) {
                CALLGRIND_START_INSTRUMENTATION;
            } else if (counts_all && number > 0 && pair == 0) {
                CALLGRIND_DUMP_STATS_AT("turns");
            }
            PartyTurn turn{&site, party};
            kTurnFunctions.first[pair / kSide](turn, kTurnFunctions.second[pair % kSide]);
            if (is_chosen) {
                CALLGRIND_DUMP_STATS_AT("turn");
                CALLGRIND_STOP_INSTRUMENTATION;
                chosen.pop_front();
            }
        }
        site.poll_others();
        if (round % kRequestInterval == 0) {
            site.pass_request();
        }
    }
    CALLGRIND_STOP_INSTRUMENTATION;
    if (site.views() == views) {
        throw std::runtime_error("a live page got no answers");
    }
    std::printf("%zu\n", number);
}

}  // namespace
}  // namespace fulmar::instructions

int main(int argc, char** argv) {
    if (argc == 2 && std::string_view(argv[1]) == "build") {
        std::printf("%s, %s, glibc %s\n", FULMAR_COMPILER, FULMAR_OPTIONS, gnu_get_libc_version());
        return 0;
    }
    std::deque<std::size_t> chosen;
    for (int i = 1; i < argc; ++i) {
        chosen.push_back(std::stoull(argv[i]));
    }
    fulmar::instructions::take_turns(std::move(chosen));
    return 0;
}
