#include "drivers/packet_udp/send_failures.h"

#include <cerrno>
#include <system_error>

namespace fulmar::drivers {
namespace {

/// Errors last when they have gone on for so long, and they are over after such a pause. An idle channel
/// still sends once a second.
constexpr Duration kLasting = seconds(2);

int path_mtu(const port::Endpoint& destination) {
    const KernelSocket trial(destination.ip);
    if (!trial.connect(destination)) {
        return 0;
    }
    return destination.ip.is_v4() ? trial.get(IPPROTO_IP, IP_MTU) : trial.get(IPPROTO_IPV6, IPV6_MTU);
}

}  // namespace

std::string SendFailure::text() const {
    const std::string what =
        "cannot send to " + port::to_string(destination) + ": " + std::generic_category().message(error);
    switch (error) {
        case EMSGSIZE:
            return what + "; the path's MTU is " + std::to_string(mtu) + ", so lower the channel's mtu";
        case EPERM: return what + "; check this machine's firewall";
        default: return what + "; see ip addr, and ip route get " + port::to_string(destination.ip);
    }
}

void SendFailures::note(Instant now, SocketPeer& peer, SendFailure failure) {
    if (now >= peer.failing_until) {
        peer.failing_since = now;
    }
    peer.failing_until = now + kLasting;
    if (now - peer.failing_since < kLasting) {
        return;
    }
    if (lasting_.error == 0) {
        failure.mtu = failure.error == EMSGSIZE ? path_mtu(failure.destination) : 0;
        const std::lock_guard lock(mutex_);
        lasting_ = failure;
    }
    if (failure.error == lasting_.error && failure.destination == lasting_.destination) {
        until_ = peer.failing_until;
    }
}

void SendFailures::expire(Instant now) {
    if (lasting_.error != 0 && now >= until_) {
        const std::lock_guard lock(mutex_);
        lasting_ = {};
    }
}

}  // namespace fulmar::drivers
