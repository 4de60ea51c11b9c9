/// The fields of a RuleChange, which entries, snapshots and answers share.
/// threads: values.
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
          sbe::Value<"ACCEPTED", ChangeKind::kAccepted>, sbe::Value<"ABANDONED", ChangeKind::kAbandoned>> {};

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
        .template set<"kind">(change.kind);
}

template <class View>
[[nodiscard]] RuleChange change_of(const View& from) {
    return {.kind = from.template get<"kind">(),
        .from = from.template get<"fromVersion">(),
        .to = from.template get<"toVersion">(),
        .index = from.template get<"atIndex">(),
        .position = from.template get<"position">(),
        .logged_at = from.template get<"loggedAt">()};
}

}  // namespace fulmar::sequencer
