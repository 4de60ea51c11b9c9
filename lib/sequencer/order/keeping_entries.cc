#include "sequencer/order/keeping_entries.h"

#include "sequencer/order/encoded.h"

namespace fulmar::sequencer {
namespace {

template <class M, class Fill>
std::vector<std::byte> stamped(EntryStamp stamp, std::size_t variable_length, Fill&& fill) {
    return encoded<M>(variable_length, [&](sbe::Encoder<M>& to) {
        to.template set<"leadershipTerm">(stamp.term).template set<"time">(stamp.time_ns);
        fill(to);
    });
}

}  // namespace

std::vector<std::byte> registered_entry(EntryStamp stamp, const NewApplication& registration) {
    const std::size_t length =
        registration.name.size() + registration.replica.size() + registration.principal.size();
    return stamped<Registered>(stamp, length, [&](sbe::Encoder<Registered>& to) {
        to.set<"application">(registration.application)
            .set<"version">(registration.version)
            .set<"role">(registration.role)
            .set<"fromStart">(registration.from_start ? 1 : 0)
            .set<"firstPosition">(registration.first.position)
            .set<"firstIndex">(registration.first.index)
            .set<"firstTime">(registration.first.time_ns)
            .data<"name">(registration.name)
            .data<"replica">(registration.replica)
            .data<"principal">(registration.principal);
    });
}

std::vector<std::byte> kept_entry(EntryStamp stamp, const KeptSnapshot& snapshot) {
    return stamped<SnapshotKept>(
        stamp, 0, [&](sbe::Encoder<SnapshotKept>& to) { put_snapshot(to, snapshot); });
}

std::vector<std::byte> dropped_entry(EntryStamp stamp, const KeptSnapshot& snapshot, DropCause cause) {
    return stamped<SnapshotDropped>(stamp, 0, [&](sbe::Encoder<SnapshotDropped>& to) {
        to.set<"application">(snapshot.application)
            .set<"version">(snapshot.version)
            .set<"atIndex">(snapshot.place.index)
            .set<"cause">(cause);
    });
}

std::vector<std::byte> unusable_entry(
    EntryStamp stamp, ApplicationId application, std::uint32_t version, std::string_view reason) {
    return stamped<SnapshotsUnusable>(stamp, reason.size(), [&](sbe::Encoder<SnapshotsUnusable>& to) {
        to.set<"application">(application).set<"version">(version).data<"reason">(reason);
    });
}

std::vector<std::byte> retired_entry(EntryStamp stamp, std::string_view name) {
    return stamped<Retired>(stamp, name.size(), [name](sbe::Encoder<Retired>& to) { to.data<"name">(name); });
}

std::vector<std::byte> limited_entry(
    EntryStamp stamp, std::string_view name, std::string_view application, std::int64_t rate) {
    return stamped<Limited>(stamp, name.size() + application.size(), [&](sbe::Encoder<Limited>& to) {
        to.set<"rate">(rate).data<"name">(name).data<"application">(application);
    });
}

std::vector<std::byte> caution_entry(EntryStamp stamp, ApplicationId application, const Caution& caution) {
    return stamped<CautionChanged>(stamp, caution.variable_length(), [&](sbe::Encoder<CautionChanged>& to) {
        to.set<"application">(application);
        put_caution(to, caution);
    });
}

std::vector<std::byte> released_entry(EntryStamp stamp, const Place& place) {
    return stamped<Released>(stamp, 0, [&](sbe::Encoder<Released>& to) {
        to.set<"position">(place.position).set<"atIndex">(place.index).set<"atTime">(place.time_ns);
    });
}

std::vector<std::byte> rule_entry(EntryStamp stamp, ApplicationId application, std::string_view name,
    const RuleChange& change, std::string_view reason) {
    return stamped<RuleChanged>(stamp, name.size() + reason.size(), [&](sbe::Encoder<RuleChanged>& to) {
        put_change(to, change);
        to.set<"application">(application).data<"name">(name).data<"reason">(reason);
    });
}

}  // namespace fulmar::sequencer
