#include "pmd_glue/device_sockets.h"

#include <algorithm>
#include <filesystem>
#include <linux/if_packet.h>
#include <linux/if_xdp.h>
#include <net/if.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

#include "base/parse.h"

namespace fulmar::pmd_glue {
namespace {

/// Returns zeros if the kernel does not tell.
template <class Value>
Value socket_option(int fd, int level, int name) {
    Value value{};
    socklen_t length = sizeof value;
    return ::getsockopt(fd, level, name, &value, &length) == 0 ? value : Value{};
}

}  // namespace

std::vector<DeviceSockets::Socket> DeviceSockets::all() const {
    std::vector<Socket> found;
    std::error_code error;
    for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd", error)) {
        const int fd = base::parse<int>(entry.path().filename().string()).value_or(-1);
        const auto cookie = socket_option<int>(fd, SOL_SOCKET, SO_DOMAIN) == family_
                                ? socket_option<std::uint64_t>(fd, SOL_SOCKET, SO_COOKIE)
                                : 0;
        if (cookie != 0) {
            found.push_back({fd, cookie});
        }
    }
    return found;
}

bool DeviceSockets::has_other_in_fanout(const std::string& interface) const {
    return std::ranges::any_of(others_, [index = ::if_nametoindex(interface.c_str())](const Socket& socket) {
        sockaddr_ll bound{};
        socklen_t length = sizeof bound;
        return ::getsockname(socket.fd, reinterpret_cast<sockaddr*>(&bound), &length) == 0 &&
               std::cmp_equal(bound.sll_ifindex, index) &&
               socket_option<int>(socket.fd, SOL_PACKET, PACKET_FANOUT) != 0;
    });
}

void DeviceSockets::find() {
    ours_ = all();
    std::erase_if(ours_, [this](const Socket& socket) { return std::ranges::count(others_, socket) != 0; });
}

/// A packet socket's count begins again at each reading, so a later DPDK that reads it too counts nothing
/// twice.
std::uint64_t DeviceSockets::take_missed() {
    std::uint64_t sum = 0;
    for (const Socket& socket : ours_) {
        sum += family_ == AF_XDP
                   ? socket_option<xdp_statistics>(socket.fd, SOL_XDP, XDP_STATISTICS).rx_ring_full
                   : socket_option<tpacket_stats>(socket.fd, SOL_PACKET, PACKET_STATISTICS).tp_drops;
    }
    return family_ == AF_XDP ? sum - std::min(sum, std::exchange(xdp_missed_, sum)) : sum;
}

void DeviceSockets::close_rest() {
    for (const Socket& socket : all()) {
        if (std::ranges::count(ours_, socket) != 0) {
            ::close(socket.fd);
        }
    }
    ours_.clear();
}

}  // namespace fulmar::pmd_glue
