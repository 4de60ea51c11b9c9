#include "pmd_glue/kernel_frames.h"

#include <arpa/inet.h>
#include <cerrno>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>

namespace fulmar::pmd_glue {
namespace {

/// Lets in the ARP and IGMP frames that arrive in this VLAN, and LACP's. Jumps count the instructions that
/// they skip.
bool attach_frame_filter(int fd, std::uint16_t vlan) {
    constexpr auto kAncillary = static_cast<std::uint32_t>(SKF_AD_OFF);
    constexpr std::uint32_t kEtherTypeAt = 12;
    constexpr std::uint32_t kIpProtocolAt = 23;
    constexpr std::uint16_t kLoadWord = BPF_LD | BPF_W | BPF_ABS;
    constexpr std::uint16_t kIfEqual = BPF_JMP | BPF_JEQ | BPF_K;
    std::array<sock_filter, 16> program{{
        {kLoadWord, 0, 0, kAncillary + SKF_AD_PKTTYPE}, {kIfEqual, 13, 0, PACKET_OUTGOING},
        {BPF_LD | BPF_H | BPF_ABS, 0, 0, kEtherTypeAt}, {kIfEqual, 10, 0, ETH_P_SLOW},
        {kLoadWord, 0, 0, kAncillary + SKF_AD_VLAN_TAG_PRESENT},
        {kIfEqual, 2, 0, 0},  // without a tag, that 0 is the VLAN
        {kLoadWord, 0, 0, kAncillary + SKF_AD_VLAN_TAG}, {BPF_ALU | BPF_AND | BPF_K, 0, 0, 0x0FFF},
        {kIfEqual, 0, 6, vlan}, {BPF_LD | BPF_H | BPF_ABS, 0, 0, kEtherTypeAt}, {kIfEqual, 3, 0, ETH_P_ARP},
        {kIfEqual, 0, 3, ETH_P_IP}, {BPF_LD | BPF_B | BPF_ABS, 0, 0, kIpProtocolAt},
        {kIfEqual, 0, 1, IPPROTO_IGMP}, {BPF_RET | BPF_K, 0, 0, UINT16_MAX},  // takes the frame
        {BPF_RET | BPF_K, 0, 0, 0},                                           // leaves it
    }};
    const sock_fprog filter{static_cast<unsigned short>(program.size()), program.data()};
    return ::setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0;
}

}  // namespace

Result<std::unique_ptr<KernelFrames>> KernelFrames::open(unsigned interface, std::uint16_t vlan) {
    // With protocol 0 it receives nothing until it is bound, and by then it has its filter.
    const int fd = ::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return fail(ErrorCode::kGeneric, std::generic_category().message(errno));
    }
    std::unique_ptr<KernelFrames> frames(new KernelFrames(fd));
    sockaddr_ll address{};
    address.sll_family = AF_PACKET;
    address.sll_protocol = htons(ETH_P_ALL);  // only then it sees tags, and frames that a bond takes
    address.sll_ifindex = static_cast<int>(interface);
    if (!attach_frame_filter(fd, vlan) ||
        ::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
        return fail(ErrorCode::kGeneric, std::generic_category().message(errno));
    }
    return frames;
}

KernelFrames::~KernelFrames() {
    ::close(fd_);
}

void KernelFrames::collect() {
    KernelFrame frame;
    for (std::size_t count = 0; count < kCapacity; ++count) {
        const ssize_t length = ::recv(fd_, frame.bytes.data(), frame.bytes.size(), 0);
        if (length <= 0) {
            return;
        }
        frame.length = static_cast<std::uint16_t>(length);
        (void)frames_.try_push(frame);
    }
}

}  // namespace fulmar::pmd_glue
