/// The request by which a backup learns the registered applications and their kept snapshots. It is a bulk
/// visit to the leader, and needs a login.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "fulmar/sbe/description.h"
#include "sequencer/order/kept_snapshot_fields.h"

namespace fulmar::sequencer {

/// This schema shares its id with the cluster's BackupSchema, which uses the template ids 1 to 4.
struct BackupListSchema : sbe::Schema<"fulmar.sequencer.backup", 7119, 1,
                              sbe::Description<"A backup's request for the applications.">> {};

/// Asks for the applications from the id `first` on.
struct ListApplications
    : sbe::Message<BackupListSchema, "ListApplications", 5, sbe::Field<"historyHigh", 1, std::uint64_t>,
          sbe::Field<"historyLow", 2, std::uint64_t>, sbe::Field<"first", 3, std::uint32_t>> {};

template <class... Fields>
using ListedSnapshotsWith = sbe::Group<"snapshots", 11, Fields...>;

/// One page of the list.
/// next: the `first` for the next request, or 0 if the list is complete.
struct ApplicationList
    : sbe::Message<BackupListSchema, "ApplicationList", 6, sbe::Field<"appliedPosition", 1, std::int64_t>,
          sbe::Field<"next", 2, std::uint32_t>,
          sbe::Group<"applications", 3, sbe::Field<"id", 4, std::uint32_t>,
              sbe::Field<"firstPosition", 5, std::int64_t>, sbe::Field<"firstIndex", 6, std::uint64_t>,
              sbe::Field<"firstTime", 7, std::int64_t>, sbe::Field<"isRequired", 8, std::uint8_t>,
              sbe::Field<"takesSnapshots", 9, std::uint8_t>, sbe::Data<"name", 10, sbe::VarAscii>>,
          WithSnapshotFields<ListedSnapshotsWith>> {};

}  // namespace fulmar::sequencer
