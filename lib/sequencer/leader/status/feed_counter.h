/// The counter that a leader has while readers need no pass for its feed, although it has logins.
/// threads: a constant.
#pragma once

#include <cstdint>

namespace fulmar::sequencer::counter_type {

inline constexpr std::int32_t kFeedOpen = 7597;  ///< 1 on plain links, and 2 on encrypted ones

}  // namespace fulmar::sequencer::counter_type
