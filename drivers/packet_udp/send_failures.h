/// Remembers a destination whose packets the kernel keeps refusing, and the reason.
/// threads: one owner; lasting() by any.
#pragma once

#include <mutex>
#include <string>

#include "drivers/packet_udp/socket_peers.h"

namespace fulmar::drivers {

struct SendFailure {
    int error = 0;  ///< an errno; 0: nothing fails
    port::Endpoint destination;
    int mtu = 0;  ///< the path's, if the packets are too long

    /// One line with the reason and the remedy.
    [[nodiscard]] std::string text() const;
};

class SendFailures {
  public:
    void note(Instant now, SocketPeer& peer, SendFailure failure);
    void expire(Instant now);
    [[nodiscard]] SendFailure lasting() const {
        const std::lock_guard lock(mutex_);
        return lasting_;
    }

  private:
    mutable std::mutex mutex_;  // The owner takes it only to change lasting_.
    SendFailure lasting_;
    Instant until_;
};

}  // namespace fulmar::drivers
