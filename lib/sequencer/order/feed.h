/// What members that publish a feed and its readers have agreed on, besides the messages of schema.h.
///
/// A feed is the committed log as one member publishes it. All members' feeds have one session id, one shape
/// and the same frames at the same positions, so that one image takes them all.
/// threads: values.
#pragma once

#include <cstdint>

namespace fulmar::sequencer {

inline constexpr std::int32_t kFeedSessionId = 7107;
inline constexpr std::int32_t kFeedStreamId = 110;
/// From the port that a member's clients send to.
inline constexpr int kFeedPortOffset = 4;
/// Between this and 0 lie the session ids of replays, which readers draw.
inline constexpr std::int32_t kReplaySessionIdMin = -0x7fff'fff0;

/// The reserved value of each frame that comes live says which member led when it was published. 0: it is not
/// known.
constexpr std::int64_t leader_mark(std::int32_t member) {
    return std::int64_t{member} + 1;
}
constexpr std::int32_t member_of_mark(std::int64_t mark) {
    return static_cast<std::int32_t>(mark - 1);
}

}  // namespace fulmar::sequencer
