#include "archive_server/channels.h"

#include <algorithm>
#include <array>
#include <span>

#include "base/position.h"
#include "config/channel_uri.h"
#include "config/raw_keys.h"

namespace fulmar::archive {
namespace {

using config::ChannelUri;

constexpr std::array<std::string_view, 24> kKept = {"endpoint", "interface", "control", "control-mode",
    "tags", "rejoin", "group", "tether", "fc", "gtag", "cc", "so-rcvbuf", "so-sndbuf", "rcv-wnd",
    "media-rcv-ts-offset", "channel-rcv-ts-offset", "channel-snd-ts-offset", "session-id", "alias",
    "response-correlation-id", "response-endpoint", "ttl", "stream-id", "socket-tos"};
/// A subscription's log is the only buffer of a raw channel, so its length is kept. Each recording of one
/// needs a new session, or it could pass for the continuation of the last.
constexpr std::array<std::string_view, 12> kKeptOfRaw = {"endpoint", "interface", "raw", "source", "alias",
    "term-length", "mtu", "so-rcvbuf", "so-sndbuf", "socket-tos", "media-rcv-ts-offset",
    "channel-rcv-ts-offset"};
/// A replay has its recording's MTU, and each kind of port takes this one. Longer datagrams become fragments.
constexpr const char* kRawRecordingMtu = "1408";
constexpr const char* kNoRaw = "an archive does not send to a raw channel: leave out raw=true";
/// What tells recording subscriptions apart.
constexpr std::array<std::string_view, 6> kKeyed = {
    "endpoint", "interface", "control", "session-id", "tags", "source"};

ChannelUri only(const ChannelUri& uri, std::span<const std::string_view> keys) {
    ChannelUri kept = uri;
    for (const config::UriParam& param : uri.params()) {
        if (std::find(keys.begin(), keys.end(), param.key) == keys.end()) {
            kept.erase(param.key);
        }
    }
    return kept;
}

void answer_over_request(ChannelUri& uri, std::int64_t image_correlation_id) {
    if (uri.find("control-mode") == "response") {
        uri.set("response-correlation-id", std::to_string(image_correlation_id));
    }
}

void copy_link(const ChannelUri& asked, ChannelUri& uri) {
    for (const char* key : {"peer", "ats"}) {
        if (const auto value = asked.find(key)) {
            uri.set(key, *value);
        }
    }
}

/// The driver then sends to no other peer. A tag or an id would tie the stream to somebody else's.
void send_only_to(const LinkPeer& peer, ChannelUri& uri) {
    uri.erase("tags");
    uri.erase("response-correlation-id");
    uri.set("peer", peer.name);
}

bool is_network(const ChannelUri& uri) {
    return uri.media() == config::Media::kUdp && !uri.is_spy();
}

}  // namespace

std::string admitting(std::string_view peer, const std::string& channel, bool has_links) {
    auto uri = ChannelUri::parse(channel);
    if (!has_links || !uri || !is_network(*uri) || uri->find("peer") || uri->find("ats") == "false") {
        return channel;
    }
    uri->set("peer", peer);
    return uri->text();
}

Result<RecordingChannel> recording_channel(
    std::string_view channel, std::int32_t stream_id, SourceLocation source, bool has_links) {
    FULMAR_TRY(uri, ChannelUri::parse(channel));
    RecordingChannel made;
    made.is_raw = config::is_raw_channel(channel);
    if (made.is_raw) {
        // A misspelt `source` must not be dropped.
        FULMAR_TRY_VOID(config::parse_channel(channel));
    }
    ChannelUri kept = made.is_raw ? only(uri, kKeptOfRaw) : only(uri, kKept);
    if (made.is_raw && !kept.find("mtu")) {
        kept.set("mtu", kRawRecordingMtu);
    }
    made.stripped = kept.text();
    const bool spies = source == SourceLocation::kLocal && is_network(uri) && !made.is_raw;
    made.is_local = spies || !is_network(uri);
    if (has_links && !made.is_local) {
        copy_link(uri, kept);
    }
    made.subscribed = (spies ? "aeron-spy:" : "") + kept.text();
    made.key = std::to_string(stream_id) + (uri.media() == config::Media::kUdp ? ":udp" : ":ipc");
    for (const std::string_view key : kKeyed) {
        if (const auto value = kept.find(key)) {
            made.key += "|" + std::string(key) + "=" + std::string(*value);
        }
    }
    return made;
}

Result<std::string> response_channel(std::string_view channel, std::int64_t image_correlation_id,
    const Rights& rights, const ServerOptions& options) {
    FULMAR_TRY(asked, ChannelUri::parse(channel));
    if (config::is_raw_channel(channel)) {
        return fail(ErrorCode::kInvalidChannel, kNoRaw);
    }
    ChannelUri uri = only(asked, kKept);
    if (!is_network(uri) && !rights.peer.acts_as(LinkRole::kMember)) {
        return fail(
            ErrorCode::kInvalidChannel, "it is in this machine's shared memory, but the client is on " +
                                            rights.peer.name + "; give the client a UDP channel");
    }
    if (is_network(uri) && rights.is_sealed()) {
        send_only_to(rights.peer, uri);
    } else if (rights.has_links) {
        copy_link(asked, uri);
    }
    answer_over_request(uri, image_correlation_id);
    const auto of_client = [&](std::string_view key, const std::string& ours) {
        const auto value = asked.find(key);
        uri.set(key, value ? std::string(*value) : ours);
    };
    of_client("term-length", std::to_string(options.control_term_length));
    of_client("sparse", options.is_control_term_sparse ? "true" : "false");
    if (asked.find("mtu") || options.control_mtu > 0) {
        of_client("mtu", std::to_string(options.control_mtu));
    }
    return uri.text();
}

ArchiveResult<std::string> replay_channel(std::string_view channel, const Recording& recording,
    std::int64_t position, std::int64_t image_correlation_id, const Rights& rights,
    const ServerOptions& options) {
    const auto parsed = ChannelUri::parse(channel);
    if (!parsed) {
        return fail(
            ArchiveErrorCode::kGeneric, "failed to process replayChannel - " + parsed.error().message);
    }
    if (config::is_raw_channel(channel)) {
        return fail(ArchiveErrorCode::kGeneric, kNoRaw);
    }
    const ChannelUri& asked = *parsed;
    ChannelUri uri = only(asked, kKept);
    // Whoever reads those takes the bytes for a local program's.
    if (!rights.peer.acts_as(LinkRole::kMember) && (!is_network(asked) || asked.find("ats") == "false")) {
        return fail(ArchiveErrorCode::kUnauthorisedAction,
            rights.refusal("only a member may have a replay sent to shared memory or in the clear"));
    }
    if (!rights.peer.acts_as(LinkRole::kOperator)) {
        send_only_to(rights.peer, uri);
    } else if (rights.has_links) {
        copy_link(asked, uri);
    }
    answer_over_request(uri, image_correlation_id);
    for (const char* key : {"eos", "sparse"}) {
        if (const auto value = asked.find(key)) {
            uri.set(key, *value);
        }
    }
    const std::int32_t term_length = recording.term_buffer_length;
    const auto term_id = static_cast<std::int32_t>(static_cast<std::uint32_t>(recording.initial_term_id) +
                                                   static_cast<std::uint32_t>(position / term_length));
    uri.set("init-term-id", std::to_string(recording.initial_term_id));
    uri.set("term-id", std::to_string(term_id));
    uri.set("term-offset", std::to_string(position % term_length));
    uri.set("term-length", std::to_string(term_length));
    uri.set("mtu", std::to_string(recording.mtu_length));
    const auto linger = asked.find("linger");
    uri.set(
        "linger", linger ? std::string(*linger) : std::to_string(options.replay_linger_timeout.ns) + "ns");
    return admitting(link_role_name(LinkRole::kReader), uri.text(), rights.is_sealed());
}

}  // namespace fulmar::archive
