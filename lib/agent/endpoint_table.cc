#include "agent/endpoint_table.h"

#include <array>

#include "agent/channel_links.h"

namespace fulmar::agent {

using config::ControlMode;

std::optional<std::int64_t> channel_tag(const PendingAdd& add) {
    return add.params.tags ? add.params.tags->channel : std::nullopt;
}

std::string canonical_of(const PendingAdd& add) {
    if (add.is_raw_publication()) {
        // It is that of a subscription to the address from which it sends.
        return add.local.port == 0
                   ? "RAW#" + std::to_string(add.correlation_id)
                   : "UDP-" + port::to_string(any_like(add.local)) + "-" + port::to_string(add.local);
    }
    const port::Endpoint remote = add.address.valid() ? add.address : any_like(add.control);
    // A raw subscription to a host's address has one socket, whichever interface it names.
    const bool names_local = add.local.valid() && (!add.params.is_raw || add.is_multicast());
    const port::Endpoint local = add.control.valid() && !add.is_multicast() ? add.control
                                 : names_local                              ? add.local
                                                                            : any_like(remote);
    const bool is_unique = add.has_no_address() || (add.params.endpoint && add.address.port == 0) ||
                           (add.params.control && add.control.port == 0);
    std::string canonical = "UDP-" + port::to_string(local) + "-" + port::to_string(remote);
    if (is_unique) {
        canonical += "#" + std::to_string(add.correlation_id);
    } else if (add.call_tag() != 0) {
        // Subscribers behind different NATs may have the same address.
        canonical += "#" + std::to_string(add.call_tag());
    } else if (add.params.source != 0 && add.is_multicast()) {
        canonical += "#" + port::to_string(port::IpAddress::from_v4(add.params.source));
    }
    return canonical;
}

void describe_endpoint(const DriverOptions& options, const PendingAdd& add, ChannelEndpoint& endpoint) {
    endpoint.canonical = canonical_of(add);
    endpoint.identity = {channel_tag(add), add.params.control_mode, add.address, add.control};
    endpoint.timestamps = add.params.timestamps;
    endpoint.tos = add.tos(options);
    endpoint.ttl = static_cast<std::uint8_t>(add.ttl(options));
    endpoint.link = add.link;
    endpoint.is_raw = add.params.is_raw;
    endpoint.mtu_max = add.port == nullptr ? 0
                       : endpoint.is_raw   ? add.port->plain_payload_max()
                                           : add.port->payload_max();
    endpoint.requested_sndbuf = add.params.socket_sndbuf_length.value_or(options.so_sndbuf);
    endpoint.requested_rcvbuf = add.params.socket_rcvbuf_length.value_or(options.so_rcvbuf);
}

void describe_socket_buffers(
    const ChannelEndpoint& endpoint, const port::Binding& binding, layout::LogMetadata& metadata) {
    metadata.socket_sndbuf_length = endpoint.requested_sndbuf;
    metadata.socket_rcvbuf_length = endpoint.requested_rcvbuf;
    metadata.os_default_socket_sndbuf_length = binding.sndbuf_length_default();
    metadata.os_default_socket_rcvbuf_length = binding.rcvbuf_length_default();
}

/// Times are written into all packets of an address or into none. A channel that names its socket by a tag
/// alone may leave them out.
Status check_shared_timestamps(const ChannelEndpoint& endpoint, const PendingAdd& add) {
    struct Key {
        const char* name;
        std::optional<std::int32_t> config::TimestampOffsets::*offset;
        bool is_senders;
    };
    static constexpr std::array kKeys{
        Key{"channel-snd-ts-offset", &config::TimestampOffsets::channel_send, true},
        Key{"channel-rcv-ts-offset", &config::TimestampOffsets::channel_receive, false},
        Key{"media-rcv-ts-offset", &config::TimestampOffsets::media_receive, false},
    };
    const bool sends = add.kind != PendingAdd::Kind::kSubscription;
    for (const Key& key : kKeys) {
        const auto asked = add.params.timestamps.*key.offset;
        const auto existing = endpoint.timestamps.*key.offset;
        if (key.is_senders != sends || asked == existing || (!asked && add.has_no_address())) {
            continue;
        }
        std::string has = existing ? std::string(key.name) + "=" : std::string("no ") + key.name;
        if (existing) {
            has += *existing == config::TimestampOffsets::kReservedValue ? "reserved"
                                                                         : std::to_string(*existing);
        }
        return fail(ErrorCode::kInvalidChannel,
            "option conflicts with an open channel to the same address, which has " + has);
    }
    return Done{};
}

Status check_shared_endpoint(const ChannelEndpoint& endpoint, const PendingAdd& add) {
    const auto differs = [](const std::optional<std::int32_t>& asked, std::int32_t existing) {
        return asked && *asked != existing;
    };
    const auto message = [&](const char* key) {
        return fail(ErrorCode::kInvalidChannel,
            std::string("an open channel to the same address has a different ") + key);
    };
    if (endpoint.is_raw != add.params.is_raw) {
        return fail(ErrorCode::kInvalidChannel,
            std::string("an address is either raw or Aeron's, and an open channel to this one is ") +
                (endpoint.is_raw ? "raw" : "Aeron's") + ": use another port");
    }
    if (differs(add.params.socket_sndbuf_length, endpoint.requested_sndbuf)) {
        return message("so-sndbuf");
    }
    if (differs(add.params.socket_rcvbuf_length, endpoint.requested_rcvbuf)) {
        return message("so-rcvbuf");
    }
    if (differs(add.params.socket_tos, endpoint.tos)) {
        return message("socket-tos");
    }
    if (endpoint.is_raw) {
        // Each raw subscription has its own times.
        return differs(add.params.ttl, endpoint.ttl) ? Status(message("ttl")) : Done{};
    }
    FULMAR_TRY_VOID(check_shared_link(endpoint, add));
    return check_shared_timestamps(endpoint, add);
}

/// A channel that carries a known tag may leave the rest out, but not say something else.
Result<bool> has_tag_of(const ChannelEndpoint& endpoint, const PendingAdd& add) {
    const auto tag = channel_tag(add);
    const ChannelIdentity& known = endpoint.identity;
    if (!tag || known.tag != tag) {
        return false;
    }
    const auto refuse = [&](const char* what) {
        return fail(ErrorCode::kInvalidChannel, "tag " + std::to_string(*tag) + " has mismatched " + what +
                                                    ": an open channel with that tag differs");
    };
    if (add.params.control_mode != ControlMode::kNone && add.params.control_mode != known.mode) {
        return refuse("control-mode");
    }
    if (!add.has_no_address() && (add.address != known.address || add.control != known.control)) {
        return refuse("endpoint or control");
    }
    return true;
}

Status check_first_use_of_tag(const PendingAdd& add) {
    const auto tag = channel_tag(add);
    if (tag && add.has_no_address() && add.params.control_mode == ControlMode::kNone) {
        return fail(ErrorCode::kInvalidChannel,
            "no open channel has the tag " + std::to_string(*tag) +
                ": the first channel with a tag must also give an endpoint, a control address or "
                "control-mode=manual");
    }
    return Done{};
}

bool has_addresses_of(const ChannelEndpoint& endpoint, const std::string& canonical, const PendingAdd& add) {
    const auto tag = channel_tag(add);
    const bool differs_by_tag = tag && endpoint.identity.tag && endpoint.identity.tag != tag;
    // Publications for different peers get sockets of their own, unless they name their port.
    const bool has_any_port =
        add.kind != PendingAdd::Kind::kSubscription && !add.control.valid() && add.local.port == 0;
    return endpoint.canonical == canonical && !differs_by_tag &&
           (!has_any_port || has_link_of(endpoint, add));
}

Status check_endpoint_count(std::size_t count) {
    if (count >= kChannelEndpointsMax) {
        return fail(ErrorCode::kGeneric,
            "the driver holds its maximum of " + std::to_string(kChannelEndpointsMax) + " channel endpoints");
    }
    return Done{};
}

}  // namespace fulmar::agent
