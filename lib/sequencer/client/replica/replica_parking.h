/// Prevents a crash loop (lib/decisions/0086). If a call into the application has crashed an earlier process
/// of the same build, the replica does not repeat that call. What happens instead depends on the call:
///
/// - For an event's handler or on_live(), the follower parks before the call. It then reads no log, but keeps
///   sending heartbeats.
/// - For a call during the replica's start, the replica does not start.
/// - For take_snapshot() or a hash function, the replica runs without that function.
/// threads: the follower's thread.
#pragma once

#include <functional>

#include "sequencer/client/replica/follower_services.h"

namespace fulmar::sequencer {

class ReplicaParking {
  public:
    /// `on_news` is called when the result of describe() should be sent to the leader at once.
    ReplicaParking(FollowerServices& shared, Replica& replica, const Registration& registration,
        std::function<void()> on_news)
        : shared_(shared), replica_(replica), registration_(registration), on_news_(std::move(on_news)) {}

    /// Applies the skips and any `continue` in the leader's answer. Call this after the registration was
    /// updated from that answer.
    void on_answer(const HeartbeatAnswer& answer);
    /// Records the application's exception in the EventPage, for the next process.
    void on_stopped();
    void on_load_failed(std::uint64_t snapshot, const std::string& why);
    void describe(BuildReport& to) const;

    /// Whether any call is known to fail. If not, the stops_ functions below return false.
    [[nodiscard]] bool is_wary() const { return !witnessed_.empty(); }
    /// These three functions return whether the replica must not take that step. If so, obstacle() names the
    /// call.
    [[nodiscard]] bool stops_before(std::span<const std::byte> entry);
    [[nodiscard]] bool stops_before_live();
    /// `snapshot` is the index of the snapshot that the replica is about to load, if any.
    [[nodiscard]] bool stops_start(std::optional<std::uint64_t> snapshot);
    /// The call before which the replica is parked. It is empty if the follower is parked only for another
    /// application.
    [[nodiscard]] const Fault& obstacle() const { return obstacle_; }
    /// Whether the replica has ended by a fault of its application.
    [[nodiscard]] bool has_failed() const { return failed_load_ || replica_.guard().thrown().fault; }

  private:
    [[nodiscard]] bool is_over(const Fault& fault) const;
    [[nodiscard]] bool stop_if(const std::function<bool(const Fault&)>& is_next);

    FollowerServices& shared_;
    Replica& replica_;
    const Registration& registration_;
    const std::function<void()> on_news_;
    bool is_heeded_ = false;  ///< The leader supports parking, so it can also release a parked replica.
    std::vector<Fault> witnessed_;
    Fault obstacle_;
    Fault failed_load_;
};

}  // namespace fulmar::sequencer
