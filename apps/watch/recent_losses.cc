#include "apps/watch/recent_losses.h"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "apps/watch/driver_view.h"
#include "base/units.h"
#include "layout/loss_report.h"
#include "metrics/own_streams.h"

namespace fulmar::watch {
namespace {

/// Readers of a feed and visitors fetch what they have missed. They may have left no counter that names their
/// streams.
bool is_fetched_again(std::int32_t stream) {
    constexpr std::array kFeedAndVisits{110, 7113, 7114, 7115};
    return std::ranges::count(kFeedAndVisits, stream) > 0;
}

std::vector<metrics::StreamRow> read_recent_losses(const Overview& overview) {
    constexpr std::int64_t kRecentMs = std::int64_t{10} * 60 * 1000;
    const auto file = open_file(overview.dir, layout::kLossReportFileName);
    if (!file) {
        return {};
    }
    std::vector<metrics::StreamRow> losses;
    layout::LossReportCursor cursor((*file)->bytes());
    for (layout::LossRecord record; cursor.next(record);) {
        if (record.source.ends_with(layout::loss_mark::kForGood) && !is_fetched_again(record.stream_id) &&
            record.last_observation_ms > overview.time_ms - kRecentMs) {
            losses.push_back({.is_receiving = true,
                .channel = std::string(record.channel),
                .stream = record.stream_id,
                .session = record.session_id,
                .missing = static_cast<double>(record.total_bytes_lost)});
        }
    }
    return losses;
}

}  // namespace

void add_recent_losses(Overview& overview, const metrics::Look& look) {
    std::vector<metrics::StreamRow> losses = read_recent_losses(overview);
    metrics::name_own_streams(losses, look);
    std::vector<metrics::StreamRow>& rows = overview.streams;
    for (const metrics::StreamRow& loss : losses) {
        // A counter's key may have only the beginning of a channel.
        const auto live = std::ranges::find_if(rows, [&loss](const metrics::StreamRow& row) {
            return row.is_receiving && row.stream == loss.stream && row.session == loss.session &&
                   loss.channel.starts_with(row.channel);
        });
        if (live != rows.end() && live->purpose.empty()) {
            live->missing += loss.missing;
        } else if (live == rows.end() && loss.purpose.empty()) {
            rows.push_back(loss);
        }
    }
    for (metrics::StreamRow& row : rows) {
        if (row.missing > 0) {
            row.severity = metrics::Severity::kCritical;
            row.matter += std::string(row.matter.empty() ? "" : "; ") + "it has lost " +
                          base::size_text(row.missing) + " for good";
        }
    }
}

}  // namespace fulmar::watch
