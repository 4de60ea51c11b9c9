#include "cluster_member/requests/backup_refusals.h"

#include <array>
#include <string>
#include <string_view>

#include "cluster/client_messages.h"
#include "cluster_member/channels.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::cluster {
namespace {

constexpr std::string_view kNoBackups =
    "ClusterBackup does not work with Fulmar's members, because they have no archive; "
    "add a member to the cluster to keep another copy of its log";

/// Returns the value of a channel's `endpoint`, or nothing if it has none.
std::string_view endpoint_in(std::string_view channel) {
    for (const std::string_view key : {"?endpoint=", "|endpoint="}) {
        if (const std::size_t at = channel.find(key); at != std::string_view::npos) {
            const std::string_view rest = channel.substr(at + key.size());
            return rest.substr(0, rest.find('|'));
        }
    }
    return {};
}

bool offer_backup_refusal(ExclusivePublication& publication, std::int64_t correlation_id) {
    std::array<std::byte, sbe::encoded_length<SessionEvent> + kNoBackups.size()> buffer{};
    sbe::Encoder<SessionEvent> event(buffer);
    event.set<"clusterSessionId">(-1)
        .set<"correlationId">(correlation_id)
        .set<"leadershipTermId">(-1)
        .set<"leaderMemberId">(-1)
        .set<"code">(EventCode::kError)
        .set<"version">(kClientProtocolVersion);
    event.data<"detail">(kNoBackups);
    return publication.offer(*event.finish()).is_ok();
}

}  // namespace

bool BackupRefusals::take(std::span<const std::byte> message, Instant now) {
    const auto query = sbe::Decoder<BackupQuery>::decode(message);
    if (!query || answers_.size() >= kAnswersMax) {
        return false;
    }
    const std::string endpoint(endpoint_in(query->data<"responseChannel">()));
    Answer answer{
        .correlation_id = query->get<"correlationId">(), .end = now + kAnswerTime, .publication = {}};
    if (endpoint.empty() || !answer.publication.ask(client_, consensus_channel(options_, endpoint),
                                query->get<"responseStreamId">())) {
        return false;
    }
    answers_.push_back(std::move(answer));
    return true;
}

int BackupRefusals::send(Instant now) {
    int work = 0;
    for (Answer& answer : answers_) {
        if (!answer.is_sent && answer.publication.look() && answer.publication != nullptr) {
            answer.is_sent = offer_backup_refusal(*answer.publication, answer.correlation_id);
            work += answer.is_sent ? 1 : 0;
        }
    }
    // A stream stays open after its answer, so that a lost packet can be sent again.
    std::erase_if(answers_, [now](const Answer& answer) { return now > answer.end; });
    return work;
}

}  // namespace fulmar::cluster
