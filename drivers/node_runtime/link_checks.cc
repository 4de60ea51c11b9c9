#include "drivers/node_runtime/link_checks.h"

#include <algorithm>
#include <string>

#include "client/hosts.h"
#include "config/port_spec.h"
#include "drivers/archive_runtime/logins.h"
#include "drivers/driver_runtime/system_resolver.h"
#include "drivers/packet_udp/interfaces.h"
#include "drivers/secure_dir/secure_folder.h"
#include "port/endpoint.h"
#include "secure/format.h"
#include "wire/frame.h"

namespace fulmar::drivers {
namespace {

constexpr auto kSealing = static_cast<std::int32_t>(secure::kSealingBytes);

Status check_own_role(const std::string& dir) {
    FULMAR_TRY(folder, read_secure_folder(dir));
    const secure::Certificate& own = folder.credentials->own();
    if (const LinkRole role = folder.roles.judge(own).value(); role != LinkRole::kMember) {
        return fail(ErrorCode::kGeneric,
            dir + " is not a member's secure-dir, since " + own.name + " has the role " +
                std::string(link_role_name(role)) +
                ": use a folder from `fulmar secure add`, or give that name the role member in the file `roles`");
    }
    return Done{};
}

struct LogPackets {
    std::int32_t log_mtu = 0;
    std::int32_t headers = 0;  ///< of IP and UDP
    bool has_log = false;

    /// An MTU of 0 is not known.
    [[nodiscard]] Status fit(std::int32_t mtu, const std::string& carrier, bool can_fragment) const {
        const std::int32_t needed = log_mtu + kSealing + headers;
        if (mtu == 0 || needed <= mtu) {
            return Done{};
        }
        const std::int32_t largest =
            (mtu - headers - kSealing) / wire::kFrameAlignment * wire::kFrameAlignment;
        const std::string fragments =
            ", or accept fragments with the driver's setting port=udp,mtu=" + std::to_string(needed);
        return fail(ErrorCode::kGeneric,
            "log-mtu = " + std::to_string(log_mtu) + " needs an MTU of " + std::to_string(needed) +
                " with sealed links, but " + carrier + " has " + std::to_string(mtu) + ": raise that" +
                (has_log ? ", since a log keeps its log-mtu" + (can_fragment ? fragments : "")
                         : ", or set log-mtu = " + std::to_string(largest) + " on all members"));
    }
};

Status check_address(
    const std::string& address, const DriverSettings& driver, std::int32_t log_mtu, bool has_log) {
    std::string_view host = client::host_of(address);
    if (host.starts_with('[') && host.ends_with(']')) {
        host = host.substr(1, host.size() - 2);
    }
    const auto ip = SystemResolver().resolve(std::string(host));
    if (!ip) {
        return Done{};  // Listening there fails with the reason.
    }
    const LogPackets packets{log_mtu, ip->is_v4() ? 28 : 48, has_log};
    for (const std::string& text : driver.ports) {
        FULMAR_TRY(port, config::parse_port_spec(text));
        if (port.mtu != 0 && (port.ip == *ip || driver.ports.size() == 1)) {
            return packets.fit(port.mtu, "the port " + text, false);
        }
    }
    const Interfaces interfaces;
    return packets.fit(interfaces.mtu_of(*ip), "the interface " + interfaces.name_of(*ip), true);
}

std::vector<cluster::MemberAddress> own_addresses(const cluster::MemberOptions& member) {
    std::vector<cluster::MemberAddress> addresses = member.further_own;
    if (const cluster::MemberAddress* own = member.find(member.id)) {
        addresses.push_back(*own);
    }
    return addresses;
}

}  // namespace

Status check_links(const NodeOptions& options, const DriverSettings& driver, bool has_log) {
    if (driver.secure_dir.empty()) {
        return Done{};
    }
    FULMAR_TRY_VOID(check_own_role(driver.secure_dir));
    const cluster::MemberOptions& member = options.member;
    for (const cluster::MemberAddress& own : own_addresses(member)) {
        // Feeds and replays have the log's frames too, and leave from the clients' address.
        for (const std::string& address : {own.log, own.ingress}) {
            FULMAR_TRY_VOID(
                address.empty() ? Done{} : check_address(address, driver, member.log_mtu, has_log));
        }
    }
    return Done{};
}

Status check_closed(const NodeOptions& options, layout::LinkMode mode, bool has_key) {
    const bool has_logins = !options.credentials_file.empty() || options.container.relays_logins;
    if (options.allows_anonymous || mode == layout::LinkMode::kRequire || (has_logins && has_key)) {
        return Done{};
    }
    for (const cluster::MemberAddress& own : own_addresses(options.member)) {
        for (const std::string& address : {own.ingress, own.consensus}) {
            if (!is_only_local(address)) {
                const std::string lacking = !has_logins && !has_key ? "a credentials-file and a key-file"
                                            : has_logins            ? "a key-file without zeros"
                                                                    : "a credentials-file";
                return fail(ErrorCode::kGeneric,
                    "anybody who reaches " + address + " could " +
                        (has_logins ? "pose as a member" : "read and write") + ": give this member " +
                        lacking + ", or a secure-dir, or set allow-anonymous = true; " +
                        R"(see "Off loopback, daemons are closed" in CHANGELOG.md)");
            }
        }
    }
    return Done{};
}

std::string unrouted_member(const NodeOptions& options, const DriverSettings& driver) {
    for (const cluster::MemberAddress& member : options.member.members) {
        const std::string_view host = client::host_of(member.log);
        const auto needs_router = [host](
                                      const std::string& port) { return config::needs_router(port, host); };
        if (!driver.ports.empty() && std::ranges::all_of(driver.ports, needs_router)) {
            return std::string(host);
        }
    }
    return "";
}

std::string loopback_warning(const cluster::MemberOptions& member) {
    const cluster::MemberAddress* const own = member.find(member.id);
    if (own == nullptr || client::is_loopback(own->consensus)) {
        return "";
    }
    const std::string found = resolved_endpoint(own->consensus);
    const auto is_elsewhere = [](const cluster::MemberAddress& other) {
        return !client::is_loopback(resolved_endpoint(other.consensus));
    };
    if (!client::is_loopback(found) || std::ranges::none_of(member.members, is_elsewhere)) {
        return "";
    }
    return "this member's name " + std::string(client::host_of(own->consensus)) +
           " resolves to the loopback address " + std::string(client::host_of(found)) +
           ", which members on other machines cannot reach: correct its line in /etc/hosts";
}

}  // namespace fulmar::drivers
