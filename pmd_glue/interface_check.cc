#include "pmd_glue/interface_check.h"

#include <algorithm>
#include <arpa/inet.h>
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/if_vlan.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>

namespace fulmar::pmd_glue {
namespace {

ifreq request_for(const std::string& name) {
    ifreq request{};
    std::strncpy(request.ifr_name, name.c_str(), sizeof request.ifr_name - 1);
    return request;
}

bool carrier_from(short flags) {
    return (flags & IFF_UP) != 0 && (flags & IFF_RUNNING) != 0;
}

/// Link-local IPv6 addresses come by themselves with every interface and answer nothing we send.
std::string address_text(const sockaddr& address) {
    char text[INET6_ADDRSTRLEN] = {};
    if (address.sa_family == AF_INET) {
        sockaddr_in v4;
        std::memcpy(&v4, &address, sizeof v4);
        ::inet_ntop(AF_INET, &v4.sin_addr, text, sizeof text);
    } else if (address.sa_family == AF_INET6) {
        sockaddr_in6 v6;
        std::memcpy(&v6, &address, sizeof v6);
        const bool link_local = v6.sin6_addr.s6_addr[0] == 0xFE && (v6.sin6_addr.s6_addr[1] & 0xC0) == 0x80;
        if (!link_local) {
            ::inet_ntop(AF_INET6, &v6.sin6_addr, text, sizeof text);
        }
    }
    return text;
}

std::string addresses_of(const std::string& name) {
    ifaddrs* list = nullptr;
    if (::getifaddrs(&list) != 0) {
        return {};
    }
    std::string addresses;
    for (const auto* entry = list; entry != nullptr; entry = entry->ifa_next) {
        if (entry->ifa_addr == nullptr || name != entry->ifa_name) {
            continue;
        }
        const auto text = address_text(*entry->ifa_addr);
        if (!text.empty()) {
            addresses += addresses.empty() ? "" : ", ";
            addresses += text;
        }
    }
    ::freeifaddrs(list);
    return addresses;
}

/// Where the driver does not say, there is one.
void look_at_queues(int fd, const std::string& name, InterfaceInfo& info) {
    ethtool_channels channels{};
    channels.cmd = ETHTOOL_GCHANNELS;
    auto request = request_for(name);
    request.ifr_data = reinterpret_cast<char*>(&channels);
    if (::ioctl(fd, SIOCETHTOOL, &request) == 0) {
        const auto count = [&](std::uint32_t separate) {
            return std::max(1, static_cast<std::int32_t>(channels.combined_count + separate));
        };
        info.receive_queues = count(channels.rx_count);
        info.transmit_queues = count(channels.tx_count);
        info.queue_option = channels.combined_count != 0 ? "combined" : "rx";
    }
}

}  // namespace

Result<InterfaceInfo> inspect_interface(const std::string& name) {
    if (name.empty() || name.size() >= IFNAMSIZ) {
        return fail(ErrorCode::kGeneric,
            fmt::format("interface name '{}' is not 1 to {} characters long", name, IFNAMSIZ - 1));
    }
    const int fd = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return fail(ErrorCode::kGeneric,
            fmt::format("cannot open a socket: {}", std::generic_category().message(errno)));
    }
    auto request = request_for(name);
    const bool found = ::ioctl(fd, SIOCGIFFLAGS, &request) == 0;
    InterfaceInfo info;
    if (found) {
        info.up = carrier_from(request.ifr_flags);
        request = request_for(name);
        info.mtu = ::ioctl(fd, SIOCGIFMTU, &request) == 0 ? request.ifr_mtu : 0;
        look_at_queues(fd, name, info);
    }
    ::close(fd);
    if (!found) {
        return fail(ErrorCode::kGeneric,
            fmt::format("there is no interface '{}' in this network namespace: see ip link", name));
    }
    info.addresses = addresses_of(name);
    std::error_code has_none;
    info.master = std::filesystem::read_symlink("/sys/class/net/" + name + "/master", has_none).filename();
    return info;
}

Result<InterfaceInfo> check_tap_interface(const std::string& name) {
    FULMAR_TRY(info, inspect_interface(name));
    if (!info.addresses.empty()) {
        return fail(ErrorCode::kGeneric,
            fmt::format("interface {0} has the address {1}, the kernel would answer beside the port: "
                        "choose an interface without an address (see ip -brief addr)",
                name, info.addresses));
    }
    if (!may_use_raw_packets()) {
        return fail(ErrorCode::kGeneric,
            fmt::format("no permission for raw packets on {}: run as root; for af_packet, "
                        "sudo setcap cap_net_raw+ep on this program is enough",
                name));
    }
    return info;
}

bool may_use_raw_packets() {
    const int fd = ::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        ::close(fd);
    }
    return fd >= 0;
}

bool kernel_has_address(std::uint32_t ip) {
    ifaddrs* list = nullptr;
    if (::getifaddrs(&list) != 0) {
        return false;
    }
    bool has_it = false;
    for (const auto* entry = list; entry != nullptr && !has_it; entry = entry->ifa_next) {
        if (entry->ifa_addr != nullptr && entry->ifa_addr->sa_family == AF_INET) {
            sockaddr_in address;
            std::memcpy(&address, entry->ifa_addr, sizeof address);
            has_it = ntohl(address.sin_addr.s_addr) == ip;
        }
    }
    ::freeifaddrs(list);
    return has_it;
}

std::int32_t interface_mtu(unsigned index) {
    char name[IF_NAMESIZE] = {};
    const auto interface = inspect_interface(::if_indextoname(index, name) != nullptr ? name : "");
    return interface ? interface->mtu : 0;
}

bool kernel_has_vlan(const std::string& name, std::uint16_t vlan) {
    auto* const list = ::if_nameindex();
    if (list == nullptr) {
        return false;
    }
    const int fd = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool has_it = false;
    for (const auto* entry = list; entry->if_index != 0 && !has_it; ++entry) {
        vlan_ioctl_args question{};
        std::strncpy(question.device1, entry->if_name, sizeof question.device1 - 1);
        const auto ask = [&](int command) {
            question.cmd = command;
            return ::ioctl(fd, SIOCGIFVLAN, &question) == 0;
        };
        has_it = ask(GET_VLAN_VID_CMD) && question.u.VID == vlan && ask(GET_VLAN_REALDEV_NAME_CMD) &&
                 name == question.u.device2;
    }
    ::close(fd);
    ::if_freenameindex(list);
    return has_it;
}

CarrierProbe::~CarrierProbe() {
    if (fd_ >= 0) {
        ::close(fd_);
    }
}

void CarrierProbe::open(const std::string& interface_name) {
    name_ = interface_name;
    fd_ = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    follow(current_index());
}

int CarrierProbe::current_index() const {
    auto request = request_for(name_);
    return ::ioctl(fd_, SIOCGIFINDEX, &request) == 0 ? request.ifr_ifindex : 0;
}

bool CarrierProbe::is_gone() const {
    if (int known = index_; known != current_index()) {
        index_.compare_exchange_strong(known, 0);
    }
    return index_ == 0;
}

bool CarrierProbe::up() const {
    auto request = request_for(name_);
    return !is_gone() && ::ioctl(fd_, SIOCGIFFLAGS, &request) == 0 && carrier_from(request.ifr_flags);
}

}  // namespace fulmar::pmd_glue
