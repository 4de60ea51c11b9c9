/// The constants that a feed's publishers and readers share. Their messages are in schema.h.
///
/// A feed is the committed log as one member publishes it. All members' feeds have the same session id, the
/// same term layout and the same frames at the same positions, so one image can receive them all.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

namespace fulmar::sequencer {

inline constexpr std::int32_t kFeedSessionId = 7107;
inline constexpr std::int32_t kFeedStreamId = 110;
/// A member's feed port is its client port plus this.
inline constexpr int kFeedPortOffset = 4;
/// Readers choose random session ids for replays between this and 0.
inline constexpr std::int32_t kReplaySessionIdMin = -0x7fff'fff0;

/// The reserved value of a live frame names the member that led when the frame was published. It is 0 if the
/// leader was unknown.
constexpr std::int64_t leader_mark(std::int32_t member) {
    return std::int64_t{member} + 1;
}
/// This bit of a mark says that the followers' feeds come no later than the leader's (lib/decisions/0149).
inline constexpr std::int64_t kFollowersCommit = std::int64_t{1} << 32;
constexpr std::int32_t member_of_mark(std::int64_t mark) {
    return static_cast<std::int32_t>(mark - 1);
}

}  // namespace fulmar::sequencer
