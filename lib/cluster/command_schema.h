/// What our own client and a cluster say beyond Aeron's protocol: commands that are applied exactly once, and
/// reads that take no place in the log. Sessions are opened, kept and closed by Aeron's messages
/// (client_messages.h); a session that sends its first Command is one that counts (session_table.h).
///
/// The application's bytes follow each message's block, as they do behind a SessionMessageHeader.
/// threads: values.
#pragma once

#include "cluster/cluster_schema.h"

namespace fulmar::cluster {

struct CommandSchema : sbe::Schema<"fulmar.cluster.commands", 7101, 1,
                           sbe::Description<"Commands that are applied once, and reads.">> {};

/// Client to leader, and leader to log. sequence: 1, 2, 3 ... of the session. acknowledged: the client has
/// all replies up to there. leadershipTermId and timestamp: the leader fills them in.
struct Command : sbe::Message<CommandSchema, "Command", 1, LeadershipTermId,
                     sbe::Field<"clusterSessionId", 2, std::int64_t>, sbe::Field<"timestamp", 3, ClusterTime>,
                     sbe::Field<"sequence", 4, std::uint64_t>, sbe::Field<"acknowledged", 5, std::uint64_t>> {
};

/// What became of a command, or of a read.
enum class ReplyCode : std::uint8_t {
    kOk = 0,         ///< the reply follows
    kForgotten = 1,  ///< it was applied, and its reply was acknowledged
    kFull = 2,       ///< not applied: the session's replies have to be acknowledged first
    kUnknown = 3,    ///< there is no such session any more: nobody can say what became of it
    kNotLeader = 4,  ///< of a read: ask the leader
    kFailed = 5,     ///< the reply cannot be given, and the reason follows as one line
};
struct ReplyCodeType
    : sbe::Enum<"ReplyCode", ReplyCode, sbe::Value<"OK", ReplyCode::kOk>,
          sbe::Value<"FORGOTTEN", ReplyCode::kForgotten>, sbe::Value<"FULL", ReplyCode::kFull>,
          sbe::Value<"UNKNOWN", ReplyCode::kUnknown>, sbe::Value<"NOT_LEADER", ReplyCode::kNotLeader>,
          sbe::Value<"FAILED", ReplyCode::kFailed>> {};

/// Leader to client: the answer to the command of this sequence. position: of the log, behind it.
struct Reply : sbe::Message<CommandSchema, "Reply", 2, LeadershipTermId,
                   sbe::Field<"clusterSessionId", 2, std::int64_t>, sbe::Field<"timestamp", 3, ClusterTime>,
                   sbe::Field<"sequence", 4, std::uint64_t>, sbe::Field<"position", 5, std::int64_t>,
                   sbe::Field<"code", 6, ReplyCodeType>> {};

/// Client to leader: a question to the service. correlationId: the client's own.
struct Read
    : sbe::Message<CommandSchema, "Read", 3, LeadershipTermId,
          sbe::Field<"clusterSessionId", 2, std::int64_t>, sbe::Field<"correlationId", 3, std::int64_t>> {};

/// Leader to client. position: of the log that the answer is of.
struct ReadReply
    : sbe::Message<CommandSchema, "ReadReply", 4, LeadershipTermId,
          sbe::Field<"clusterSessionId", 2, std::int64_t>, sbe::Field<"correlationId", 3, std::int64_t>,
          sbe::Field<"position", 4, std::int64_t>, sbe::Field<"code", 5, ReplyCodeType>> {};

/// In the order of their template ids.
using CommandMessages = sbe::Messages<Command, Reply, Read, ReadReply>;

}  // namespace fulmar::cluster
