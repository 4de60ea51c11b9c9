/// How much of what applications have not handled yet may be one gateway's, so that the messages of others do
/// not wait behind a flood.
///
/// A gateway writes in rounds, in each as much as its share. A round is over when applications have handled
/// what the gateway had written before it. So while it waits they still have the last share to do, and never
/// more than two. Now and then a round is a trial: the gateway writes little, when applications have nothing
/// else of it to do. A share grows while its messages take hardly longer than a trial's.
/// That keeps it as small as the way to applications and back allows, be it that they are slow, that disks
/// sync, or that a busy machine lets one process run at a time.
/// threads: one owner. Takes memory for a gateway's first message alone.
#pragma once

#include <cstdint>
#include <vector>

#include "fulmar/application.h"
#include "fulmar/time.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class GatewayShares {
  public:
    /// Of a gateway that comes, and the bounds.  units: messages
    static constexpr std::uint64_t kFirst = 1'024;
    static constexpr std::uint64_t kMin = 32;
    static constexpr std::uint64_t kMax = 65'536;

    /// Whether a gateway may write another batch. It is asked again for one that has to wait.
    /// gateway: as far as the log is committed.  taken: its last message that the log has.
    /// handled: applications have done the order up to this index.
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
    /// Another member led meanwhile.
    void clear() { shares_.clear(); }
    /// 0: it has written nothing.
    [[nodiscard]] std::uint64_t size(SourceId gateway) const {
        return gateway < shares_.size() ? shares_[gateway].size : 0;
    }

  private:
    struct Share {
        std::uint32_t epoch = 0;
        std::uint32_t rounds = 0;  ///< since the last trial
        bool is_trial = false;
        bool has_waited = false;  ///< in this round
        std::uint64_t size = kFirst;
        std::uint64_t before = 0;        ///< the gateway's last message before this round
        std::uint64_t before_index = 0;  ///< where that is; 0: it was not committed yet
        std::uint64_t until = 0;         ///< the last one that it may write in this round
        Instant began;
        Instant began_before;  ///< the round before this one
        Duration trial;        ///< what a trial usually takes; 0: there was none
    };
    [[nodiscard]] bool next_round(
        Instant now, const SourceState& gateway, std::uint64_t taken, std::uint64_t handled);
    static void begin_round(Share& share, Instant now, std::uint64_t taken);
    static void on_trial(Share& share, Duration took);
    static void on_round(Share& share, Duration took);

    std::vector<Share> shares_;  // by source
};

}  // namespace fulmar::sequencer
