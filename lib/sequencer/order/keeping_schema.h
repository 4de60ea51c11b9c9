/// The entries of a sequencer's log that record which snapshots and how much log the members keep
/// (lib/decisions/0050). The class Claims (claims.h) applies them.
///
/// They need level 2 of the log. They take no index in the order, so readers of older builds can skip them.
/// The leader appends a Tick after each one, so that tools can identify the entry by that Tick's index.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "sequencer/order/caution.h"
#include "sequencer/order/kept_snapshot_fields.h"
#include "sequencer/order/rule_fields.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

struct KeepingSchema : sbe::Schema<"fulmar.sequencer.keeping", 7112, 1,
                           sbe::Description<"The entries of a sequencer's log that say what is kept.">> {};

/// Whether a replica writes. The values are ranked: members remember the highest role in each group.
enum class ReplicaRole : std::uint8_t {
    kObserver = 0,  ///< The replica never writes.
    kStandby = 1,   ///< The replica writes once an operator promotes it.
    kWriter = 2,
};
struct ReplicaRoleType
    : sbe::Enum<"ReplicaRole", ReplicaRole, sbe::Value<"OBSERVER", ReplicaRole::kObserver>,
          sbe::Value<"STANDBY", ReplicaRole::kStandby>, sbe::Value<"WRITER", ReplicaRole::kWriter>> {};

using ApplicationField = sbe::Field<"application", 4, std::uint32_t>;
using VersionField = sbe::Field<"version", 5, std::uint32_t>;

/// Records that an application has a replica of this version. The application's first such entry assigns its
/// id and its starting place (firstPosition, firstIndex, firstTime). The leader repeats the entry
/// periodically, to record that the version is still in use.
/// fromStart: 1 if the replica uses no snapshots, and so needs all of the log from that starting place on.
/// principal: the only principal that may run the application. If it is empty, anybody may.
struct Registered
    : sbe::Message<KeepingSchema, "Registered", 1, TermField, TimeField, ApplicationField, VersionField,
          sbe::Field<"role", 6, ReplicaRoleType>, sbe::Field<"fromStart", 7, std::uint8_t>,
          sbe::Field<"firstPosition", 8, std::int64_t>, sbe::Field<"firstIndex", 9, std::uint64_t>,
          sbe::Field<"firstTime", 10, std::int64_t>, sbe::Data<"name", 11, sbe::VarAscii>,
          sbe::Data<"replica", 12, sbe::VarAscii>, sbe::Data<"principal", 13, sbe::VarBytes>> {};

template <class... Fields>
using SnapshotKeptWith = sbe::Message<KeepingSchema, "SnapshotKept", 2, TermField, TimeField, Fields...>;
/// A quorum of members holds this snapshot, synced and checked.
struct SnapshotKept : WithSnapshotFields<SnapshotKeptWith> {};

enum class DropCause : std::uint8_t {
    kThinned = 0,    ///< Newer snapshots replace this one, or the log after it is released.
    kWithdrawn = 1,  ///< The snapshot is wrong: an operator has withdrawn it, or its replica had diverged.
};
struct DropCauseType : sbe::Enum<"DropCause", DropCause, sbe::Value<"THINNED", DropCause::kThinned>,
                           sbe::Value<"WITHDRAWN", DropCause::kWithdrawn>> {};

/// The members remove the snapshot that this version of the application has taken at atIndex.
struct SnapshotDropped
    : sbe::Message<KeepingSchema, "SnapshotDropped", 3, TermField, TimeField, ApplicationField, VersionField,
          sbe::Field<"atIndex", 6, std::uint64_t>, sbe::Field<"cause", 7, DropCauseType>> {};

/// Records that this version of an application produces no usable snapshots, because its `take_snapshot`
/// seems to be a stub. The next snapshot of that version ends it.
struct SnapshotsUnusable : sbe::Message<KeepingSchema, "SnapshotsUnusable", 4, TermField, TimeField,
                               ApplicationField, VersionField, sbe::Data<"reason", 6, sbe::VarUtf8>> {};

/// An operator has retired the application or gateway of this name, so the members keep nothing for it any
/// more. If the name has writers, the leader halts them before it logs this entry.
struct Retired
    : sbe::Message<KeepingSchema, "Retired", 5, TermField, TimeField, sbe::Data<"name", 4, sbe::VarAscii>> {};

/// The members may remove the log before this place, which is given as a log position, an index and a time.
struct Released : sbe::Message<KeepingSchema, "Released", 6, TermField, TimeField,
                      sbe::Field<"position", 4, std::int64_t>, sbe::Field<"atIndex", 5, std::uint64_t>,
                      sbe::Field<"atTime", 6, std::int64_t>> {};

template <class... Fields>
using RuleChangedWith = sbe::Message<KeepingSchema, "RuleChanged", 7, TermField, TimeField, ApplicationField,
    Fields..., sbe::Data<"name", 6, sbe::VarAscii>, sbe::Data<"reason", 7, sbe::VarUtf8>>;
/// Records a change of an application's rules, such as a switch (rules.h). It needs level 3 of the log.
/// name: the application's name.  reason: only a change that cancels a hand-over has one, and it says why.
struct RuleChanged : WithRuleFields<RuleChangedWith> {};

/// An operator has limited the messages of a gateway or a tenant. It needs level 6 of the log.
/// rate: messages a second. 0 refuses all of them, and kNoLimit removes the limit.
/// application: the limit holds only for messages to this one. If it is empty, the limit holds for all
/// others.
struct Limited
    : sbe::Message<KeepingSchema, "Limited", 8, TermField, TimeField, sbe::Field<"rate", 4, std::int64_t>,
          sbe::Data<"name", 5, sbe::VarAscii>, sbe::Data<"application", 6, sbe::VarAscii>> {};

template <class... Fields>
using CautionChangedWith =
    sbe::Message<KeepingSchema, "CautionChanged", 9, TermField, TimeField, ApplicationField, Fields...>;
/// Replaces the application's Caution (caution.h). It needs level 7 of the log.
struct CautionChanged : WithCautionFields<CautionChangedWith> {};

/// The entries above, sorted by template id.
using KeepingEntries = sbe::Messages<Registered, SnapshotKept, SnapshotDropped, SnapshotsUnusable, Retired,
    Released, RuleChanged, Limited, CautionChanged>;

}  // namespace fulmar::sequencer
