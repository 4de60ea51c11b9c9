/// A member's only service, which runs in another process: its *container* (lib/decisions/0158). It sees each
/// entry before the replicated state does, and answers later.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "cluster_member/outside_authenticator.h"
#include "fulmar/cluster_service.h"
#include "fulmar/time.h"
#include "health/member_health.h"

namespace fulmar::cluster {

/// A leader writes this into its term's first event.
struct TermMark {
    /// The event's appVersion, by which the service knows a log as its own. It is 0 only without a container.
    std::int32_t number = 0;
    std::span<const std::byte> record{};  ///< It follows the event.
};

class ExternalService : public ClusterService {
  public:
    /// Offers the next committed entry, which ends at `end`. After false, the same one is offered again.
    [[nodiscard]] virtual bool offer(std::span<const std::byte> entry, std::int64_t end) = 0;

    // These three are called like those of a Layer.
    virtual int poll(Instant now) = 0;
    [[nodiscard]] virtual Result<int> do_chores(Instant now) = 0;
    [[nodiscard]] virtual Instant next_due(Instant now) const = 0;

    /// It is null if the member's own logins decide who gets a session.
    [[nodiscard]] virtual OutsideAuthenticator* authenticator() = 0;
    [[nodiscard]] virtual TermMark mark() const = 0;
    /// Clients' messages wait in their streams while this holds.
    [[nodiscard]] virtual bool is_behind() const = 0;
    /// Returns whether the member stores its own snapshot, or else fetches another's. It is empty where the
    /// member's role decides.
    [[nodiscard]] virtual std::optional<bool> stores_snapshot() const = 0;
    /// Sets the facts about the container. Unless its state is kFine, the member does not campaign, and
    /// passes the lead on.
    virtual void describe(MemberHealth& health) const = 0;
};

}  // namespace fulmar::cluster
