#include "metrics/own_streams.h"

#include <algorithm>
#include <array>
#include <map>
#include <string>

#include "archive_server/counters.h"
#include "cluster_member/member_counters.h"
#include "config/aliases.h"
#include "health/member_health.h"
#include "sequencer/client/process_counters.h"

namespace fulmar::metrics {
namespace {

// The ids of cluster/operator_schema.h.
constexpr std::int32_t kToolsRequests = 7110;
constexpr std::int32_t kToolsAnswers = 7111;

/// The kinds of clients, as bits.
enum Part : std::uint8_t { kMemberPart = 1, kWriterPart = 2, kArchivePart = 4, kRemovedPart = 8 };

struct OwnStream {
    std::int32_t id = 0;
    unsigned parts = 0;
    std::string_view purpose;
    std::string_view replay_purpose = purpose;  ///< A replay has the stream's id and a negative session id.
};

constexpr std::array kOwnStreams{
    OwnStream{100, kMemberPart, "cluster log", "log catch-up"},
    OwnStream{101, kMemberPart | kWriterPart, "cluster requests"},
    OwnStream{102, kMemberPart | kWriterPart, "cluster replies"},
    OwnStream{106, kMemberPart, "snapshot transfer"},
    OwnStream{108, kMemberPart, "consensus"},
    OwnStream{110, kMemberPart | kWriterPart, "sequencer feed", "feed replay"},
    OwnStream{kToolsRequests, kMemberPart, "operator requests"},
    OwnStream{kToolsAnswers, kMemberPart, "operator replies"},
    OwnStream{7113, kMemberPart | kWriterPart, "visitor requests"},
    OwnStream{7114, kMemberPart | kWriterPart, "visitor replies"},
    OwnStream{7115, kMemberPart | kWriterPart, "visitor downloads"},
    OwnStream{7118, kMemberPart, "snapshot transfer"},
    OwnStream{10, kArchivePart, "archive requests"},
    OwnStream{20, kArchivePart, "archive replies"},
    OwnStream{30, kArchivePart, "recording events"},
};

std::map<std::string, unsigned> parts_by_client(const Look& look) {
    std::map<std::string, unsigned> parts;
    for (const observe::CounterView& counter : look.counters()) {
        switch (counter.type_id) {
            case cluster::counter_type::kNodeRole:
                parts[look.name_of(counter.owner_id)] |= kMemberPart;
                break;
            case cluster::kStandingCounter:
                if (counter.value == static_cast<std::int64_t>(cluster::Standing::kRemoved)) {
                    parts[look.name_of(counter.owner_id)] |= kRemovedPart;
                }
                break;
            case sequencer::counter_type::kLastIndex:
                parts[look.name_of(counter.owner_id)] |= kWriterPart;
                break;
            case archive::counter_type::kControlSessions:
                parts[look.name_of(counter.owner_id)] |= kArchivePart;
                break;
            default: break;
        }
    }
    return parts;
}

}  // namespace

void name_own_streams(std::vector<StreamRow>& rows, const Look& look) {
    const auto parts = parts_by_client(look);
    for (StreamRow& row : rows) {
        // Tools such as `fulmar top` itself ask the member on these streams.
        const bool is_of_tools = row.channel.starts_with("aeron:ipc") &&
                                 (row.stream == kToolsRequests || row.stream == kToolsAnswers);
        const auto belongs_to = [&](unsigned wanted) {
            // An image lingers without readers for some seconds after its sender has gone.
            if (row.clients.empty() || is_of_tools) {
                return std::ranges::any_of(
                    parts, [wanted](const auto& part) { return (part.second & wanted) != 0; });
            }
            return std::ranges::all_of(row.clients, [&](const std::string& client) {
                const auto found = parts.find(client);
                return found != parts.end() && (found->second & wanted) != 0;
            });
        };
        const auto own = std::ranges::find(kOwnStreams, row.stream, &OwnStream::id);
        // An answer waits until its program next uses the topic, and holds nobody back.
        const bool is_of_topic = row.stream == config::kTopicAnswersStream;
        if (is_of_topic) {
            row.purpose = "topic replies";
        } else if (own != kOwnStreams.end() && belongs_to(own->parts)) {
            row.purpose = row.session < 0 ? own->replay_purpose : own->purpose;
        } else if (!row.is_receiving && belongs_to(kMemberPart)) {
            // Each client chooses the id of the stream on which it wants its replies.
            row.purpose = "cluster replies";
        }
        // A removed member leaves the rest of the log unread, and nobody listens to it. Its own row says why.
        if (is_of_topic || (!row.purpose.empty() && belongs_to(kRemovedPart))) {
            row.severity = Severity::kNone;
            row.matter.clear();
            row.waits_for.clear();
        }
    }
}

}  // namespace fulmar::metrics
