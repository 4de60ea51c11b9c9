/// The SBE fields that describe a kept snapshot (kept_snapshot.h), for all messages that name one. They use
/// the field ids 50 to 60.
/// threads: pure functions.
#pragma once

#include "fulmar/sbe/encoder.h"
#include "sequencer/order/kept_snapshot.h"

namespace fulmar::sequencer {

/// Instantiates `Owner` with the fields, which is how a message or a group includes them.
template <template <class...> class Owner>
using WithSnapshotFields = Owner<sbe::Field<"position", 50, std::int64_t>,
    sbe::Field<"atIndex", 51, std::uint64_t>, sbe::Field<"atTime", 52, std::int64_t>,
    sbe::Field<"atTerm", 53, std::int64_t>, sbe::Field<"historyHigh", 54, std::uint64_t>,
    sbe::Field<"historyLow", 55, std::uint64_t>, sbe::Field<"stateHash", 56, std::uint64_t>,
    sbe::Field<"length", 57, std::uint64_t>, sbe::Field<"checksum", 58, std::uint64_t>,
    sbe::Field<"application", 59, std::uint32_t>, sbe::Field<"version", 60, std::uint32_t>>;

template <class Encoder>
void put_snapshot(Encoder&& to, const KeptSnapshot& snapshot) {
    to.template set<"position">(snapshot.place.position)
        .template set<"atIndex">(snapshot.place.index)
        .template set<"atTime">(snapshot.place.time_ns)
        .template set<"atTerm">(snapshot.term)
        .template set<"historyHigh">(snapshot.history_high)
        .template set<"historyLow">(snapshot.history_low)
        .template set<"stateHash">(snapshot.state_hash)
        .template set<"length">(snapshot.length)
        .template set<"checksum">(snapshot.checksum)
        .template set<"application">(snapshot.application)
        .template set<"version">(snapshot.version);
}

template <class View>
[[nodiscard]] KeptSnapshot snapshot_of(const View& from) {
    return {.application = from.template get<"application">(),
        .version = from.template get<"version">(),
        .place = {from.template get<"position">(), from.template get<"atIndex">(),
            from.template get<"atTime">()},
        .term = from.template get<"atTerm">(),
        .history_high = from.template get<"historyHigh">(),
        .history_low = from.template get<"historyLow">(),
        .state_hash = from.template get<"stateHash">(),
        .length = from.template get<"length">(),
        .checksum = from.template get<"checksum">()};
}

}  // namespace fulmar::sequencer
