/// What a sequencer's leader takes from a tenant (lib/decisions/0138). No refusal here tells of another's
/// gateway, or lists the applications.
/// threads: the member's thread, while it leads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "cluster_member/client_sessions.h"
#include "fulmar/controlled_action.h"
#include "health/trouble.h"
#include "sequencer/leader/options.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

inline constexpr const char* kReachAdvice =
    "ask the cluster's operator for its applications; see \"Name a tenant's applications\" in CHANGELOG.md";

class TenantRules {
  public:
    using Session = cluster::ClientSessions::Session;

    /// All three outlive it.
    TenantRules(const LeaderOptions& options, cluster::ClientSessions& sessions, const OrderState& applied)
        : options_(options), sessions_(sessions), applied_(applied) {}

    /// Returns whether the message may go on. It refuses a wrong opening, and ends the session for the rest.
    [[nodiscard]] bool admit(std::span<const std::byte> message, const LinkPeer& tenant);
    /// Returns nothing if the session's tenant may have one more name, and kContinue after a refusal.
    /// opening: how many names have an opening that is not applied yet.
    [[nodiscard]] std::optional<ControlledAction> limit_names(
        const Session& session, std::uint64_t open_id, std::size_t opening);

    /// Finds the troubles again, at most once a second.
    void watch(Instant now);
    /// One for each ordinary gateway that has a name with a connected tenant's prefix.
    [[nodiscard]] const health::Troubles& troubles() const { return troubles_; }

  private:
    /// Ends the session, and returns false, unless the source is one of its tenant's gateways.
    [[nodiscard]] bool admit_source(Session& session, SourceId id);
    [[nodiscard]] bool admit_opening(const sbe::Decoder<Opened>& opening, const LinkPeer& tenant);

    const LeaderOptions& options_;
    cluster::ClientSessions& sessions_;
    const OrderState& applied_;
    Instant due_;
    health::Troubles troubles_;
};

}  // namespace fulmar::sequencer
