/// Counters by which `fulmar stat` shows a program on a sequencer: the last index that it has handled, for
/// how long it has not been at the order's end, how long a message takes it, and how much of what it wrote
/// waits for a place in the order.
/// threads: the client's.
#pragma once

#include <cstdint>
#include <string>

#include "client/pending_counter.h"
#include "fulmar/client.h"
#include "fulmar/time.h"

namespace fulmar::sequencer {

namespace counter_type {
inline constexpr std::int32_t kLastIndex = 7220;
inline constexpr std::int32_t kLag = 7221;          ///< ns since it was at the order's end; 0: it is there
inline constexpr std::int32_t kServiceTime = 7222;  ///< ns a message, over the last tenth of a second
inline constexpr std::int32_t kWaiting = 7223;      ///< messages that are not known to be in the order yet
/// Snapshots of a follower that have failed since it last stored one. It appears with the first failure.
inline constexpr std::int32_t kFailedSnapshots = 7224;
}  // namespace counter_type

class ProcessCounters {
  public:
    /// name: of the gateway, or of the applications and their replica.
    ProcessCounters(Client& client, const std::string& name);

    /// A round of reading has handled all up to this index, from `begin` to `end`.
    void on_round(Instant begin, Instant end, std::uint64_t index, bool is_at_end);
    void set_waiting(std::uint64_t messages) const { waiting_.set(static_cast<std::int64_t>(messages)); }
    void set_failed_snapshots(std::int64_t count);

  private:
    static constexpr Duration kInterval = milliseconds(100);

    Client& client_;
    const std::string name_;
    client::PendingCounter index_;
    client::PendingCounter lag_;
    client::PendingCounter service_time_;
    client::PendingCounter waiting_;
    client::PendingCounter failed_snapshots_;
    std::int64_t failed_count_ = 0;
    bool are_there_ = false;
    Instant at_end_;  ///< it was there, last
    Instant told_at_;
    Duration busy_{};  ///< since then
    std::uint64_t messages_ = 0;
    std::uint64_t last_index_ = 0;
};

}  // namespace fulmar::sequencer
