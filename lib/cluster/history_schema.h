/// The cluster's log entries from Level::kHistory on. A member of an older build ends when it meets one, and
/// a layer's readers skip them.
/// threads: values.
#pragma once

#include <cstdint>

#include "cluster/cluster_schema.h"

namespace fulmar::cluster {

struct HistorySchema : sbe::Schema<"fulmar.cluster.history", 7111, 1,
                           sbe::Description<"The entries of a cluster's log about histories and backups.">> {
};

/// A history begins, and the log has this level from here on. cause: a BranchCause. branchPosition: the log
/// before it is shared with the previous history. After a cut, the first event of a term lies between that
/// position and this entry.
struct HistoryBegins
    : sbe::Message<HistorySchema, "HistoryBegins", 1, LeadershipTermId,
          sbe::Field<"timestamp", 2, ClusterTime>, sbe::Field<"branchPosition", 3, std::int64_t>,
          sbe::Field<"historyHigh", 4, std::uint64_t>, sbe::Field<"historyLow", 5, std::uint64_t>,
          sbe::Field<"level", 6, std::uint16_t>, sbe::Field<"cause", 7, std::uint8_t>> {};

/// A backup has the log up to `position`, and claims what follows. head: the SHA-256 of its last manifest.
struct BackupReached : sbe::Message<HistorySchema, "BackupReached", 2, LeadershipTermId,
                           sbe::Field<"timestamp", 2, ClusterTime>, sbe::Field<"position", 3, std::int64_t>,
                           sbe::Data<"name", 4, sbe::VarUtf8>, sbe::Data<"head", 5, sbe::VarBytes>> {};

/// A backup's claim ends.
struct BackupRetired : sbe::Message<HistorySchema, "BackupRetired", 3, LeadershipTermId,
                           sbe::Field<"timestamp", 2, ClusterTime>, sbe::Data<"name", 3, sbe::VarUtf8>> {};

/// The log has this level from here on. It has a history already, which goes on.
struct LevelRises : sbe::Message<HistorySchema, "LevelRises", 4, LeadershipTermId,
                        sbe::Field<"timestamp", 2, ClusterTime>, sbe::Field<"level", 3, std::uint16_t>> {};

/// Records an operator's command, from Level::kRepair on (lib/decisions/0090). It changes no state. That of
/// an upgrade follows the LevelRises or HistoryBegins in the same entry. stage: a CommandStage.  subject: the
/// name that the command is about, or empty.
struct CommandGiven : sbe::Message<HistorySchema, "CommandGiven", 5, LeadershipTermId,
                          sbe::Field<"timestamp", 2, ClusterTime>, sbe::Field<"stage", 3, std::uint8_t>,
                          sbe::Data<"author", 4, sbe::VarUtf8>, sbe::Data<"command", 5, sbe::VarUtf8>,
                          sbe::Data<"subject", 6, sbe::VarUtf8>> {};

/// In the order of their template ids.
using HistoryMessages = sbe::Messages<HistoryBegins, BackupReached, BackupRetired, LevelRises, CommandGiven>;

}  // namespace fulmar::cluster
