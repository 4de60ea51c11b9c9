/// The log entries that record histories, levels, backups' claims and operators' commands. They need level 2
/// of the log, because a member of an older build exits when it reads one. The sequencer's readers skip
/// them.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "cluster/cluster_schema.h"

namespace fulmar::cluster {

struct HistorySchema : sbe::Schema<"fulmar.cluster.history", 7111, 1,
                           sbe::Description<"The entries of a cluster's log about histories and backups.">> {
};

/// A new history begins. historyHigh and historyLow are its id, and the log has `level` from here on.
/// cause: why it begins, such as a recovery or a restore (a BranchCause).
/// branchPosition: where the new history parts from the previous one. That position may precede this entry,
/// because a recovery or a restore first logs the start of a new leadership term.
struct HistoryBegins
    : sbe::Message<HistorySchema, "HistoryBegins", 1, LeadershipTermId,
          sbe::Field<"timestamp", 2, ClusterTime>, sbe::Field<"branchPosition", 3, std::int64_t>,
          sbe::Field<"historyHigh", 4, std::uint64_t>, sbe::Field<"historyLow", 5, std::uint64_t>,
          sbe::Field<"level", 6, std::uint16_t>, sbe::Field<"cause", 7, std::uint8_t>> {};

/// A backup has the log up to `position`, so the members must keep the log from there on.
/// head: the SHA-256 of the backup's newest manifest.
struct BackupReached : sbe::Message<HistorySchema, "BackupReached", 2, LeadershipTermId,
                           sbe::Field<"timestamp", 2, ClusterTime>, sbe::Field<"position", 3, std::int64_t>,
                           sbe::Data<"name", 4, sbe::VarUtf8>, sbe::Data<"head", 5, sbe::VarBytes>> {};

/// The backup of this name is retired, so the members keep no log for it any more.
struct BackupRetired : sbe::Message<HistorySchema, "BackupRetired", 3, LeadershipTermId,
                           sbe::Field<"timestamp", 2, ClusterTime>, sbe::Data<"name", 3, sbe::VarUtf8>> {};

/// The log has `level` from here on. Unlike HistoryBegins, this entry keeps the log's present history.
struct LevelRises : sbe::Message<HistorySchema, "LevelRises", 4, LeadershipTermId,
                        sbe::Field<"timestamp", 2, ClusterTime>, sbe::Field<"level", 3, std::uint16_t>> {};

/// Records that `author` has given an operator's `command`, for auditing (lib/decisions/0090). It changes no
/// state, and needs level 4 of the log. The command `upgrade` is special: its record is not an entry of its
/// own, but is appended to the LevelRises or HistoryBegins that the upgrade logs.
/// stage: a CommandStage, which says whether the command begins, is done or has failed.
/// subject: the name that the command is about, such as an application's, or empty.
struct CommandGiven : sbe::Message<HistorySchema, "CommandGiven", 5, LeadershipTermId,
                          sbe::Field<"timestamp", 2, ClusterTime>, sbe::Field<"stage", 3, std::uint8_t>,
                          sbe::Data<"author", 4, sbe::VarUtf8>, sbe::Data<"command", 5, sbe::VarUtf8>,
                          sbe::Data<"subject", 6, sbe::VarUtf8>> {};

/// The entries above, sorted by template id.
using HistoryMessages = sbe::Messages<HistoryBegins, BackupReached, BackupRetired, LevelRises, CommandGiven>;

}  // namespace fulmar::cluster
