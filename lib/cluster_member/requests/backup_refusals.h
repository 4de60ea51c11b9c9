/// Tells Aeron's ClusterBackup agent that it cannot back up this cluster. That agent copies a member's log
/// and snapshots out of an archive, and Fulmar's members have no archive. The agent throws the refusal's text
/// as an exception.
///
/// Anybody can send such a query, so an answer must be cheap. It is one short message to one UDP endpoint, on
/// a stream with the smallest term length.
/// threads: the member's thread.
/// bounds: kAnswersMax answers in kAnswerTime; the agent repeats a query that gets none.
/// source: Aeron 1.53, cluster backup.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "client/requested.h"
#include "cluster/cluster_schema.h"
#include "fulmar/client.h"

namespace fulmar::cluster {

/// Backup agent to any member: asks where the log and the snapshots are recorded.
struct BackupQuery
    : sbe::Message<ClusterSchema, "BackupQuery", 77, sbe::Field<"correlationId", 1, std::int64_t>,
          sbe::Field<"responseStreamId", 2, std::int32_t>,
          sbe::Field<"version", 3, SemanticVersion, sbe::Since<2>>,
          sbe::Field<"logPosition", 6, std::int64_t, sbe::Optional, sbe::Since<16>>,
          sbe::Data<"responseChannel", 4, sbe::VarAscii>, sbe::Data<"encodedCredentials", 5, sbe::VarBytes>> {
};

struct MemberOptions;

class BackupRefusals {
  public:
    static constexpr std::size_t kAnswersMax = 4;
    /// The agent waits so long for an answer.
    static constexpr Duration kAnswerTime = seconds(5);

    BackupRefusals(const MemberOptions& options, Client& client) : options_(options), client_(client) {}

    /// Returns whether the message is a backup query that will be answered.
    [[nodiscard]] bool take(std::span<const std::byte> message, Instant now);
    int poll(Instant now) { return answers_.empty() ? 0 : send(now); }

  private:
    struct Answer {
        std::int64_t correlation_id = 0;
        Instant end;
        client::Requested<ExclusivePublication> publication;
        bool is_sent = false;
    };

    int send(Instant now);

    const MemberOptions& options_;
    Client& client_;
    std::vector<Answer> answers_;
};

}  // namespace fulmar::cluster
