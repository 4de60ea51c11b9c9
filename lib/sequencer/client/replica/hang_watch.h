/// Tells the leader of a call into an application that does not return.
/// threads: one, which is not the follower's.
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
    /// It applies to the calls that go through the whole state.
    static constexpr Duration kStateTimeout = seconds(30);

    struct Subject {
        std::vector<std::string> applications;  ///< by their numbers in the mark
        std::string replica;
        std::uint64_t instance = 0;
        cluster_client::Visitor::Options visits;
        std::uint32_t process = 0;
        std::string host{};
    };

    /// The mark outlives the watch.
    HangWatch(const EventMark& mark, Subject subject) : mark_(mark), subject_(std::move(subject)) {}

    /// It applies to the next call that hangs.
    void set_members(const std::string& members) { subject_.visits.members = members; }
    /// Call it at least every kLookInterval. Returns whether a call hangs.
    [[nodiscard]] bool look(Instant now);
    /// Call it often while a call hangs. It uses the client until look() returns false.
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
