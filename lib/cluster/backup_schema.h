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

struct BackupSchema : sbe::Schema<"fulmar.cluster.backup", 7119, 2,
                          sbe::Description<"The requests of backups, and their answers.">> {};

/// A backup reports that it has the log up to `position`, and asks the leader to log that as a BackupReached.
/// head: the hash of the backup's newest manifest.
/// expected: the head that the backup's claim has now, or empty if there is no claim yet. The leader logs the
/// report only if this is right (compare-and-set). So a backup cannot overwrite another backup's claim, or
/// undo its own retirement.
/// goesOn: 1 if the backup runs continuously, 0 if it ends when it has caught up.
struct ReportBackup
    : sbe::Message<BackupSchema, "ReportBackup", 1, sbe::Field<"historyHigh", 1, std::uint64_t>,
          sbe::Field<"historyLow", 2, std::uint64_t>, sbe::Field<"position", 3, std::int64_t>,
          sbe::Field<"goesOn", 7, std::uint8_t, sbe::Since<2>>, sbe::Data<"name", 4, sbe::VarUtf8>,
          sbe::Data<"head", 5, sbe::VarBytes>, sbe::Data<"expected", 6, sbe::VarBytes>> {};

/// Asks the leader to log a BackupRetired. If the members' configuration names admins, only they may send it.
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
