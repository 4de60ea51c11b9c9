/// The sequencer's settings, and the functions that install the sequencer in a cluster member.
/// threads: plain values, with no shared state.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster_member/options.h"
#include "fulmar/time.h"
#include "sequencer/retention/application_logins.h"

namespace fulmar::sequencer {

/// What happens to an application if as many of its replicas differ from the order as agree with it.
enum class OnDivergence : std::uint8_t {
    kContinue = 0,  ///< The replicas that agree with the order continue.
    kHold = 1,      ///< It waits for an operator.
};

struct LeaderOptions {
    /// Claims and `retention` hold at most this much log.  units: bytes
    std::int64_t log_max = std::int64_t{16} << 30;
    /// Gateways wait when the order is this many messages ahead of an application that answers. 0: never.
    std::int64_t lead_max = 65'536;
    /// Gateways' messages wait this long for an application without a replica. Then they are refused.
    Duration away_max = seconds(1);
    /// It is the same on all members, because any of them may lead.
    OnDivergence on_divergence = OnDivergence::kHold;
    /// How long the log is kept beyond claims, where there is room. If it is not set, that is 24 hours, and
    /// an alarm says that less is kept only while there is no backup.
    std::optional<Duration> retention{};
    /// Only these applications may begin to write. Empty: all may.
    std::vector<std::string> applications{};
    /// Only the named login may run each of these applications, also after a halt.
    ApplicationLogins logins{};
    /// Says whether a tenant's driver may write to an application. If it is not set, all may write to all.
    std::function<bool(std::string_view tenant, std::string_view application)> tenant_reaches{};
    /// So much work may wait for an application beyond one round trip. 0: only `lead_max` limits that.
    Duration queue_time = milliseconds(100);
    /// A replica is asked for a quick-start snapshot when a restart would repeat so much work. With 0, no
    /// recovery counts as slow either. If it is not set, only that warning remains.
    std::optional<Duration> recovery_time = seconds(10);

    [[nodiscard]] bool reaches(std::string_view tenant, std::string_view application) const {
        return !tenant_reaches || tenant_reaches(tenant, application);
    }
    [[nodiscard]] bool lists(std::string_view name) const {
        return applications.empty() || std::ranges::find(applications, name) != applications.end();
    }
};

/// Makes the member part of a sequencer.
void install(cluster::MemberOptions& member, const LeaderOptions& options);
/// Lets a member whose sequencer is not enabled still apply a sequencer's log and snapshots. So a wrong
/// setting loses no state, and operators are told what is missing.
void install_disabled(cluster::MemberOptions& member, const LeaderOptions& options);

}  // namespace fulmar::sequencer
