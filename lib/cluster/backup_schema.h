/// The requests by which a backup keeps its claim on the log (lib/decisions/0053). They are visits to the
/// leader, and need a login.
///
/// Each request is answered at once by a BackupList, which shows the claims that the leader has applied. The
/// visitor repeats its request until the list shows the change.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "fulmar/sbe/description.h"

namespace fulmar::cluster {

struct BackupSchema : sbe::Schema<"fulmar.cluster.backup", 7119, 3,
                          sbe::Description<"The requests of backups, and their answers.">> {};

/// A backup reports that it has copied the log up to `position`. The leader logs this as a BackupReached.
/// historyHigh, historyLow: the id of the history that the backup copies.  name: the backup's name.
/// head: the hash of the backup's newest manifest.  expected: the `head` that the log last recorded for this
/// name, or empty if the name has no claim. The leader logs the report only if `expected` is right, so that
/// two backups with the same name cannot overwrite each other's claim.
/// goesOn: 1 if the backup runs continuously, 0 if it ends when it has caught up.  gaps: those that it has
/// not pruned.
struct ReportBackup
    : sbe::Message<BackupSchema, "ReportBackup", 1, sbe::Field<"historyHigh", 1, std::uint64_t>,
          sbe::Field<"historyLow", 2, std::uint64_t>, sbe::Field<"position", 3, std::int64_t>,
          sbe::Field<"goesOn", 7, std::uint8_t, sbe::Since<2>>,
          sbe::Field<"gaps", 8, std::uint32_t, sbe::Since<3>>, sbe::Data<"name", 4, sbe::VarUtf8>,
          sbe::Data<"head", 5, sbe::VarBytes>, sbe::Data<"expected", 6, sbe::VarBytes>> {};

/// Asks the leader to end a backup's claim. Only an admin may ask.
struct RetireBackup : sbe::Message<BackupSchema, "RetireBackup", 2, sbe::Data<"name", 1, sbe::VarUtf8>> {};

struct ListBackups : sbe::Message<BackupSchema, "ListBackups", 3> {};

/// The answer to each of these requests. `backups` lists the backups' claims, with the fields of BackupClaim.
struct BackupList
    : sbe::Message<BackupSchema, "BackupList", 4, sbe::Field<"historyHigh", 1, std::uint64_t>,
          sbe::Field<"historyLow", 2, std::uint64_t>, sbe::Field<"appliedPosition", 3, std::int64_t>,
          sbe::Group<"backups", 4, sbe::Field<"position", 5, std::int64_t>,
              sbe::Field<"timeNs", 6, std::int64_t>, sbe::Data<"name", 7, sbe::VarUtf8>,
              sbe::Data<"head", 8, sbe::VarBytes>>> {};

// The template ids 5 and 6 are taken by the messages of sequencer/order/application_list.h.

}  // namespace fulmar::cluster
