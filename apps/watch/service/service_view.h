/// Gathers and judges the view of a service that `fulmar status`, `fulmar top` and a member's page show
/// (lib/decisions/0143).
/// threads: a ServiceView is a value. The functions run on the thread that owns the line.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "apps/watch/service/latency.h"
#include "apps/watch/service/member_facts.h"
#include "apps/watch/service/order_view.h"
#include "apps/watch/service/parties.h"
#include "apps/watch/service/zones.h"
#include "health/verdict.h"

namespace fulmar::watch {

/// Of the gateways that are gone, a view keeps so many of those that wrote last.
inline constexpr int kGoneGatewaysShown = 100;

/// All of it comes from one member.
struct ServiceView {
    health::Verdict verdict{};
    health::Reader reader{};
    std::optional<MemberStatus> member{};  ///< It is empty if no member answers.
    std::optional<OrderStatus> order{};    ///< It is empty for a plain cluster too.
    std::vector<Party> parties{};
    std::vector<ZoneStatus> zones{};
    ClusterFacts facts{};
    Latencies latencies{};
    std::optional<std::int32_t> asked{};  ///< the member that got the questions, and may have passed them on
    bool is_leaders = false;
    std::string note{};  ///< This sentence says why it is not the leader's view. Silence needs none.
    Duration age{};
};

/// The member on the reader's machine.
struct LocalMember {
    std::int32_t id = 0;
    std::string dir{};  ///< its driver's
};

/// Returns the leader's view, or else the own view of the line's member, which has no troubles of
/// applications and gateways. local: null if the reader is elsewhere. Otherwise a follower passes the
/// questions on to its leader, and remedies use this directory.
/// errors: the line's.
[[nodiscard]] CallResult<ServiceView> view_service(
    StatusSource& line, RateMeter& rate, const LocalMember* local);

/// Returns a trouble if two of these members lead different histories, and neither is suspended. Members
/// cannot see that while the line between them is cut.
[[nodiscard]] std::optional<health::Trouble> two_leaders_among(
    const std::map<std::int32_t, MemberStatus>& heard);

/// text: who does not answer, and what helps.
[[nodiscard]] health::Verdict verdict_of_silence(const std::string& text);

}  // namespace fulmar::watch
