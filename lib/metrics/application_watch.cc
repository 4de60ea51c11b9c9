#include "metrics/application_watch.h"

#include <algorithm>
#include <functional>

#include "config/aliases.h"
#include "layout/stream_counters.h"
#include "metrics/counter_fields.h"
#include "metrics/trail.h"
#include "sequencer/client/gateway/gateway_trouble_counter.h"
#include "sequencer/client/process_counters.h"

namespace fulmar::metrics {

std::vector<ApplicationRow> ApplicationWatch::rows(const Look& look) {
    const auto last = std::exchange(rows_, {});
    for (const observe::CounterView& counter : look.counters()) {
        const auto row = [&]() -> ApplicationRow& {
            return rows_[{std::string(label_field(counter.label, ": ", "\n")), counter.owner_id}];
        };
        switch (counter.type_id) {
            case sequencer::counter_type::kLastIndex: row().index = counter.value; break;
            case sequencer::counter_type::kLag: row().lag = nanoseconds(counter.value); break;
            case sequencer::counter_type::kServiceTime:
                row().service_time = nanoseconds(counter.value);
                break;
            case sequencer::counter_type::kGatewayHeld:
                add_trouble(row(), {health::Kind::kGatewayHeld}, look);
                break;
            case sequencer::counter_type::kGatewayRefused:
                add_trouble(row(),
                    health::Trouble{health::Kind::kGatewayRefused}.with(
                        "reason", layout::channel_in_key(counter.key, 0)),
                    look);
                break;
            case sequencer::counter_type::kWaiting: row().waiting = counter.value; break;
            case sequencer::counter_type::kFailedSnapshots: row().failed_snapshots = counter.value; break;
            default: break;
        }
    }
    const Duration interval = look.now() - std::exchange(looked_, look.now());
    std::vector<ApplicationRow> rows;
    for (auto& [key, row] : rows_) {
        const auto before = last.find(key);
        const bool is_known = before != last.end();
        row.name = key.first;
        // A process that has just started jumps from index 0 to the place where it joins the order.
        if (is_known && before->second.index > 0) {
            row.messages_per_s = rate_of(row.index, before->second.index, interval);
        }
        if (const auto silence = look.silence_of(key.second)) {
            add_trouble(row, *silence, look);
        } else if (is_known && before->second.waiting > 0 && row.waiting >= before->second.waiting &&
                   row.index == before->second.index) {
            add_trouble(row, {health::Kind::kWriterStuck}, look);
        } else if (row.lag >= kBehindAfter) {
            add_trouble(row, {health::Kind::kReaderBehind}, look);
        }
        if (row.failed_snapshots > 0) {
            add_trouble(row, {health::Kind::kReplicaSnapshotFailing}, look);
        }
        rows.push_back(row);
    }
    std::ranges::stable_sort(rows, std::greater(), &ApplicationRow::severity);
    return rows;
}

void mark_stopped_readers(
    std::vector<ApplicationRow>& rows, const std::vector<StreamRow>& streams, const Look& look) {
    const auto& counters = look.counters();
    for (const StreamRow& stream : streams) {
        if (stream.stream != config::kFeedStreamId || stream.severity != Severity::kCritical ||
            stream.delay < kBehindAfter) {
            continue;
        }
        const auto reader = std::ranges::find(counters, stream.backlog_counter, &observe::CounterView::id);
        const auto index = std::ranges::find_if(counters, [&](const observe::CounterView& counter) {
            return reader != counters.end() && counter.owner_id == reader->owner_id &&
                   counter.type_id == sequencer::counter_type::kLastIndex;
        });
        for (ApplicationRow& row : rows) {
            if (index != counters.end() && row.name == label_field(index->label, ": ", "\n") &&
                row.messages_per_s == 0 && row.severity != Severity::kCritical) {
                row.lag = std::max(row.lag, stream.delay);
                add_trouble(row, {health::Kind::kReaderStopped}, look);
            }
        }
    }
    std::ranges::stable_sort(rows, std::greater(), &ApplicationRow::severity);
}

}  // namespace fulmar::metrics
