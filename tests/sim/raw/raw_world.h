/// Raw channels on two drivers, beside an Aeron stream. Feeds send and flood. Readers come and go, and are
/// slow, stopped or killed.
///
/// What must hold: each reader's messages and gaps add up to what reached its port, in that order. A gap is
/// of a full port, of datagrams that are too long, or of a reader that is a term behind. Each offered message
/// leaves once and in order. The Aeron stream goes on.
/// threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "tests/sim/profiles.h"

namespace fulmar::sim::raw {

#define FULMAR_RAW_COUNTS(COUNT) \
    COUNT(lost)                  \
    COUNT(duplicated)            \
    COUNT(reordered)             \
    COUNT(queue_full)            \
    COUNT(short_send)            \
    COUNT(flood)                 \
    COUNT(driver_paused)         \
    COUNT(reader_stopped)        \
    COUNT(killed)                \
    COUNT(timed_out)             \
    COUNT(subscription_added)    \
    COUNT(subscription_closed)   \
    COUNT(add_cancelled)         \
    COUNT(delivered)             \
    COUNT(delivered_group)       \
    COUNT(delivered_empty)       \
    COUNT(delivered_longest)     \
    COUNT(delivered_frame)       \
    COUNT(delivered_fragments)   \
    COUNT(delivered_timed)       \
    COUNT(too_long)              \
    COUNT(other_source)          \
    COUNT(gap)                   \
    COUNT(gap_of_port)           \
    COUNT(gap_at_end)            \
    COUNT(kept_up_beside_gap)    \
    COUNT(read_during_burst)     \
    COUNT(sent)                  \
    COUNT(answered)              \
    COUNT(no_destination)        \
    COUNT(offer_too_long)        \
    COUNT(back_pressure)         \
    COUNT(closed_with_unsent)    \
    COUNT(aeron_delivered)

enum class Seen : std::uint8_t {
#define FULMAR_RAW_NAME(name) name,
    FULMAR_RAW_COUNTS(FULMAR_RAW_NAME)
#undef FULMAR_RAW_NAME
};

inline constexpr auto kCountNames = std::to_array<std::string_view>({
#define FULMAR_RAW_NAME(name) #name,
    FULMAR_RAW_COUNTS(FULMAR_RAW_NAME)
#undef FULMAR_RAW_NAME
});

[[nodiscard]] RunResult run_world(std::uint64_t seed, bool verbose);

}  // namespace fulmar::sim::raw
