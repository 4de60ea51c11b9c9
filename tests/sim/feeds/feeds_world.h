/// Two or three members publish feeds of logs that grow at different paces. Readers come, stall and go, over
/// the network and on a member's own driver. So feeds become dormant and wake.
///
/// What must hold: each reader gets each message once, with its bytes and its position, and ends live and
/// complete. A reader on a member's driver ends up reading that member's memory. A feed without a reader
/// becomes dormant, and a feed with one does not.
/// threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "tests/sim/profiles.h"

namespace fulmar::sim::feeds {

#define FULMAR_FEEDS_COUNTS(COUNT) \
    COUNT(lost)                    \
    COUNT(reordered)               \
    COUNT(member_paused)           \
    COUNT(member_killed)           \
    COUNT(leader_changed)          \
    COUNT(requests_cut)            \
    COUNT(reader_came)             \
    COUNT(reader_stalled)          \
    COUNT(reader_left)             \
    COUNT(reader_killed)           \
    COUNT(delivered)               \
    COUNT(ended_in_memory)         \
    COUNT(restarted)               \
    COUNT(dormant)                 \
    COUNT(woken_by_network)        \
    COUNT(woken_by_spy)            \
    COUNT(woken_under_image)       \
    COUNT(both_woken_under_image)  \
    COUNT(nak_while_dormant)       \
    COUNT(nak_before_start)

enum class Seen : std::uint8_t {
#define FULMAR_FEEDS_NAME(name) name,
    FULMAR_FEEDS_COUNTS(FULMAR_FEEDS_NAME)
#undef FULMAR_FEEDS_NAME
};

inline constexpr auto kCountNames = std::to_array<std::string_view>({
#define FULMAR_FEEDS_NAME(name) #name,
    FULMAR_FEEDS_COUNTS(FULMAR_FEEDS_NAME)
#undef FULMAR_FEEDS_NAME
});

[[nodiscard]] RunResult run_world(std::uint64_t seed, bool verbose);

}  // namespace fulmar::sim::feeds
