#include "agent/channel_links.h"

#include <string>

#include "config/text.h"

namespace fulmar::agent {
namespace {

using layout::LinkMode;

bool is_receiving(const PendingAdd& add) {
    return add.kind == PendingAdd::Kind::kSubscription || add.kind == PendingAdd::Kind::kReceiveDestination;
}

std::string link_text(const port::LinkRequest& link) {
    return link.is_plain ? "ats=false" : "peer=" + link.peer.text;
}

}  // namespace

Status choose_link(const ConductorServices& services, PendingAdd& add) {
    const config::ChannelParams& params = add.params;
    if (params.is_ipc() || params.is_spy) {
        return Done{};
    }
    if (params.is_raw) {
        add.link.is_plain = true;
        if (services.options.allows_raw || (is_receiving(add) && services.link_mode != LinkMode::kRequire)) {
            return Done{};
        }
        return fail(ErrorCode::kInvalidChannel,
            std::string(
                is_receiving(add)
                    ? "a raw subscription takes anybody's datagrams, and this driver requires encrypted links"
                    : "a raw publication sends to any address without a handshake") +
                ": start fulmard with --allow-raw, an archive with --driver allow-raw=true, or the driver inside a C++ program with that setting");
    }
    // Other unknown keys do no harm, but these slips would send in the clear, or admit everybody.
    for (const std::string& key : params.unknown) {
        for (const std::string meant : {"ats", "peer"}) {
            if (config::edit_distance(config::to_lower(key), meant) <= 1) {
                return fail(ErrorCode::kInvalidChannel,
                    "the key " + config::quoted(key) + " is unknown, and would protect nothing: write " +
                        meant + R"(=; see "Near misses of ats and peer" in CHANGELOG.md)");
            }
        }
    }
    if (params.ats == true && services.link_mode != LinkMode::kRequire) {
        return fail(ErrorCode::kNotSupported,
            "ats=true needs sealed links: start the driver with a secure-dir, and with secure=require");
    }
    if (services.link_mode == LinkMode::kOff) {
        return !params.peer ? Status(Done{})
                            : fail(ErrorCode::kNotSupported,
                                  "peer= needs sealed links: start the driver with a secure-dir");
    }
    add.link.is_plain = params.ats == false;
    if (add.link.is_plain && params.peer) {
        return fail(ErrorCode::kInvalidChannel, "a plain channel has no peer: leave out ats=false or peer=");
    }
    if (add.link.is_plain && !services.options.allows_plain_channels) {
        return fail(ErrorCode::kInvalidChannel,
            "ats=false would send in the clear: leave it out, or start the driver with "
            "secure-plain-channels=true");
    }
    // Responses share their address, and each belongs to the peer that has asked for it.
    const bool is_response = !is_receiving(add) && params.is_response();
    if (!add.link.is_plain && !is_response) {
        const std::string usual(is_receiving(add) ? port::kNoReader : link_role_name(LinkRole::kReader));
        const std::string& of_driver = services.options.link_peer;
        add.link.peer.text = params.peer.value_or(of_driver.empty() ? usual : of_driver);
    }
    add.link.dials = is_receiving(add) ? params.control.has_value()
                                       : !is_response && params.control_mode != config::ControlMode::kDynamic;
    return Done{};
}

Status check_multicast_link(const ConductorServices& services, const PendingAdd& add) {
    if (services.link_mode == LinkMode::kOff || add.link.is_plain || add.params.is_spy) {
        return Done{};
    }
    return fail(ErrorCode::kInvalidChannel,
        "multicast cannot be sealed: use control-mode=dynamic, or send in the clear with ats=false and the "
        "driver's setting secure-plain-channels=true");
}

bool has_link_of(const ChannelEndpoint& endpoint, const PendingAdd& add) {
    const bool names_only_a_tag = add.has_no_address() && !add.params.peer && !add.params.ats;
    return names_only_a_tag ||
           (endpoint.link.peer == add.link.peer && endpoint.link.is_plain == add.link.is_plain);
}

Status check_shared_link(const ChannelEndpoint& endpoint, const PendingAdd& add) {
    if (has_link_of(endpoint, add)) {
        return Done{};
    }
    return fail(ErrorCode::kInvalidChannel,
        "an open channel with the same address has " + link_text(endpoint.link) + ", and this one has " +
            link_text(add.link) + ": give both the same, or use another port");
}

Status inherit_link(const ChannelEndpoint& endpoint, PendingAdd& add) {
    if (!add.params.peer) {
        add.link.peer = endpoint.link.peer;
    }
    if (!add.params.peer && !add.params.ats) {
        add.link.is_plain = endpoint.link.is_plain;
    }
    if (add.link.is_plain != endpoint.link.is_plain ||
        (!is_receiving(add) && add.link.peer != endpoint.link.peer)) {
        return fail(ErrorCode::kInvalidChannel,
            "the destination has " + link_text(add.link) + ", but what it is added to has " +
                link_text(endpoint.link) + ": put that into the channel of the publication or subscription");
    }
    return Done{};
}

}  // namespace fulmar::agent
