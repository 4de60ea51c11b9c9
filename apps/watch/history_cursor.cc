#include "apps/watch/history_cursor.h"

#include <algorithm>
#include <utility>

#include "apps/watch/driver_view.h"
#include "apps/watch/history_record.h"

namespace fulmar::watch {

Result<HistoryCursor> HistoryCursor::open(const std::string& dir, std::uint64_t count) {
    FULMAR_TRY(file, open_file(dir, layout::kHistoryFileName));
    const layout::HistoryReader reader(file->bytes());
    if (!reader.is_history()) {
        return fail(ErrorCode::kGeneric,
            dir + "/" + std::string(layout::kHistoryFileName) + " is not a driver's history file");
    }
    const std::uint64_t newest = reader.newest();
    HistoryCursor cursor;
    cursor.file_ = std::move(file);
    cursor.next_ = std::max(reader.oldest(newest), newest - std::min(newest, count) + 1);
    return cursor;
}

void HistoryCursor::read(const std::function<void(const HistoryRecord&)>& on_record,
    const std::function<void(std::uint64_t)>& on_gap) {
    const layout::HistoryReader reader(file_->bytes());
    const std::uint64_t newest = reader.newest();
    std::uint64_t missed = std::max(next_, reader.oldest(newest)) - next_;
    layout::HistoryEntry entry;
    for (next_ += missed; next_ <= newest; ++next_) {
        if (!reader.read(next_, entry)) {
            ++missed;
            continue;
        }
        if (missed > 0) {
            on_gap(std::exchange(missed, 0));
        }
        on_record(decode_record(entry));
    }
    if (missed > 0) {
        on_gap(missed);
    }
}

bool HistoryCursor::replaces(const HistoryCursor& other) const {
    const layout::HistoryReader own(file_->bytes());
    const layout::HistoryReader earlier(other.file_->bytes());
    return own.newest() > 0 && (earlier.newest() == 0 || own.began_ns() != earlier.began_ns());
}

}  // namespace fulmar::watch
