/// Keeps a gateway that floods the order from delaying the messages of other gateways. It is a part of
/// AdmissionControl.
///
/// Each gateway has a share: the number of messages that it may write in one round. It may begin round n + 1
/// when the applications have handled its messages of round n - 1. So the applications always have work, but
/// never more than two shares from one gateway.
///
/// The share adapts like a delay-based congestion window. Now and then the gateway must wait until none of
/// its messages is pending, and may then write only a few. That probe measures the round trip without a
/// queue. The share grows while normal rounds take hardly longer than the probe, and shrinks otherwise.
/// threads: one owner. Allocates only for a gateway's first message.
#pragma once

#include <cstdint>
#include <vector>

#include "fulmar/application.h"
#include "fulmar/time.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class GatewayShares {
  public:
    /// A new gateway's share, and the bounds of any share.  units: messages
    static constexpr std::uint64_t kFirst = 1'024;
    static constexpr std::uint64_t kMin = 32;
    static constexpr std::uint64_t kMax = 65'536;

    /// Whether a gateway may write another batch. Ask again for a batch that had to wait.
    /// gateway: its state as far as the log is applied.
    /// taken: its last message in the log, committed or not.
    /// handled: the index up to which all applications have handled the order.
    [[nodiscard]] bool has_room(
        Instant now, const SourceState& gateway, std::uint64_t taken, std::uint64_t handled) {
        if (gateway.id < shares_.size()) [[likely]] {
            if (const Share& share = shares_[gateway.id];
                share.epoch == gateway.epoch && share.before_index != 0 && taken < share.until) [[likely]] {
                return true;
            }
        }
        return next_round(now, gateway, taken, handled);
    }
    /// Forgets all shares, for a new term.
    void clear() { shares_.clear(); }
    /// The gateway's share, or 0 if neither it nor a later source has asked for one.
    [[nodiscard]] std::uint64_t size(SourceId gateway) const {
        return gateway < shares_.size() ? shares_[gateway].size : 0;
    }

  private:
    struct Share {
        std::uint32_t epoch = 0;
        std::uint32_t rounds = 0;  ///< since the last probe
        bool is_probe = false;
        bool has_waited = false;  ///< in this round
        std::uint64_t size = kFirst;
        std::uint64_t before = 0;        ///< the gateway's last message before this round
        std::uint64_t before_index = 0;  ///< that message's index, or 0 until it is applied
        std::uint64_t until = 0;         ///< the last message that it may write in this round
        Instant began;
        Instant previous_began;  ///< when the previous round began
        Duration probe_time;     ///< how long a probe usually takes, or 0 before the first one
    };
    [[nodiscard]] bool next_round(
        Instant now, const SourceState& gateway, std::uint64_t taken, std::uint64_t handled);
    static void begin_round(Share& share, Instant now, std::uint64_t taken);
    static void on_probe(Share& share, Duration took);
    static void on_round(Share& share, Duration took);

    std::vector<Share> shares_;  // by source
};

}  // namespace fulmar::sequencer
