/// What an archive's client does to channels before it sends or opens them.
/// threads: the client's.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/channel_uri.h"
#include "fulmar/archive/options.h"
#include "fulmar/client.h"

namespace fulmar::archive_client {

/// `control-mode=response`: the stream comes back the way that another one goes.
[[nodiscard]] bool is_response_mode(const config::ChannelUri& channel);

/// Terms, MTU and sparseness of a control stream, where the channel does not say.
void apply_control_defaults(config::ChannelUri& channel, const ArchiveClientOptions& options);

void set_number(config::ChannelUri& channel, std::string_view key, std::int64_t value);

/// The request channel for a second request stream, whose responses are what comes to this subscription.
[[nodiscard]] std::string response_request_channel(
    config::ChannelUri request_channel, std::int64_t subscription_registration_id, std::int32_t term_length);

/// Replaces the default channel for replays, which is on loopback, by a free port of the address to which the
/// archive sends its responses. Other channels come back as they are.
[[nodiscard]] std::string reachable_replay_channel(std::string channel, const ArchiveClientOptions& options);

/// Returns the name of the archive's driver, which a sealed session keeps in its options. It is empty for
/// another session.
[[nodiscard]] std::string archive_peer(const ArchiveClientOptions& options);
/// Returns a channel that takes frames only from the archive, unless it names a peer or is plain.
[[nodiscard]] std::string from_archive(std::string channel, const ArchiveClientOptions& options);
/// Returns what the archive is told of a subscription's channel. Its `peer=` means the archive, so it is left
/// out.
[[nodiscard]] std::string for_archive(std::string channel);

/// Returns the channel on which to subscribe to one replay at a free port, from the archive alone. If the
/// session has had to call the archive (decisions/0083), `replay` gets a new call tag, and the returned
/// channel calls with it.
[[nodiscard]] std::string prepare_replay(
    Client& client, config::ChannelUri& replay, const ArchiveClientOptions& options);

/// How close to its end a replay has come when the live stream is joined: what a receiver's window holds
/// meanwhile.  units: bytes
[[nodiscard]] constexpr std::int64_t live_join_window(std::int32_t term_length) {
    constexpr std::int32_t kMost = 32 << 20;
    return term_length / 4 < kMost ? term_length / 4 : kMost;
}

}  // namespace fulmar::archive_client
