/// The SBE fields that hold a RuleChange in log entries, members' snapshots and answers to heartbeats.
/// threads: plain values, with no shared state.
#pragma once

#include "fulmar/sbe/description.h"
#include "fulmar/sbe/value.h"
#include "sequencer/order/rules.h"

namespace fulmar::sequencer {

struct ChangeKindType
    : sbe::Enum<"ChangeKind", ChangeKind, sbe::Value<"ADOPTED", ChangeKind::kAdopted>,
          sbe::Value<"IN_PLACE", ChangeKind::kInPlace>, sbe::Value<"BEGUN", ChangeKind::kBegun>,
          sbe::Value<"DONE", ChangeKind::kDone>, sbe::Value<"CANCELLED", ChangeKind::kCancelled>,
          sbe::Value<"SKIPPED", ChangeKind::kSkipped>, sbe::Value<"OPTIONAL", ChangeKind::kOptional>,
          sbe::Value<"REQUIRED", ChangeKind::kRequired>,
          sbe::Value<"TIMER_SKIPPED", ChangeKind::kTimerSkipped>,
          sbe::Value<"ACCEPTED", ChangeKind::kAccepted>, sbe::Value<"ABANDONED", ChangeKind::kAbandoned>,
          sbe::Value<"PARKED_IN_PLACE", ChangeKind::kParkedInPlace>,
          sbe::Value<"PARKED_BEGUN", ChangeKind::kParkedBegun>,
          sbe::Value<"PARKED_DONE", ChangeKind::kParkedDone>,
          sbe::Value<"PARKED_CANCELLED", ChangeKind::kParkedCancelled>> {};

/// The offset from an ordinary ChangeKind to its parked form. Parked switches have their own kinds on the
/// wire, so that a released reader does not mistake them for ordinary ones.
inline constexpr int kParkedKinds =
    static_cast<int>(ChangeKind::kParkedInPlace) - static_cast<int>(ChangeKind::kInPlace);

template <template <class...> class Holder>
using WithRuleFields =
    Holder<sbe::Field<"atIndex", 41, std::uint64_t>, sbe::Field<"position", 42, std::int64_t>,
        sbe::Field<"loggedAt", 43, std::int64_t>, sbe::Field<"fromVersion", 44, std::uint32_t>,
        sbe::Field<"toVersion", 45, std::uint32_t>, sbe::Field<"kind", 46, ChangeKindType>>;

template <class To>
void put_change(To&& to, const RuleChange& change) {
    to.template set<"atIndex">(change.index)
        .template set<"position">(change.position)
        .template set<"loggedAt">(change.logged_at)
        .template set<"fromVersion">(change.from)
        .template set<"toVersion">(change.to)
        .template set<"kind">(
            static_cast<ChangeKind>(static_cast<int>(change.kind) + (change.is_parked ? kParkedKinds : 0)));
}

template <class View>
[[nodiscard]] RuleChange change_of(const View& from) {
    const ChangeKind kind = from.template get<"kind">();
    const bool is_parked = kind >= ChangeKind::kParkedInPlace && kind <= ChangeKind::kParkedCancelled;
    return {.kind = static_cast<ChangeKind>(static_cast<int>(kind) - (is_parked ? kParkedKinds : 0)),
        .from = from.template get<"fromVersion">(),
        .to = from.template get<"toVersion">(),
        .index = from.template get<"atIndex">(),
        .position = from.template get<"position">(),
        .logged_at = from.template get<"loggedAt">(),
        .is_parked = is_parked};
}

}  // namespace fulmar::sequencer
