/// All that the decisions about retention depend on, at one moment.
/// threads: values. It refers to the member's state, so it lasts for one call.  units: bytes, ns since 1970
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>

#include "cluster/backup_claims.h"
#include "fulmar/time.h"
#include "sequencer/order/claims.h"
#include "sequencer/retention/application_logins.h"
#include "sequencer/retention/log_limits.h"
#include "sequencer/retention/registered_replicas.h"

namespace fulmar::sequencer {

inline constexpr Duration kDefaultRetention = seconds(24 * 3600);

struct KnownDoubt {
    ApplicationId application = 0;
    Doubt doubt;
    Instant since;  ///< when this leader has learnt of it
};

struct RetentionInputs {
    const OrderState& order;
    const Claims& claims;
    const RegisteredReplicas& replicas;
    std::span<const cluster::BackupClaim> backups{};
    std::span<const KeptSnapshot> lost{};  ///< The log lists them, but no voter holds them.
    std::span<const KnownDoubt> doubts{};  ///< Only the leader has any.
    Instant now{};
    std::int64_t begin = 0;     ///< where this member's log begins
    std::int64_t released = 0;  ///< the released position, counting an entry that is not applied yet
    std::int64_t end = 0;       ///< how far the log is applied
    LogLimits limits{};
    Duration retention = kDefaultRetention;
    const ApplicationLogins* logins = nullptr;

    /// Every member keeps the log from this position on.
    [[nodiscard]] std::int64_t safe_from() const { return std::max(begin, released); }
    [[nodiscard]] bool is_lost(const KeptSnapshot& snapshot) const {
        return std::ranges::find(lost, snapshot) != lost.end();
    }
    /// Returns the open hand-over or the last one if it has taken the snapshot, or else null.
    [[nodiscard]] const RuleChange* hand_over_of(const KeptSnapshot& snapshot) const {
        if (const ClaimedApplication* owner = claims.find(snapshot.application)) {
            for (const RuleChange* change : {owner->rules.hand_over(), owner->rules.last_switch()}) {
                if (change != nullptr && change->hands_over_at(snapshot.place)) {
                    return change;
                }
            }
        }
        return nullptr;
    }
    /// Returns null unless the snapshot is doubted.
    [[nodiscard]] const KnownDoubt* doubt_of(const KeptSnapshot& snapshot) const {
        const auto found = std::ranges::find_if(doubts, [&snapshot](const KnownDoubt& each) {
            return each.application == snapshot.application && each.doubt.covers(snapshot);
        });
        if (found != doubts.end() && found->doubt.shown_at <= snapshot.place.index &&
            hand_over_of(snapshot) != nullptr) {
            return nullptr;  // A tie at this index has been decided since.
        }
        return found == doubts.end() ? nullptr : &*found;
    }
    /// How often the leader records in the log that a version is in use.
    [[nodiscard]] Duration seen_interval() const {
        return std::clamp(nanoseconds(retention.ns / 8), seconds(1), seconds(3600));
    }
    /// Whether something that was last recorded at this time may have been seen within `retention`.
    [[nodiscard]] bool is_recent(std::int64_t seen_ns) const {
        return seen_ns != 0 && order.time_ns() - seen_ns - seen_interval().ns <= retention.ns;
    }
    /// Returns the source under which the application writes, or null.
    [[nodiscard]] const SourceState* source_of(const ClaimedApplication& application) const {
        const SourceState* source = order.find(application.name);
        return source != nullptr && source->kind == SourceKind::kGroup ? source : nullptr;
    }
    /// Whether the application is held or evenly disputed. Nobody knows then which replica is right.
    [[nodiscard]] bool is_disputed(const ClaimedApplication& application) const {
        const SourceState* source = source_of(application);
        return source != nullptr && source->dispute.verdict() != Dispute::Verdict::kNone;
    }
};

}  // namespace fulmar::sequencer
