// Runs one kind of calls for callgrind to count; gates.py knows the kinds and judges.
#include <cstdio>
#include <gnu/libc-version.h>
#include <string>
#include <string_view>

#include "perf/instructions/gates.h"

using namespace fulmar::instructions;

int main(int argc, char** argv) {
    const std::string_view what = argc >= 2 ? argv[1] : "";
    const auto turn = argc > 2 ? std::optional<std::int64_t>(std::stoll(argv[2])) : std::nullopt;
    std::int64_t count = 0;
    if (what == "build") {
        std::printf("%s, %s, glibc %s\n", FULMAR_COMPILER, FULMAR_OPTIONS, gnu_get_libc_version());
        return 0;
    }
    if (what == "offer-many") {
        count = offer_batches();
    } else if (what == "turns-1000") {
        count = take_turns(IdleStreams::kPlain, 1000, turn);
    } else if (what == "turns-10000") {
        count = take_turns(IdleStreams::kPlain, 10'000, turn);
    } else if (what == "turns-mixed") {
        count = take_turns(IdleStreams::kMixed, 2000, turn);
    } else {
        std::fputs("usage: gated_paths build|offer-many|turns-1000|turns-10000|turns-mixed [TURN]\n", stderr);
        return 2;
    }
    std::printf("%lld\n", static_cast<long long>(count));
    return 0;
}
