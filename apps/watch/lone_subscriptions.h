/// Finds the subscriptions of a driver that nobody publishes to. Only a subscription with an image has a
/// counter, so the others come from the driver's history.
/// threads: one owner.
/// bounds: a subscription is missed if a thousand later entries have overwritten its own before a look.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "apps/watch/history_cursor.h"
#include "metrics/stream_watch.h"

namespace fulmar::watch {

class LoneSubscriptions {
  public:
    /// Adds a row for each of them, and marks the publications that may have the wrong stream id.
    void add_to(std::vector<metrics::StreamRow>& rows, const std::string& dir, const metrics::Look& look);

  private:
    struct Known {
        std::int64_t client = 0;
        std::int32_t stream = 0;
        std::string channel;
    };

    void read_history(const std::string& dir);
    void apply(const HistoryRecord& record);

    std::optional<HistoryCursor> history_;
    std::map<std::int64_t, Known> known_;  // by registration
};

}  // namespace fulmar::watch
