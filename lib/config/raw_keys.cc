#include "config/raw_keys.h"

#include <algorithm>
#include <array>

#include "config/text.h"
#include "port/endpoint.h"

namespace fulmar::config {
namespace {

constexpr std::array<std::string_view, 16> kRawKeys{"raw", "endpoint", "interface", "source", "alias",
    "session-id", "stream-id", "term-length", "mtu", "ttl", "linger", "so-sndbuf", "so-rcvbuf", "socket-tos",
    "media-rcv-ts-offset", "channel-rcv-ts-offset"};

Unexpected<Error> refuse_raw(const std::string& why) {
    return fail(ErrorCode::kInvalidChannel, "a raw channel " + why);
}

}  // namespace

bool is_raw_channel(std::string_view channel) {
    const auto uri = ChannelUri::parse(channel);
    return uri && parse_bool(uri->find("raw").value_or("false")).value_or(true);
}

Status interpret_raw(const ChannelUri& uri, ChannelParams& params) {
    if (params.is_ipc() || params.is_spy) {
        return refuse_raw("is plain UDP: write aeron:udp, without aeron-spy:");
    }
    // A misspelt `source` would admit every sender, so unknown keys are refused too.
    for (const UriParam& param : uri.params()) {
        if (std::ranges::find(kRawKeys, param.key) == kRawKeys.end()) {
            return refuse_raw("has no key " + quoted(param.key) +
                              ", as plain UDP has no repair, flow control or encryption: leave it out" +
                              suggestion(param.key, kRawKeys));
        }
    }
    if (!params.endpoint && !params.network_interface) {
        return refuse_raw("needs an address: add endpoint=HOST:PORT");
    }
    if (params.session_id_tag) {
        return refuse_raw("has no tags: give session-id a number");
    }
    for (const auto& offset : {params.timestamps.media_receive, params.timestamps.channel_receive}) {
        if (offset && *offset != TimestampOffsets::kReservedValue) {
            return refuse_raw("leaves a datagram's bytes alone: set the time's offset to `reserved`");
        }
    }
    if (const auto text = uri.find("source")) {
        const auto source = port::parse_ip(*text);
        if (!source || !source->is_v4() || source->is_multicast() || source->is_any()) {
            return refuse_raw("cannot have source=" + quoted(*text) + ": write the sender's IPv4 address");
        }
        params.source = source->to_v4();
    }
    params.unknown.clear();
    return Done{};
}

}  // namespace fulmar::config
