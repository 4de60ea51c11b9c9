#include "drivers/packet_udp/interfaces.h"

#include <array>
#include <bit>
#include <cerrno>
#include <filesystem>
#include <ifaddrs.h>
#include <memory>
#include <net/if.h>
#include <string>
#include <sys/ioctl.h>
#include <system_error>

#include "drivers/packet_udp/socket.h"
#include "drivers/packet_udp/socket_address.h"

namespace fulmar::drivers {
namespace {

ifaddrs* list_interfaces() {
    ifaddrs* list = nullptr;
    return ::getifaddrs(&list) == 0 ? list : nullptr;
}

/// Invalid for what is no IP address.
port::IpAddress ip_of(const sockaddr* from) {
    SocketAddress address{};
    if (from == nullptr || (from->sa_family != AF_INET && from->sa_family != AF_INET6)) {
        return {};
    }
    std::memcpy(&address, from, from->sa_family == AF_INET ? sizeof address.v4 : sizeof address.v6);
    return from_socket_address(address).ip;
}

int prefix_length_of(const sockaddr* netmask) {
    int length = 0;
    for (const auto byte : ip_of(netmask).bytes) {
        length += std::popcount(byte);
    }
    return length;
}

/// A bond or a VLAN is one if all interfaces below it are.
bool is_device(const std::filesystem::path& interface) {
    std::error_code error;
    if (std::filesystem::exists(interface / "device", error)) {
        return true;
    }
    bool has_lower = false;
    for (const auto& entry : std::filesystem::directory_iterator(interface, error)) {
        if (entry.path().filename().string().starts_with("lower_")) {
            has_lower = true;
            if (!is_device(entry.path())) {
                return false;
            }
        }
    }
    return has_lower;
}

std::string text_of(const port::InterfaceQuery& query) {
    const bool v6 = query.network.family == port::IpAddress::Family::kV6;
    if (!query.name.empty()) {
        return "unknown interface " + query.name + ": none of that name is up and has an IPv" +
               (v6 ? "6" : "4") + " address";
    }
    return "no interface that is up has an address of " + port::to_string(query.network) + "/" +
           std::to_string(query.prefix_length);
}

}  // namespace

Interfaces::Interfaces() : list_(list_interfaces(), ::freeifaddrs) {}

Result<port::IpAddress> Interfaces::find(const port::InterfaceQuery& query) const {
    port::IpAddress best;
    int best_rank = -1;
    for (const ifaddrs* each = list_.get(); each != nullptr; each = each->ifa_next) {
        const auto ip = ip_of(each->ifa_addr);
        const bool is_meant = query.name.empty()
                                  ? port::prefix_matches(ip, query.network, query.prefix_length)
                                  : query.name == each->ifa_name;
        const bool is_loopback = (each->ifa_flags & IFF_LOOPBACK) != 0;
        const bool is_able = !query.for_multicast || is_loopback || (each->ifa_flags & IFF_MULTICAST) != 0;
        if (!is_meant || !is_able || (each->ifa_flags & IFF_UP) == 0 || ip.family != query.network.family) {
            continue;
        }
        const int rank = is_loopback ? 0 : 1 + prefix_length_of(each->ifa_netmask);
        if (rank > best_rank) {
            best = ip;
            best_rank = rank;
        }
    }
    if (best_rank < 0) {
        return fail(ErrorCode::kInvalidChannel, text_of(query) + " (see ip addr)");
    }
    return best;
}

AddressState Interfaces::state_of(const port::IpAddress& address) const {
    AddressState state = list_ ? AddressState::kUnlisted : AddressState::kUnknown;
    for (const ifaddrs* each = list_.get(); each != nullptr && state != AddressState::kUp;
         each = each->ifa_next) {
        if (const auto ip = ip_of(each->ifa_addr); ip.family == address.family && ip.bytes == address.bytes) {
            state = (each->ifa_flags & IFF_RUNNING) != 0 ? AddressState::kUp : AddressState::kDown;
        }
    }
    return state;
}

std::string Interfaces::name_of(const port::IpAddress& address) const {
    for (const ifaddrs* each = list_.get(); each != nullptr; each = each->ifa_next) {
        auto ip = ip_of(each->ifa_addr);
        if (address.scope == 0) {
            ip.scope = 0;  // the first interface that has it, where the user names none
        }
        if (ip == address) {
            return each->ifa_name;
        }
    }
    return {};
}

unsigned Interfaces::index_of(const port::IpAddress& address) const {
    return ::if_nametoindex(name_of(address).c_str());
}

int Interfaces::mtu_of(const port::IpAddress& address) const {
    ifreq request{};
    name_of(address).copy(request.ifr_name, sizeof request.ifr_name - 1);
    const KernelSocket socket(address);
    return ::ioctl(socket.fd(), SIOCGIFMTU, &request) == 0 ? request.ifr_mtu : 0;
}

bool is_device_or_loopback(int index) {
    constexpr int kLoopbackIndex = 1;  // source: LOOPBACK_IFINDEX, in each of the kernel's namespaces
    std::array<char, IF_NAMESIZE> name{};
    return index == kLoopbackIndex ||
           (::if_indextoname(static_cast<unsigned>(index), name.data()) != nullptr &&
               is_device(std::filesystem::path("/sys/class/net") / name.data()));
}

}  // namespace fulmar::drivers
