/// Keeps one replica from the calls that have ended earlier processes of its build (lib/decisions/0086).
///
/// It parks the follower before an entry of the log or before on_live. It holds back a start that has died.
/// It lets the replica run without take_snapshot or a hash.
/// threads: the follower's.
#pragma once

#include <functional>

#include "sequencer/client/replica/follower_services.h"

namespace fulmar::sequencer {

class ReplicaParking {
  public:
    /// `on_news` is called when the leader should hear describe() at once.
    ReplicaParking(FollowerServices& shared, Replica& replica, const Registration& registration,
        std::function<void()> on_news)
        : shared_(shared), replica_(replica), registration_(registration), on_news_(std::move(on_news)) {}

    /// Call it after the registration has taken the answer. It applies skips and `continue`.
    void on_answer(const HeartbeatAnswer& answer);
    /// Remembers the replica's exception for the next process.
    void on_stopped();
    void on_load_failed(std::uint64_t snapshot, const std::string& why);
    void describe(BuildReport& to) const;

    /// Whether the questions below may be answered with true.
    [[nodiscard]] bool is_wary() const { return !witnessed_.empty(); }
    /// These three return whether the replica must not take that step. It then has an obstacle().
    [[nodiscard]] bool stops_before(std::span<const std::byte> entry);
    [[nodiscard]] bool stops_before_live();
    /// snapshot: the index of the one that it is about to load, if any.
    [[nodiscard]] bool stops_start(std::optional<std::uint64_t> snapshot);
    /// The call before which it waits. It is empty if it waits only for another application.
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
    bool is_heeded_ = false;  ///< A leader has answered that can end a replica's wait.
    std::vector<Fault> witnessed_;
    Fault obstacle_;
    Fault failed_load_;
};

}  // namespace fulmar::sequencer
