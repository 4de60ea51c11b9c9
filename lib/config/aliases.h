/// Marks that Fulmar puts on its own channels. They are values of `alias`, because stock drivers and those of
/// earlier releases accept that key and ignore it. The manual reserves the prefix `fulmar-`.
/// threads: values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/channel_uri.h"

namespace fulmar::config {

/// The publication may slow its heartbeats while it is idle (lib/decisions/0139).
inline constexpr std::string_view kIdleAlias = "fulmar-mostly-idle";
/// The stream belongs to members, replicas or operators, and comes before those of clients
/// (lib/decisions/0147).
inline constexpr std::string_view kServiceAlias = "fulmar-service";
/// The subscription merges the feeds of several members. One that is silent for a second does not count as
/// an active transport (lib/decisions/0149).
inline constexpr std::string_view kFeedAlias = "fulmar-feed";
/// The stream of a sequencer's feed and of its replays.
inline constexpr std::int32_t kFeedStreamId = 110;
/// A service's dynamic publication of this session is a feed's stand-in. It keeps the address open and has no
/// readers (lib/decisions/0161).
inline constexpr std::int32_t kStandInSessionId = 7108;
/// The stream is a replay for a topic's reader. An archive has a separate limit for those.
inline constexpr std::string_view kTopicReplayAlias = "fulmar-topic-reader";
/// The subscription is a topic's live reader, which has the archive to fall back on. Our driver leaves it
/// behind when it holds a stream back, and others keep it tethered (lib/decisions/0153).
inline constexpr std::string_view kTopicLiveAlias = "fulmar-topic-live";
/// The reference id of such a subscription's position counter, from before its unread frames are overwritten.
inline constexpr std::int64_t kLeftBehind = -1;
/// Topics' readers and writers get the archive's answers on this stream, whose channel is the user's.
inline constexpr std::int32_t kTopicAnswersStream = 7182;

[[nodiscard]] inline bool has_alias(std::string_view channel, std::string_view alias) {
    const auto uri = ChannelUri::parse(channel);
    return uri && uri->find("alias") == alias;
}

/// The readers of 0.5.0 send these two marks without their prefix. Drivers and archives honour that.
[[nodiscard]] constexpr std::string_view as_in_0_5(std::string_view topic_alias) {
    return topic_alias.substr(std::string_view("fulmar-").size());
}

/// Returns the text to append to a channel that has parameters already.
[[nodiscard]] inline std::string service_parameter() {
    return "|alias=" + std::string(kServiceAlias);
}

}  // namespace fulmar::config
