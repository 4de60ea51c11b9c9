#include "config/port_device.h"

#include <algorithm>
#include <array>
#include <string>

#include "config/text.h"

namespace fulmar::config {
namespace {

constexpr std::size_t kInterfaceLengthMax = 15;  // IFNAMSIZ less its end
constexpr std::size_t kSocketPathLengthMax = 107;

struct DeviceRow {
    std::string_view prefix;
    DeviceKind kind;
    std::string_view example;
};

constexpr std::array kDevices{
    DeviceRow{"pci:", DeviceKind::kPci, "pci:0000:3b:00.0"},
    DeviceRow{"af_packet:", DeviceKind::kAfPacket, "af_packet:veth0"},
    DeviceRow{"af_xdp:", DeviceKind::kAfXdp, "af_xdp:eth1"},
    DeviceRow{"memif:server:", DeviceKind::kMemifServer, "memif:server:/run/a.sock"},
    DeviceRow{"memif:client:", DeviceKind::kMemifClient, "memif:client:/run/a.sock"},
    DeviceRow{"tap:", DeviceKind::kTap, "tap:fulmar0"},
    DeviceRow{"ring:", DeviceKind::kRing, "ring:r0"},
    DeviceRow{"null:", DeviceKind::kNull, "null:"},
    DeviceRow{"vdev:", DeviceKind::kVdev, "vdev:[net_pcap0,iface=eth1]"},
    DeviceRow{"bond:[", DeviceKind::kBond, "bond:[pci:3b:00.0,pci:3b:00.1]"},
};

constexpr std::array<std::string_view, 11> kDeviceNames{"udp", "pci:", "af_packet:", "af_xdp:",
    "memif:server:", "memif:client:", "tap:", "ring:", "null:", "vdev:", "bond:"};
Unexpected<Error> bad_device(std::string message) {
    return fail(ErrorCode::kGeneric, std::move(message));
}

bool all_of(std::string_view text, bool (*test)(char)) {
    return std::all_of(text.begin(), text.end(), test);
}

bool is_hex(char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
}

bool is_name_character(char c) {
    return c > ' ' && c < 0x7F && c != '/' && c != ',' && c != ':' && c != '[' && c != ']';
}

/// `[dddd:]bb:dd.f`
bool is_pci_address(std::string_view text) {
    const std::size_t dot = text.rfind('.');
    if (dot == std::string_view::npos || dot + 2 != text.size() || text[dot + 1] < '0' ||
        text[dot + 1] > '7') {
        return false;
    }
    std::string_view rest = text.substr(0, dot);
    if (rest.size() == 10) {
        if (!all_of(rest.substr(0, 4), is_hex) || rest[4] != ':') {
            return false;
        }
        rest.remove_prefix(5);
    }
    return rest.size() == 5 && all_of(rest.substr(0, 2), is_hex) && rest[2] == ':' &&
           all_of(rest.substr(3), is_hex);
}

/// As the device library has it, which finds no other spelling: with domain, in small letters.
std::string full_pci_address(std::string_view text) {
    std::string address = text.size() < std::string_view("0000:00:00.0").size() ? "0000:" : "";
    for (const char c : text) {
        address += c >= 'A' && c <= 'F' ? static_cast<char>(c - 'A' + 'a') : c;
    }
    return address;
}

bool is_interface_name(std::string_view text) {
    return !text.empty() && text.size() <= kInterfaceLengthMax && text != "." && text != ".." &&
           all_of(text, is_name_character);
}

Status check_device(const DeviceRow& row, std::string_view device) {
    const std::string such_as = ", write it as in " + std::string(row.example);
    switch (row.kind) {
        case DeviceKind::kPci:
            if (!is_pci_address(device)) {
                return bad_device(
                    "PCI address " + quoted(device) + " is not domain:bus:device.function" + such_as);
            }
            break;
        case DeviceKind::kAfPacket:
        case DeviceKind::kAfXdp:
        case DeviceKind::kTap:
            if (!is_interface_name(device)) {
                return bad_device(
                    "interface " + quoted(device) + " is not a name of 1 to 15 characters" + such_as);
            }
            break;
        case DeviceKind::kMemifServer:
        case DeviceKind::kMemifClient:
            if (!device.starts_with('/') || device.size() > kSocketPathLengthMax) {
                return bad_device("socket " + quoted(device) +
                                  " is not an absolute path of at most 107 characters" + such_as);
            }
            break;
        case DeviceKind::kRing:
            if (!device.empty() && !is_interface_name(device)) {
                return bad_device("ring name " + quoted(device) +
                                  " is longer than 15 characters or has invalid ones" + such_as);
            }
            break;
        case DeviceKind::kNull:
            if (!device.empty()) {
                return bad_device("null: takes no name");
            }
            break;
        case DeviceKind::kVdev:
            if (device.empty()) {
                return bad_device("vdev: needs a device string" + such_as);
            }
            break;
        case DeviceKind::kBond:
        case DeviceKind::kUdp: break;
    }
    return Done{};
}

}  // namespace

std::vector<std::string> PortSpec::pci_devices() const {
    if (kind == DeviceKind::kPci) {
        return {pci_device_text()};
    }
    std::vector<std::string> cards;
    for (const PortSpec& link : links) {
        if (link.kind == DeviceKind::kPci) {
            cards.push_back(link.pci_device_text());
        }
    }
    // DPDK's own bond names its cards as values.
    for (std::size_t at = device.find('='); kind == DeviceKind::kVdev && at != std::string::npos;
         at = device.find('=', at + 1)) {
        const std::string value = device.substr(at + 1, device.find(',', at) - at - 1);
        if (is_pci_address(value)) {
            cards.push_back(full_pci_address(value));
        }
    }
    return cards;
}

Status parse_device(std::string_view text, PortSpec& out) {
    if (text == "udp") {
        out.kind = DeviceKind::kUdp;
        return Done{};
    }
    for (const DeviceRow& row : kDevices) {
        if (!text.starts_with(row.prefix)) {
            continue;
        }
        std::string_view device = text.substr(row.prefix.size());
        if ((row.kind == DeviceKind::kVdev || row.kind == DeviceKind::kPci) && device.starts_with('[')) {
            device = device.substr(1, device.size() - 2);
        }
        if (row.kind == DeviceKind::kBond) {
            device = device.substr(0, device.size() - 1);
        }
        if (const std::size_t comma = device.find(',');
            row.kind == DeviceKind::kPci && comma != std::string_view::npos) {
            out.pci_arguments = device.substr(comma + 1);
            device = device.substr(0, comma);
        }
        FULMAR_TRY_VOID(check_device(row, device));
        out.kind = row.kind;
        out.device = row.kind == DeviceKind::kPci ? full_pci_address(device) : std::string(device);
        return Done{};
    }
    const std::size_t colon = text.find(':');
    if (text.substr(0, colon) == "memif") {
        return bad_device("memif is memif:server:/path or memif:client:/path");
    }
    if (text.substr(0, colon) == "bond") {
        return bad_device("a bond's devices go into brackets: bond:[DEVICE,DEVICE]");
    }
    if (text.substr(0, colon) == "netvsc" || text.substr(0, colon) == "vmbus") {
        return bad_device(
            "netvsc and other devices on Hyper-V's vmbus are not supported: take udp, or af_xdp:INTERFACE");
    }
    const std::string_view name = colon == std::string_view::npos ? text : text.substr(0, colon + 1);
    std::string list;
    for (const std::string_view known : kDeviceNames) {
        list += (list.empty() ? "" : " ") + std::string(known);
    }
    // `xdp:` has more letters of `udp` than of `af_xdp:`.
    const std::string with_family = "af_" + std::string(name);
    const bool lacks_family = std::ranges::count(kDeviceNames, with_family) > 0;
    return bad_device(
        "device " + quoted(text) + " is unknown" +
        (lacks_family ? ", did you mean " + quoted(with_family) + "?" : suggestion(name, kDeviceNames)) +
        " (known: " + list + ")");
}

}  // namespace fulmar::config
