#include "pmd_glue/group_filter.h"

#include <algorithm>
#include <cerrno>
#include <linux/if_packet.h>
#include <net/if.h>
#include <rte_ethdev.h>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "pmd_glue/isolation.h"
#include "wire/igmp.h"

namespace fulmar::pmd_glue {
namespace {

/// With the group of the queries, as long as there are any.
std::vector<wire::MacAddress> addresses_of(
    std::span<const std::uint32_t> groups, std::vector<wire::MacAddress> addresses) {
    for (const std::uint32_t group : groups) {
        addresses.push_back(wire::MacAddress::of_group(group));
    }
    if (!groups.empty()) {
        addresses.push_back(wire::MacAddress::of_group(wire::kAllSystems));
    }
    std::sort(addresses.begin(), addresses.end());
    addresses.erase(std::unique(addresses.begin(), addresses.end()), addresses.end());
    return addresses;
}

Status status_of_errno(int error) {
    return error == 0 ? Status(Done{}) : fail(ErrorCode::kGeneric, std::generic_category().message(error));
}

}  // namespace

GroupFilter::GroupFilter(
    std::uint16_t port_id, std::size_t list_max, const std::string& interface, Isolation* isolation)
    : port_id_(port_id),
      list_max_(list_max),
      interface_(interface.empty() ? 0 : ::if_nametoindex(interface.c_str())),
      isolation_(isolation) {
    if (interface_ != 0) {
        fd_ = ::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);  // of protocol 0, which receives nothing
    }
}

GroupFilter::~GroupFilter() {
    if (fd_ >= 0) {
        ::close(fd_);
    }
}

void GroupFilter::set(std::span<const std::uint32_t> groups) {
    const std::lock_guard lock(mutex_);
    wanted_.assign(groups.begin(), groups.end());
    has_changed_ = true;
}

void GroupFilter::set_again() {
    const std::lock_guard lock(mutex_);
    has_changed_ = true;
}

void GroupFilter::move_to(const std::string& interface) {
    interface_ = ::if_nametoindex(interface.c_str());
    joined_.clear();
}

void GroupFilter::apply() {
    std::vector<std::uint32_t> groups;
    {
        const std::lock_guard lock(mutex_);
        if (!std::exchange(has_changed_, false)) {
            return;
        }
        groups = wanted_;
    }
    const Status told = tell(groups);
    const std::lock_guard lock(mutex_);
    trouble_ = told ? std::string() : told.error().message;
    is_refused_.store(!told, std::memory_order_relaxed);  // relaxed: the mutex orders the reason
}

std::string GroupFilter::trouble() const {
    const std::lock_guard lock(mutex_);
    return trouble_;
}

Status GroupFilter::tell(std::span<const std::uint32_t> groups) {
    if (isolation_ != nullptr) {
        FULMAR_TRY_VOID(isolation_->admit(groups));
    }
    const Addresses addresses = addresses_of(groups, kept_);
    return interface_ != 0 ? tell_interface(addresses) : tell_device(addresses);
}

Status GroupFilter::tell_device(const Addresses& addresses) const {
    std::vector<rte_ether_addr> list;
    for (const wire::MacAddress& address : addresses) {
        std::copy(address.bytes.begin(), address.bytes.end(), list.emplace_back().addr_bytes);
    }
    int by_list =
        ::rte_eth_dev_set_mc_addr_list(port_id_, list.data(), static_cast<std::uint32_t>(list.size()));
    if (by_list == 0 && list.size() > list_max_) {
        by_list = -ENOSPC;
    }
    if (by_list == 0 || list.empty()) {
        // Drivers without one of these switches answer "not supported", which is as good as done.
        ::rte_eth_allmulticast_disable(port_id_);
        ::rte_eth_promiscuous_disable(port_id_);
        return Done{};
    }
    const int all_groups = ::rte_eth_allmulticast_enable(port_id_);
    if (all_groups == 0) {
        return Done{};
    }
    const int all_frames = ::rte_eth_promiscuous_enable(port_id_);
    if (all_frames == 0) {
        return Done{};
    }
    for (const int result : {by_list, all_groups, all_frames}) {
        if (result != -ENOTSUP) {
            return status_of_errno(-result);
        }
    }
    return Done{};  // the driver has no filter to set, as ena has none
}

int GroupFilter::change_membership(int option, const wire::MacAddress& address) const {
    packet_mreq request{};
    request.mr_ifindex = static_cast<int>(interface_);
    request.mr_type = address.is_group() ? PACKET_MR_MULTICAST : PACKET_MR_UNICAST;
    request.mr_alen = sizeof address.bytes;
    std::copy(address.bytes.begin(), address.bytes.end(), request.mr_address);
    return ::setsockopt(fd_, SOL_PACKET, option, &request, sizeof request) == 0 ? 0 : errno;
}

/// The kernel's drivers switch to all groups by themselves when a list is too long for the device.
Status GroupFilter::tell_interface(const Addresses& addresses) {
    int error = 0;
    Addresses joined;
    for (const wire::MacAddress& address : addresses) {
        const bool is_joined = std::binary_search(joined_.begin(), joined_.end(), address);
        if (const int result = is_joined ? 0 : change_membership(PACKET_ADD_MEMBERSHIP, address);
            result != 0) {
            error = result;
        } else {
            joined.push_back(address);
        }
    }
    for (const wire::MacAddress& address : joined_) {
        if (!std::binary_search(addresses.begin(), addresses.end(), address)) {
            change_membership(PACKET_DROP_MEMBERSHIP, address);
        }
    }
    joined_ = std::move(joined);
    return status_of_errno(error);
}

}  // namespace fulmar::pmd_glue
