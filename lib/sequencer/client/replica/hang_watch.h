/// A watchdog that reports to the leader when a call into an application does not return.
/// threads: one thread, other than the follower's.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sequencer/application/event_mark.h"
#include "sequencer/client/replica/heartbeat_sender.h"

namespace fulmar::sequencer {

class HangWatch {
  public:
    static constexpr Duration kLookInterval = milliseconds(500);
    static constexpr Duration kEventTimeout = seconds(5);
    /// The timeout for calls that process the whole state, such as snapshots and hashes.
    static constexpr Duration kStateTimeout = seconds(30);

    struct Subject {
        std::vector<std::string> applications;  ///< their names, indexed by EventMark::application()
        std::string replica;
        std::uint64_t instance = 0;
        cluster_client::Visitor::Options visits;
        std::uint32_t process = 0;
        std::string host{};
    };

    /// The mark outlives the watch.
    HangWatch(const EventMark& mark, Subject subject) : mark_(mark), subject_(std::move(subject)) {}

    /// Updates the list of members. It takes effect with the next call that hangs.
    void set_members(const std::string& members) { subject_.visits.members = members; }
    /// Samples the mark, and returns whether a call hangs. Call this at least every kLookInterval.
    [[nodiscard]] bool look(Instant now);
    /// Sends the report to the leader. Call this often while a call hangs. `client` must stay valid until
    /// look() returns false.
    void report(Instant now, Client& client);

  private:
    const EventMark& mark_;
    Subject subject_;
    EventMark seen_;
    Instant looked_at_{};
    Duration lasted_{};
    std::optional<cluster_client::Visitor> visitor_;
    std::optional<HeartbeatSender> heartbeats_;
};

}  // namespace fulmar::sequencer
