#include "config/port_spec.h"

#include <algorithm>
#include <array>

#include "config/port_device.h"
#include "config/text.h"

namespace fulmar::config {
namespace {

constexpr std::size_t kSpecLengthMax = 4096;
constexpr std::int32_t kDeviceMtuMin = 576;
constexpr std::int32_t kDeviceMtuMax = 65535;
constexpr std::int32_t kQueuesMax = 64;
constexpr std::int32_t kVlanMax = 4094;  // 802.1Q keeps 0 and 4095 for itself
constexpr std::size_t kBondLinksMax = 8;
constexpr int kDefaultPrefixLength = 24;

constexpr std::array<std::string_view, 12> kOptionNames{"ip", "gw", "vlan", "mtu", "queues", "csum",
    "timestamps", "probe", "fault", "mode", "lacp-timeout", "capture"};

struct NumberOption {
    std::string_view key;
    std::int32_t least;
    std::int32_t most;
    std::int32_t PortSpec::*field;
};

constexpr std::array kNumberOptions{NumberOption{"mtu", kDeviceMtuMin, kDeviceMtuMax, &PortSpec::mtu},
    NumberOption{"queues", 1, kQueuesMax, &PortSpec::queues},
    NumberOption{"vlan", 1, kVlanMax, &PortSpec::vlan}};

Unexpected<Error> wrong(std::string message) {
    return fail(ErrorCode::kGeneric, std::move(message));
}

/// Drivers' arguments may have brackets of their own, as in `representor=[0-3]`.
std::size_t closing_bracket(std::string_view text) {
    int depth = 0;
    for (std::size_t i = 0; i < text.size(); ++i) {
        depth += text[i] == '[' ? 1 : 0;
        if (text[i] == ']' && --depth == 0) {
            return i;
        }
    }
    return text.find(']');
}

/// Splits the device off the front; `options` starts after its comma.
Result<std::string_view> take_device_text(std::string_view text, std::string_view& options) {
    std::size_t end = text.find(',');
    if (text.starts_with("vdev:[") || text.starts_with("pci:[") || text.starts_with("bond:[")) {
        const std::string opening(text.substr(0, text.find('[') + 1));
        const std::size_t close = closing_bracket(text);
        if (close == std::string_view::npos) {
            return wrong(opening + " lacks its closing ]");
        }
        end = close + 1;
        if (end < text.size() && text[end] != ',') {
            return wrong(
                quoted(text.substr(end)) + " follows the ] of " + opening + "...], only ,key=value may");
        }
    }
    options = end < text.size() ? text.substr(end + 1) : std::string_view{};
    if (end < text.size() && options.empty()) {
        return wrong("it ends in a comma");
    }
    return text.substr(0, end);
}

Status parse_cidr(std::string_view text, PortSpec& out) {
    const std::size_t slash = text.find('/');
    const auto ip = port::parse_ip(text.substr(0, slash));
    const auto length = slash == std::string_view::npos ? std::nullopt : parse_int32(text.substr(slash + 1));
    if (!ip || !length || *length < 0 || *length > (ip->is_v4() ? 32 : 128)) {
        return wrong("ip=" + quoted(text) + " is not address/length, write it as in ip=10.0.0.1/24");
    }
    if (ip->is_multicast() || (ip->is_any() && out.kind != DeviceKind::kUdp)) {
        return wrong("ip=" + quoted(text) + " is not a valid host address");
    }
    out.ip = *ip;
    out.prefix_length = *length;
    return Done{};
}

Status parse_bond_mode(std::string_view value, PortSpec& out) {
    if (out.kind != DeviceKind::kBond) {
        return wrong("only bond:[DEVICE,DEVICE] has a mode; leave it out");
    }
    if (value != "active-backup" && value != "lacp") {
        return wrong("mode=" + quoted(value) + " must be active-backup or lacp");
    }
    out.speaks_lacp = value == "lacp";
    return Done{};
}

Status parse_lacp_timeout(std::string_view value, PortSpec& out) {
    if (value != "short" && value != "long") {
        return wrong("lacp-timeout=" + quoted(value) + " must be short (3 s) or long (90 s)");
    }
    out.lacp_timeout = value == "long" ? LacpTimeout::kLong : LacpTimeout::kShort;
    return Done{};
}

Status parse_probe(std::string_view value, PortSpec& out) {
    if (out.has_kernel_stack()) {
        return wrong("udp uses the kernel's addresses, so it probes none; leave probe out");
    }
    if (value != "on" && value != "off") {
        return wrong("probe=" + quoted(value) + " must be on or off");
    }
    out.probes_address = value == "on";
    return Done{};
}

Status parse_timestamps(std::string_view value, PortSpec& out) {
    if (out.has_kernel_stack()) {
        return wrong("udp has timestamps only for the channels that ask for them; leave timestamps out");
    }
    if (value != "on" && value != "off") {
        return wrong("timestamps=" + quoted(value) + " must be on or off");
    }
    out.has_timestamps = value == "on";
    return Done{};
}

Status parse_capture(std::string_view value, PortSpec& out) {
    if (out.has_kernel_stack()) {
        return wrong("udp passes through the kernel, where tcpdump sees it; leave capture out");
    }
    if (value.empty()) {
        return wrong("capture= needs a file, such as capture=port.pcap");
    }
    out.capture = value;
    return Done{};
}

Status parse_links(PortSpec& bond) {
    for (std::string_view rest = bond.device; !rest.empty();) {
        FULMAR_TRY(device, take_device_text(rest, rest));
        PortSpec link;
        FULMAR_TRY_VOID(parse_device(device, link));
        if ((link.kind != DeviceKind::kPci && link.kind != DeviceKind::kAfPacket) ||
            (!bond.links.empty() && link.kind != bond.links.front().kind)) {
            return wrong("the devices of a bond must be all pci: or all af_packet:");
        }
        if (std::ranges::count(bond.links, link.device, &PortSpec::device) != 0) {
            return wrong("the bond has " + quoted(device) + " twice");
        }
        bond.links.push_back(std::move(link));
    }
    if (bond.links.empty() || bond.links.size() > kBondLinksMax) {
        return wrong("a bond has 1 to 8 devices, write it as in bond:[pci:3b:00.0,pci:3b:00.1]");
    }
    return Done{};
}

Status parse_option(std::string_view key, std::string_view value, PortSpec& out) {
    if (key == "ip") {
        return parse_cidr(value, out);
    }
    if (key == "mode") {
        return parse_bond_mode(value, out);
    }
    if (key == "lacp-timeout") {
        return parse_lacp_timeout(value, out);
    }
    if (key == "timestamps") {
        return parse_timestamps(value, out);
    }
    if (key == "probe") {
        return parse_probe(value, out);
    }
    if (key == "capture") {
        return parse_capture(value, out);
    }
    if (key == "gw") {
        const auto ip = port::parse_ip(value);
        if (!ip || ip->is_any() || ip->is_multicast()) {
            return wrong("gw=" + quoted(value) + " is not the address of a router");
        }
        out.gateway = *ip;
        return Done{};
    }
    for (const NumberOption& option : kNumberOptions) {
        if (key != option.key) {
            continue;
        }
        const auto number = parse_int32(value);
        if (!number || *number < option.least || *number > option.most) {
            return wrong(std::string(key) + "=" + quoted(value) + " must be " + std::to_string(option.least) +
                         " to " + std::to_string(option.most));
        }
        out.*option.field = *number;
        return Done{};
    }
    if (key == "csum") {
        if (value != "auto" && value != "on" && value != "off") {
            return wrong("csum=" + quoted(value) + " must be auto, on or off");
        }
        out.checksum = value == "auto" ? ChecksumMode::kAuto
                       : value == "on" ? ChecksumMode::kOn
                                       : ChecksumMode::kOff;
        return Done{};
    }
    if (key == "fault") {
        if (value.empty()) {
            return wrong("fault= needs a model, such as fault=loss:0.01+delay:50us");
        }
        out.fault = value;
        return Done{};
    }
    const std::string hint = out.kind == DeviceKind::kPci
                                 ? "; arguments for the device's driver go into pci:[ADDRESS,key=value]"
                                 : "";
    return wrong("option " + quoted(key) + " is unknown" + suggestion(key, kOptionNames) +
                 " (known: ip gw vlan mtu queues csum timestamps probe fault mode lacp-timeout capture)" +
                 hint);
}

Status parse_options(std::string_view options, PortSpec& out) {
    std::array<bool, kOptionNames.size()> seen{};
    while (!options.empty()) {
        const std::size_t comma = options.find(',');
        const std::string_view option = options.substr(0, comma);
        const std::size_t equals = option.find('=');
        if (equals == std::string_view::npos || equals == 0) {
            return wrong(quoted(option) + " is not key=value");
        }
        const std::string_view key = option.substr(0, equals);
        const auto* known = std::find(kOptionNames.begin(), kOptionNames.end(), key);
        if (known != kOptionNames.end()) {
            bool& given = seen[static_cast<std::size_t>(known - kOptionNames.begin())];
            if (given) {
                return wrong("option " + quoted(key) + " is given twice");
            }
            given = true;
        }
        FULMAR_TRY_VOID(parse_option(key, option.substr(equals + 1), out));
        if (comma == std::string_view::npos) {
            return Done{};
        }
        options.remove_prefix(comma + 1);
        if (options.empty()) {
            return wrong("it ends in a comma");
        }
    }
    return Done{};
}

/// Devices that have nobody else on their wire get an address by themselves.
Status apply_address_defaults(PortSpec& out) {
    const bool given = out.ip.family != port::IpAddress::Family::kNone;
    if (given || out.kind == DeviceKind::kUdp) {
        return Done{};
    }
    switch (out.kind) {
        case DeviceKind::kMemifServer: out.ip = port::IpAddress::v4(10, 77, 0, 2); break;
        case DeviceKind::kMemifClient:
        case DeviceKind::kRing:
        case DeviceKind::kNull: out.ip = port::IpAddress::v4(10, 77, 0, 1); break;
        default: return wrong("it needs an address, add ,ip=10.0.0.1/24");
    }
    out.prefix_length = kDefaultPrefixLength;
    return Done{};
}

Status check_together(const PortSpec& spec) {
    const bool has_gateway = spec.gateway.family != port::IpAddress::Family::kNone;
    // It may lie beyond the network: clouds give a host an address alone, and a router on the same wire.
    if (has_gateway && !spec.has_kernel_stack() &&
        (spec.gateway.family != spec.ip.family || spec.gateway == spec.ip)) {
        return wrong("gw=" + quoted(port::to_string(spec.gateway)) + " cannot be a router for " +
                     port::to_string(spec.ip) + ": name another host, of the same family");
    }
    if (spec.has_kernel_stack() &&
        (spec.queues != 0 || spec.vlan != 0 || spec.checksum != ChecksumMode::kAuto || has_gateway)) {
        return wrong("gw, vlan, queues and csum are set by the kernel on udp; leave them out");
    }
    if (spec.lacp_timeout != LacpTimeout::kNotGiven && !spec.speaks_lacp) {
        return wrong(
            "only a bond with mode=lacp has an lacp-timeout; add that mode, or leave the timeout out");
    }
    return Done{};
}

Status parse_parts(std::string_view text, PortSpec& out) {
    if (text.empty() || text.size() > kSpecLengthMax) {
        return wrong("it must have 1 to 4096 characters");
    }
    std::string_view options;
    FULMAR_TRY(device, take_device_text(text, options));
    FULMAR_TRY_VOID(parse_device(device, out));
    if (out.kind == DeviceKind::kBond) {
        FULMAR_TRY_VOID(parse_links(out));
    }
    FULMAR_TRY_VOID(parse_options(options, out));
    FULMAR_TRY_VOID(apply_address_defaults(out));
    return check_together(out);
}

}  // namespace

Result<PortSpec> parse_port_spec(std::string_view text) {
    PortSpec out;
    auto status = parse_parts(text, out);
    if (!status) {
        return wrong("port " + quoted(text) + ": " + status.error().message);
    }
    out.text = text;
    return out;
}

bool needs_router(std::string_view port_text, std::string_view host) {
    const auto spec = parse_port_spec(port_text);
    const auto ip = port::parse_ip(host);
    return spec && ip && !spec->has_kernel_stack() && !spec->is_memif() && !spec->gateway.is_v4() &&
           !port::prefix_matches(spec->ip, *ip, spec->prefix_length);
}

std::string_view to_string(DeviceKind kind) {
    switch (kind) {
        case DeviceKind::kUdp: return "udp";
        case DeviceKind::kPci: return "pci";
        case DeviceKind::kAfPacket: return "af_packet";
        case DeviceKind::kAfXdp: return "af_xdp";
        case DeviceKind::kMemifServer: return "memif:server";
        case DeviceKind::kMemifClient: return "memif:client";
        case DeviceKind::kTap: return "tap";
        case DeviceKind::kRing: return "ring";
        case DeviceKind::kNull: return "null";
        case DeviceKind::kVdev: return "vdev";
        case DeviceKind::kBond: return "bond";
    }
    return "?";
}

}  // namespace fulmar::config
