/// What the marks of aliases.h ask of a driver. The driver translates them here, when a command arrives, and
/// knows nothing else about the programs that use it.
/// threads: values.
#pragma once

#include <cstdint>
#include <optional>

#include "config/aliases.h"
#include "config/channel_params.h"
#include "fulmar/time.h"

namespace fulmar::config {

struct StreamTraits {
    bool has_priority = false;  ///< It is served before other streams (agent/crowd.h).

    // Of a publication.
    bool may_pause = false;  ///< It proposes pauses while it is idle.
    /// Anybody may join it. It waits for no other client's spy, and shows at once how many have asked.
    bool is_broadcast = false;
    bool is_hidden = false;        ///< It keeps its address open, and has no readers.
    bool has_full_window = false;  ///< A sparse log has the pages for half a term from the start.

    // Of a subscription.
    bool delays_nobody = false;  ///< So its client may be silent for as long as its process exists.
    /// A sender that is silent for so long is no active transport. Nothing: the image's liveness timeout.
    std::optional<Duration> path_timeout;
    /// A stream leaves it behind for good when it has lagged, or stood before a frame, for so long.
    std::optional<Duration> patience;
};

[[nodiscard]] inline StreamTraits traits_of(const ChannelParams& params, std::int32_t stream_id) {
    // Aeron's services write their snapshots on this IPC stream. Many lose state at back pressure, which
    // Aeron's driver has only after half a term.
    constexpr std::int32_t kServiceSnapshotStream = 106;
    StreamTraits traits;
    traits.has_priority = params.alias == kServiceAlias;
    traits.may_pause = params.alias == kIdleAlias;
    traits.is_broadcast = traits.has_priority && params.control_mode == ControlMode::kDynamic;
    traits.is_hidden = traits.is_broadcast && params.session_id == kStandInSessionId;
    traits.has_full_window = params.is_ipc() && stream_id == kServiceSnapshotStream;
    if (params.alias == kFeedAlias) {
        traits.path_timeout = seconds(1);
    }
    if (params.alias == kTopicLiveAlias || params.alias == as_in_0_5(kTopicLiveAlias)) {
        traits.patience = seconds(2);
    }
    traits.delays_nobody = traits.patience.has_value() || params.alias == kTopicReplayAlias ||
                           params.alias == as_in_0_5(kTopicReplayAlias) || stream_id == kTopicAnswersStream;
    return traits;
}

}  // namespace fulmar::config
