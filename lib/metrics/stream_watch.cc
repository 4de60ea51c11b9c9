#include "metrics/stream_watch.h"

#include <algorithm>
#include <utility>

#include "config/aliases.h"
#include "layout/stream_counters.h"

namespace fulmar::metrics {
namespace {

namespace types = layout::counter_type;

void blame(StreamRow& row, Severity severity, std::string matter, std::string waits_for = {}) {
    row.severity = severity;
    row.matter = std::move(matter);
    row.waits_for = std::move(waits_for);
}

}  // namespace

void sort_by_urgency(std::vector<StreamRow>& rows) {
    std::map<std::string, std::size_t> alike;
    for (const StreamRow& row : rows) {
        ++alike[row.matter];
    }
    std::ranges::stable_sort(rows, {}, [&alike](const StreamRow& row) {
        return std::pair(-static_cast<int>(row.severity), alike[row.matter]);
    });
}

std::int64_t StreamWatch::Stream::at(std::int32_t type) const {
    const auto found = by_type.find(type);
    return found == by_type.end() ? 0 : found->second.value;
}

void StreamWatch::read(const Look& look) {
    published_.clear();
    for (const observe::CounterView& counter : look.counters()) {
        const auto of = layout::stream_of_counter(counter.type_id, counter.key);
        if (!of ||
            (counter.type_id == types::kSubscriberPosition && counter.reference_id == config::kLeftBehind)) {
            continue;
        }
        Stream& stream =
            streams_[{of->stream_id, of->session_id, of->is_receiving, std::string(of->channel)}];
        const Position position{counter.value, counter.id, counter.owner_id, counter.reference_id};
        if (counter.type_id == types::kSubscriberPosition) {
            stream.readers[counter.registration_id] = position;
        } else {
            stream.by_type[counter.type_id] = position;
        }
        if (counter.type_id == types::kPublisherPosition || counter.type_id == types::kReceiverPosition) {
            published_[counter.registration_id] = counter.value;
        }
    }
}

const StreamWatch::Position* StreamWatch::slowest_reader(const StreamRow& row) const {
    const Position* slowest = nullptr;
    for (auto each = streams_.lower_bound({row.stream, row.session, true, ""});
         each != streams_.end() && each->first.stream == row.stream && each->first.session == row.session;
         ++each) {
        for (const auto& [registration, reader] : each->second.readers) {
            slowest = slowest == nullptr || reader.value < slowest->value ? &reader : slowest;
        }
    }
    return slowest;
}

void StreamWatch::judge_sending(StreamRow& row, Stream& now, const Stream& before, const Look& look) const {
    const std::int64_t written = now.at(types::kPublisherPosition);
    const auto sender = now.by_type.find(types::kSenderPosition);
    const bool is_ipc = sender == now.by_type.end();
    const std::int64_t sent = is_ipc ? written : sender->second.value;
    row.clients = {look.name_of(now.by_type.begin()->second.client)};
    row.bytes_per_s = rate_of(written, before.at(types::kPublisherPosition), interval_);
    row.losses_per_s =
        rate_of(now.at(types::kSenderNaksReceived), before.at(types::kSenderNaksReceived), interval_);
    row.backlog = lead_of(written, sent);
    row.backlog_counter = is_ipc ? -1 : sender->second.counter;
    row.backlog_end = written;
    row.delay = now.trail.lag(look.now(), written, sent);

    const Position* reader = slowest_reader(row);
    const bool is_reader_behind = reader != nullptr && reader->value < sent;
    const std::string slowest = is_reader_behind ? look.name_of(reader->client) : "its slowest receiver";
    const std::int64_t limit = now.at(types::kPublisherLimit);
    if (limit <= sent && !is_reader_behind && row.bytes_per_s == 0) {
        blame(row, row.backlog > 0 ? Severity::kWarning : Severity::kNotice, std::string(kNoSubscriber));
    } else if (row.backlog > 0 && now.at(types::kSenderLimit) <= sent) {
        blame(row, Severity::kWarning, "it waits for its slowest receiver", slowest);
    } else if (limit <= written && row.losses_per_s == 0) {
        blame(row, Severity::kWarning, "its publisher has to wait: subscribers are slower", slowest);
    } else if (row.losses_per_s > 0) {
        blame(row, Severity::kWarning, "receivers ask for lost data");
    }
}

void StreamWatch::judge_receiving(StreamRow& row, Stream& now, const Stream& before, const Look& look) const {
    const std::int64_t received = now.at(types::kReceiverPosition);
    const double arriving = rate_of(received, before.at(types::kReceiverPosition), interval_);
    row.bytes_per_s = arriving;
    row.round_trip = nanoseconds(now.at(types::kImageRoundTrip));
    row.window = now.at(types::kImageWindow);
    row.losses_per_s =
        rate_of(now.at(types::kReceiverNaksSent), before.at(types::kReceiverNaksSent), interval_);
    std::string slowest;
    bool stands = false;
    for (const auto& [registration, reader] : now.readers) {
        row.clients.push_back(look.name_of(reader.client));
        const auto was = before.readers.find(registration);
        const bool is_known = was != before.readers.end();
        if (is_known) {
            row.bytes_per_s = std::max(row.bytes_per_s, rate_of(reader.value, was->second.value, interval_));
        }
        // A spy or an IPC subscriber reads the publisher's own log, whose channel may be spelled differently.
        const auto source = published_.find(reader.source);
        const std::int64_t end = source != published_.end() ? source->second : received;
        if (lead_of(end, reader.value) > row.backlog) {
            row.backlog = lead_of(end, reader.value);
            row.backlog_counter = reader.counter;
            row.backlog_end = end;
            slowest = row.clients.back();
            stands = is_known && was->second.value == reader.value;
        }
    }
    row.delay = now.trail.lag(look.now(), row.backlog_end, row.backlog_end - row.backlog);

    if (row.delay >= kBehindAfter && stands) {
        blame(row, Severity::kCritical, slowest + " has stopped reading", slowest);
    } else if (row.delay >= kBehindAfter) {
        blame(row, Severity::kWarning, slowest + " reads too slowly", slowest);
    } else if (&before != &now && before.at(types::kReceiverHwm) > received && arriving == 0) {
        blame(row, Severity::kCritical, "it waits for lost data", "a retransmission");
    } else if (row.losses_per_s > 0) {
        blame(row, Severity::kWarning, "data is lost on its way and is being resent");
    }
}

std::vector<StreamRow> StreamWatch::rows(const Look& look) {
    interval_ = look.now() - std::exchange(looked_, look.now());
    Streams last = std::exchange(streams_, {});
    read(look);
    std::vector<StreamRow> rows;
    for (auto& [key, now] : streams_) {
        const auto found = last.find(key);
        if (found != last.end()) {
            now.trail = std::move(found->second.trail);
        }
        const Stream& before = found != last.end() ? found->second : now;
        StreamRow row{.is_receiving = key.is_receiving,
            .channel = key.channel,
            .stream = key.stream,
            .session = key.session};
        if (key.is_receiving) {
            judge_receiving(row, now, before, look);
        } else {
            judge_sending(row, now, before, look);
        }
        rows.push_back(std::move(row));
    }
    return rows;
}

}  // namespace fulmar::metrics
