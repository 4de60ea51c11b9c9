/// All inputs of the decisions about retention, at one moment.
/// threads: the member's thread. The struct refers to the member's state, so it is valid for only one call.
/// units: bytes, ns since 1970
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
    Instant since;  ///< when this leader learned of the doubt
};

struct RetentionInputs {
    const OrderState& order;
    const Claims& claims;
    const RegisteredReplicas& replicas;
    std::span<const cluster::BackupClaim> backups{};
    std::span<const KeptSnapshot> lost{};  ///< snapshots that the log lists, but no voter holds
    std::span<const KnownDoubt> doubts{};  ///< empty except on the leader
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
    /// Returns the open hand-over or the last switch if the snapshot was taken at its place, and otherwise
    /// null.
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
    /// Returns the doubt that covers the snapshot, or null.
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
    /// Whether a version that the log last recorded at `seen_ns` may have been in use within `retention`.
    [[nodiscard]] bool is_recent(std::int64_t seen_ns) const {
        return seen_ns != 0 && order.time_ns() - seen_ns - seen_interval().ns <= retention.ns;
    }
    /// Returns the source under which the application writes, or null.
    [[nodiscard]] const SourceState* source_of(const ClaimedApplication& application) const {
        const SourceState* source = order.find(application.name);
        return source != nullptr && source->kind == SourceKind::kGroup ? source : nullptr;
    }
    /// Whether at least as many of the application's replicas differ from the order as agree with it. It is
    /// then unknown which replica is right.
    [[nodiscard]] bool is_disputed(const ClaimedApplication& application) const {
        const SourceState* source = source_of(application);
        return source != nullptr && source->dispute.verdict() != Dispute::Verdict::kNone;
    }
};

}  // namespace fulmar::sequencer
