/// Tells the members that a standby runs, so that operators see whether a fail-over would work.
///
/// A standby has no session and does not know who leads, so the beacon sends a Standby message to every
/// member. The beacon has streams of its own. While a member of an earlier build is suspended, it leaves
/// Standby messages unread, and on a shared stream they would block all later messages.
/// threads: single-threaded.
/// errors: none, since the standby works without the beacon.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "cluster_client/endpoints.h"
#include "cluster_client/ingress.h"
#include "fulmar/client.h"
#include "fulmar/sequencer.h"
#include "sequencer/application/replica.h"

namespace fulmar::sequencer {

class StandbyBeacon {
  public:
    /// The replica outlives the beacon.
    StandbyBeacon(Client& client, const FollowerOptions& options, const Replica& replica,
        std::shared_ptr<const cluster_client::KnownMembers> known);

    /// applied: the last index that the standby has handled, or 0 until it has caught up.
    void poll(Instant now, std::uint64_t applied) {
        if (now >= send_at_) [[unlikely]] {
            send(now, applied);
        }
    }

  private:
    void send(Instant now, std::uint64_t applied);

    const Replica& replica_;
    const std::string name_;
    const std::shared_ptr<const cluster_client::KnownMembers> known_;
    std::uint64_t known_changes_ = 0;
    std::unique_ptr<cluster_client::Ingress> ingress_;  ///< Null if the list of members is malformed.
    Instant send_at_{};
};

}  // namespace fulmar::sequencer
