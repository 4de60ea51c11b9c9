/// The counters that `fulmar stat` shows for a gateway or follower: its last handled index, its lag, its time
/// per message, and how many of its messages are waiting to be sequenced.
/// threads: the client's thread.
#pragma once

#include <cstdint>
#include <string>

#include "client/pending_counter.h"
#include "fulmar/client.h"
#include "fulmar/time.h"

namespace fulmar::sequencer {

namespace counter_type {
inline constexpr std::int32_t kLastIndex = 7220;
inline constexpr std::int32_t kLag = 7221;          ///< ns since the reader was last caught up; 0 while it is
inline constexpr std::int32_t kServiceTime = 7222;  ///< ns per message, averaged over 100 ms
inline constexpr std::int32_t kWaiting = 7223;      ///< messages that are not known to be in the order yet
/// The number of a follower's snapshots that have failed since it last stored one. The counter is created at
/// the first failure.
inline constexpr std::int32_t kFailedSnapshots = 7224;
}  // namespace counter_type

class ProcessCounters {
  public:
    /// name: the gateway's name, or the names of the applications and their replica.
    ProcessCounters(Client& client, const std::string& name);

    /// A poll that ran from `begin` to `end` has handled everything up to this index.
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
    bool are_allocated_ = false;
    Instant caught_up_at_;  ///< when the reader was last caught up
    Instant averaged_at_;
    Duration busy_{};  ///< time spent on messages since averaged_at_
    std::uint64_t messages_ = 0;
    std::uint64_t last_index_ = 0;
};

}  // namespace fulmar::sequencer
