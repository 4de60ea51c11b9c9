#include "metrics/archive_rows.h"

#include <map>
#include <utility>

#include "archive_server/counters.h"
#include "metrics/counter_fields.h"

namespace fulmar::metrics {
namespace {

void judge_archive(ArchiveRow& row, const Look& look) {
    if (row.is_disk_low) {
        add_trouble(row, {health::Kind::kArchiveDiskLow}, look);
    }
    if (row.damaged > 0) {
        add_trouble(row, {health::Kind::kRecordingDamaged}, look);
    }
    if (row.unlisted > 0) {
        add_trouble(row, {health::Kind::kRecordingUnlisted}, look);
    }
}

}  // namespace

std::vector<ArchiveRow> archive_rows(const Look& look) {
    namespace of_archive = archive::counter_type;
    constexpr std::size_t kLowSpaceInKey = 8;
    std::map<std::int64_t, ArchiveRow> by_owner;
    for (const observe::CounterView& counter : look.counters()) {
        const auto row = [&]() -> ArchiveRow& {
            ArchiveRow& found = by_owner[counter.owner_id];
            found.archive = key_field<std::int64_t>(counter.key, 0);
            return found;
        };
        switch (counter.type_id) {
            case of_archive::kControlSessions: row().clients = counter.value; break;
            case of_archive::kRecordingSessions: row().recordings = counter.value; break;
            case of_archive::kReplaySessions: row().replays = counter.value; break;
            case of_archive::kErrors: row().errors = counter.value; break;
            case of_archive::kDamagedRecordings: row().damaged = counter.value; break;
            case of_archive::kUnlistedRecordings: row().unlisted = counter.value; break;
            case of_archive::kFreeSpace:
                if (counter.value >= 0) {
                    row().disk_free = counter.value;
                    row().is_disk_low = counter.value <= key_field<std::int64_t>(counter.key, kLowSpaceInKey);
                }
                break;
            default: break;
        }
    }
    std::vector<ArchiveRow> rows;
    for (auto& [owner, row] : by_owner) {
        if (const auto silence = look.silence_of(owner)) {
            row.is_silent = true;
            add_trouble(row, *silence, look);
        } else {
            judge_archive(row, look);
        }
        rows.push_back(std::move(row));
    }
    return rows;
}

std::vector<TopicRow> topic_rows(const Look& look) {
    namespace type = archive::counter_type;
    std::map<std::pair<std::string_view, std::int64_t>, CounterValues> topics;
    for (const observe::CounterView& counter : look.counters()) {
        if (counter.type_id >= type::kTopicUnrecorded && counter.type_id <= type::kTopicGaps) {
            topics[{label_field(counter.label, "topic="), key_field<std::int64_t>(counter.key, 0)}].set(
                counter.type_id, counter.value);
        }
    }
    const auto between = [](std::int64_t from_ms, std::int64_t to_ms) {
        return milliseconds(std::clamp<std::int64_t>(to_ms - from_ms, 0, INT64_MAX / 1'000'000));
    };
    std::vector<TopicRow> rows;
    for (const auto& [key, values] : topics) {
        TopicRow row;
        row.name = key.first;
        row.archive = key.second;
        row.bytes = values.known(type::kTopicBytes);
        row.readers = values.known(type::kTopicReaders).value_or(0);
        row.gaps = values.known(type::kTopicGaps).value_or(0);
        const auto oldest_ms = values.known(type::kTopicOldestMs);
        if (const auto newest_ms = values.known(type::kTopicNewestMs); newest_ms > 0 && oldest_ms) {
            row.span = between(*oldest_ms, *newest_ms);
            row.age = between(*newest_ms, look.epoch_ms());
        }
        if (values.is_set(type::kTopicUnrecorded)) {
            add_trouble(row, {health::Kind::kNotRecorded}, look);
        }
        if (row.bytes || !row.troubles.empty()) {
            rows.push_back(std::move(row));
        }
    }
    return rows;
}

}  // namespace fulmar::metrics
