/// The log entries that record histories, levels, backups' claims and operators' commands. A log has them
/// only from Level::kHistory on, because a member of an older build exits when it reads one. The sequencer's
/// readers skip them.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "cluster/cluster_schema.h"

namespace fulmar::cluster {

struct HistorySchema : sbe::Schema<"fulmar.cluster.history", 7111, 1,
                           sbe::Description<"The entries of a cluster's log about histories and backups.">> {
};

/// A history begins, and the log has `level` from here on.
/// cause: a BranchCause.
/// branchPosition: the log before this position is shared with the previous history. After a recovery or a
/// restore, the first event of the new term lies between that position and this entry.
struct HistoryBegins
    : sbe::Message<HistorySchema, "HistoryBegins", 1, LeadershipTermId,
          sbe::Field<"timestamp", 2, ClusterTime>, sbe::Field<"branchPosition", 3, std::int64_t>,
          sbe::Field<"historyHigh", 4, std::uint64_t>, sbe::Field<"historyLow", 5, std::uint64_t>,
          sbe::Field<"level", 6, std::uint16_t>, sbe::Field<"cause", 7, std::uint8_t>> {};

/// A backup has the log up to `position`, so the members keep the log after that for it.
/// head: the SHA-256 of the backup's last manifest.
struct BackupReached : sbe::Message<HistorySchema, "BackupReached", 2, LeadershipTermId,
                           sbe::Field<"timestamp", 2, ClusterTime>, sbe::Field<"position", 3, std::int64_t>,
                           sbe::Data<"name", 4, sbe::VarUtf8>, sbe::Data<"head", 5, sbe::VarBytes>> {};

/// A backup's claim ends.
struct BackupRetired : sbe::Message<HistorySchema, "BackupRetired", 3, LeadershipTermId,
                           sbe::Field<"timestamp", 2, ClusterTime>, sbe::Data<"name", 3, sbe::VarUtf8>> {};

/// The log has `level` from here on. Unlike HistoryBegins, this entry keeps the log's present history.
struct LevelRises : sbe::Message<HistorySchema, "LevelRises", 4, LeadershipTermId,
                        sbe::Field<"timestamp", 2, ClusterTime>, sbe::Field<"level", 3, std::uint16_t>> {};

/// Records who has given an operator's command, for auditing (lib/decisions/0090). It changes no state, and
/// appears from Level::kRepair on. For the command `upgrade` it is not an entry of its own, but is appended
/// to that command's LevelRises or HistoryBegins.
/// stage: a CommandStage, which says whether the command begins, is done or has failed.
/// subject: the name that the command is about, or empty.
struct CommandGiven : sbe::Message<HistorySchema, "CommandGiven", 5, LeadershipTermId,
                          sbe::Field<"timestamp", 2, ClusterTime>, sbe::Field<"stage", 3, std::uint8_t>,
                          sbe::Data<"author", 4, sbe::VarUtf8>, sbe::Data<"command", 5, sbe::VarUtf8>,
                          sbe::Data<"subject", 6, sbe::VarUtf8>> {};

/// The entries above, sorted by template id.
using HistoryMessages = sbe::Messages<HistoryBegins, BackupReached, BackupRetired, LevelRises, CommandGiven>;

}  // namespace fulmar::cluster
