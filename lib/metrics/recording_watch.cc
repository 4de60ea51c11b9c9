#include "metrics/recording_watch.h"

#include <algorithm>
#include <functional>

#include "archive_server/counters.h"
#include "base/parse.h"
#include "metrics/counter_fields.h"

namespace fulmar::metrics {
namespace {

/// Takes a number and the blank behind it from the front of the text. Returns -1 if there is no number.
template <class T>
T take_number(std::string_view& text) {
    const T value = base::take_number<T>(text).value_or(-1);
    text.remove_prefix(text.empty() ? 0 : 1);
    return value;
}

/// The label is `rec-pos: RECORDING SESSION STREAM CHANNEL - archiveId=ARCHIVE`.
RecordingRow recording_of(const observe::CounterView& counter) {
    std::string_view fields = label_field(counter.label, ": ", " - archiveId=");
    std::string_view archive = label_field(counter.label, " - archiveId=");
    RecordingRow row{.archive = take_number<std::int64_t>(archive), .position = counter.value};
    row.recording = take_number<std::int64_t>(fields);
    row.session = take_number<std::int32_t>(fields);
    row.stream = take_number<std::int32_t>(fields);
    row.channel = fields;
    return row;
}

}  // namespace

std::vector<RecordingRow> RecordingWatch::rows(const Look& look) {
    std::map<Key, RecordingRow> found;
    std::map<Key, std::int64_t> written;
    for (const observe::CounterView& counter : look.counters()) {
        const Key key(counter.owner_id, key_field<std::int64_t>(counter.key, 0));
        if (counter.type_id == archive::counter_type::kRecordingPosition) {
            found[key] = recording_of(counter);
        } else if (counter.type_id == archive::counter_type::kRecordingWritten) {
            written[key] = counter.value;
        }
    }
    const Duration interval = look.now() - std::exchange(looked_, look.now());
    std::erase_if(past_, [&found](const auto& each) { return !found.contains(each.first); });
    std::vector<RecordingRow> rows;
    for (auto& [key, row] : found) {
        Past& past = past_.try_emplace(key, Past{row.position}).first->second;
        row.bytes_per_s = rate_of(row.position, std::exchange(past.position, row.position), interval);
        row.backlog = lead_of(written[key], row.position);
        row.delay = past.trail.lag(look.now(), written[key], row.position);
        if (const auto silence = look.silence_of(key.first)) {
            add_trouble(row, *silence, look);
        } else if (row.delay >= kBehindAfter) {
            add_trouble(row, {health::Kind::kRecordingNotSynced}, look);
        }
        rows.push_back(std::move(row));
    }
    std::ranges::stable_sort(rows, std::greater(), &RecordingRow::severity);
    return rows;
}

}  // namespace fulmar::metrics
