#include "apps/watch/lone_subscriptions.h"

#include <set>

#include "apps/watch/history_record.h"
#include "cluster_member/member_counters.h"
#include "layout/commands.h"
#include "layout/events.h"
#include "metrics/counter_fields.h"

namespace fulmar::watch {
namespace {

/// Returns the part of a channel that its publisher and its subscribers must agree on.
std::string meeting_point(std::string_view channel) {
    const std::string_view endpoint = metrics::label_field(channel, "endpoint=", "|");
    return std::string(endpoint.empty() ? channel : endpoint);
}

}  // namespace

void LoneSubscriptions::apply(const HistoryRecord& record) {
    using layout::CommandType;
    using layout::EventType;
    const auto id = record.fields.value("id", std::int64_t{-1});
    const auto client = record.fields.value("client_id", std::int64_t{-1});
    if (record.is(CommandType::kAddSubscription)) {
        const std::string channel = record.fields.value("channel", "");
        // A spy may wait for a publication that never comes, and that is no fault.
        if (!channel.empty() && !channel.starts_with("aeron-spy:")) {
            known_[id] = {client, record.fields.value("stream_id", 0), channel};
        }
    } else if (record.is(CommandType::kRemoveSubscription) || record.is(EventType::kError)) {
        known_.erase(id);
    } else if (record.is(CommandType::kClientClose) || record.is(EventType::kClientTimeout)) {
        std::erase_if(known_, [client](const auto& each) { return each.second.client == client; });
    }
}

void LoneSubscriptions::read_history(const std::string& dir) {
    if (!history_) {
        auto opened = HistoryCursor::open(dir);
        if (!opened) {
            return;  // Aeron's own drivers keep no history.
        }
        history_ = std::move(*opened);
    }
    // Entries that were missed may have removed any of the known subscriptions.
    history_->read(
        [this](const HistoryRecord& record) { apply(record); }, [this](std::uint64_t) { known_.clear(); });
}

void LoneSubscriptions::add_to(
    std::vector<metrics::StreamRow>& rows, const std::string& dir, const metrics::Look& look) {
    read_history(dir);
    std::set<std::int64_t> reading;
    // A member keeps several streams that are silent while all is well. Its own row tells its troubles.
    std::set<std::string> members;
    for (const observe::CounterView& counter : look.counters()) {
        if (counter.type_id == layout::counter_type::kSubscriberPosition) {
            reading.insert(counter.registration_id);
        } else if (counter.type_id == cluster::counter_type::kNodeRole) {
            members.insert(look.name_of(counter.owner_id));
        }
    }
    std::erase_if(rows, [&members](const metrics::StreamRow& row) {
        return row.severity == metrics::Severity::kNotice && row.channel.starts_with("aeron:ipc") &&
               members.contains(row.clients.front());
    });
    std::map<std::string, std::int32_t> awaited;
    for (const auto& [registration, each] : known_) {
        if (!reading.contains(registration) && !members.contains(look.name_of(each.client))) {
            awaited.emplace(meeting_point(each.channel), each.stream);
            rows.push_back({.is_receiving = true,
                .channel = each.channel,
                .stream = each.stream,
                .clients = {look.name_of(each.client)},
                .severity = metrics::Severity::kNotice,
                .matter = "nobody publishes to it"});
        }
    }
    for (metrics::StreamRow& row : rows) {
        const auto other =
            row.matter == metrics::kNoSubscriber ? awaited.find(meeting_point(row.channel)) : awaited.end();
        if (other != awaited.end() && other->second != row.stream) {
            row.matter += ", but to stream " + std::to_string(other->second) + " of this channel";
            // Unrelated programs share IPC, so only a shared network address suggests a mistake.
            if (!row.channel.starts_with("aeron:ipc")) {
                row.severity = metrics::Severity::kWarning;
            }
        }
    }
}

}  // namespace fulmar::watch
