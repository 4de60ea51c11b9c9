#include "metrics/delay_probe.h"

namespace fulmar::metrics {

void probe_delays(std::vector<StreamRow>& rows, const std::function<std::int64_t(std::int32_t)>& read_counter,
    const std::function<Duration(Duration)>& pause) {
    constexpr Duration kFirstPause = microseconds(50);
    constexpr Duration kLongestDelay = milliseconds(100);
    std::vector<StreamRow*> waiting;
    for (StreamRow& row : rows) {
        if (row.backlog > 0 && row.delay < kLongestDelay) {
            waiting.push_back(&row);
        }
    }
    Duration elapsed{};
    for (Duration next = kFirstPause; !waiting.empty() && elapsed < kLongestDelay; next = next + next) {
        elapsed = pause(next);
        std::erase_if(waiting,
            [&](const StreamRow* row) { return read_counter(row->backlog_counter) >= row->backlog_end; });
        for (StreamRow* row : waiting) {
            row->delay = elapsed;
        }
    }
}

}  // namespace fulmar::metrics
