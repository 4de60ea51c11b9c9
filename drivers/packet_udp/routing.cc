#include "drivers/packet_udp/routing.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <span>
#include <utility>
#include <vector>

namespace fulmar::drivers {
namespace {

using NetlinkBytes = std::span<const std::uint8_t>;

/// The kernel makes no longer datagram for a reader with such a buffer.
constexpr std::size_t kNetlinkDatagramMax = 8192;
constexpr int kChangesPerLook = 256;

/// Missing bytes read as zero.
template <class T>
T front_as(NetlinkBytes bytes) {
    T value{};
    std::copy_n(bytes.begin(), std::min(bytes.size(), sizeof value), reinterpret_cast<std::uint8_t*>(&value));
    return value;
}

NetlinkBytes behind(NetlinkBytes bytes, std::size_t length) {
    return bytes.subspan(std::min<std::size_t>(bytes.size(), NLMSG_ALIGN(length)));
}

NetlinkBytes attribute(NetlinkBytes all, int type) {
    for (;;) {
        const auto header = front_as<rtattr>(all);
        if (header.rta_len < sizeof header || header.rta_len > all.size()) {
            return {};
        }
        if (header.rta_type == type) {
            return all.first(header.rta_len).subspan(sizeof header);
        }
        all = behind(all, header.rta_len);
    }
}

NetlinkBytes octets_of(const port::IpAddress& ip) {
    return {ip.bytes.data(), ip.is_v4() ? sizeof(in_addr) : sizeof(in6_addr)};
}

port::IpAddress address_in(NetlinkBytes bytes) {
    using port::IpAddress;
    return {.bytes = front_as<decltype(IpAddress::bytes)>(bytes),
        .family = bytes.size() == sizeof(in_addr) ? IpAddress::Family::kV4 : IpAddress::Family::kV6};
}

class NetlinkRequest {
  public:
    template <class T>
    void add(const T& part) {
        bytes_.resize(bytes_.size() + sizeof part);
        std::memcpy(&bytes_[bytes_.size() - sizeof part], &part, sizeof part);
    }
    void add(std::uint16_t type, NetlinkBytes value) {
        add(rtattr{static_cast<std::uint16_t>(sizeof(rtattr) + value.size()), type});
        bytes_.insert(bytes_.end(), value.begin(), value.end());
    }

    /// Calls `take` with the body of each answer. The kernel answers within our own calls.
    template <class Take>
    void ask(std::uint16_t type, std::uint16_t flags, const Take& take) {
        nlmsghdr header{static_cast<std::uint32_t>(bytes_.size()), type, flags, 0, 0};
        std::memcpy(bytes_.data(), &header, sizeof header);
        const KernelSocket kernel(AF_NETLINK, NETLINK_ROUTE);
        std::array<std::uint8_t, kNetlinkDatagramMax> buffer;
        for (ssize_t length = ::send(kernel.fd(), bytes_.data(), bytes_.size(), 0); length > 0;) {
            length = ::recv(kernel.fd(), buffer.data(), buffer.size(), 0);
            NetlinkBytes rest(buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(length, 0)));
            for (; !rest.empty(); rest = behind(rest, header.nlmsg_len)) {
                header = front_as<nlmsghdr>(rest);
                if (header.nlmsg_type < NLMSG_MIN_TYPE || header.nlmsg_len < sizeof header ||
                    header.nlmsg_len > rest.size()) {
                    return;
                }
                take(rest.first(header.nlmsg_len).subspan(sizeof header));
            }
        }
    }

  private:
    std::vector<std::uint8_t> bytes_ = std::vector<std::uint8_t>(sizeof(nlmsghdr));
};

}  // namespace

Routing::Routing() : changes_(AF_NETLINK, NETLINK_ROUTE) {
    sockaddr_nl groups{};
    groups.nl_family = AF_NETLINK;
    groups.nl_groups =
        RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR | RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_ROUTE;
    (void)::bind(changes_.fd(), reinterpret_cast<const sockaddr*>(&groups), sizeof groups);
}

bool Routing::has_changed(const std::function<void(int, bool)>& on_link) const {
    struct {
        nlmsghdr header;
        ifinfomsg link;
    } head{};
    int changes = 0;
    // ENOBUFS says that there were more changes than the socket holds.
    for (;
         changes < kChangesPerLook && (::recv(changes_.fd(), &head, sizeof head, 0) >= 0 || errno == ENOBUFS);
         ++changes) {
        if (std::exchange(head.header.nlmsg_type, 0) == RTM_NEWLINK && on_link) {
            on_link(head.link.ifi_index, (head.link.ifi_flags & IFF_RUNNING) != 0);
        }
    }
    return changes > 0;
}

const Routing::Unresolved& Routing::unresolved(Instant now) {
    if (now < next_read_) {
        return unresolved_;
    }
    next_read_ = now + kReadInterval;
    unresolved_.clear();
    NetlinkRequest request;
    request.add(ndmsg{});
    request.ask(RTM_GETNEIGH, NLM_F_REQUEST | NLM_F_DUMP, [this](NetlinkBytes body) {
        const auto entry = front_as<ndmsg>(body);
        if ((entry.ndm_state & (NUD_INCOMPLETE | NUD_FAILED)) != 0) {
            const NextHop hop{address_in(attribute(behind(body, sizeof entry), NDA_DST)), entry.ndm_ifindex};
            unresolved_[hop] = entry.ndm_state == NUD_FAILED ? Resolution::kFailed : Resolution::kAsking;
        }
    });
    return unresolved_;
}

NextHop Routing::next_hop(const port::IpAddress& source, const port::IpAddress& destination) {
    NextHop hop{address_in(octets_of(destination)), static_cast<int>(destination.scope)};
    if (destination.scope != 0 || destination.is_multicast()) {
        return hop;
    }
    rtmsg route{};
    route.rtm_family = destination.is_v4() ? AF_INET : AF_INET6;
    route.rtm_dst_len = static_cast<std::uint8_t>(octets_of(destination).size() * CHAR_BIT);
    route.rtm_src_len = route.rtm_dst_len;
    NetlinkRequest request;
    request.add(route);
    request.add(RTA_DST, octets_of(destination));
    request.add(RTA_SRC, octets_of(source));
    request.ask(RTM_GETROUTE, NLM_F_REQUEST, [&hop](NetlinkBytes body) {
        const NetlinkBytes all = behind(body, sizeof(rtmsg));
        hop.interface = front_as<int>(attribute(all, RTA_OIF));
        if (const NetlinkBytes router = attribute(all, RTA_GATEWAY); !router.empty()) {
            hop.ip = address_in(router);
        } else if (const NetlinkBytes via = attribute(all, RTA_VIA); via.size() > sizeof(sa_family_t)) {
            hop.ip = address_in(via.subspan(sizeof(sa_family_t)));  // a router of the other family
        }
    });
    return hop;
}

}  // namespace fulmar::drivers
