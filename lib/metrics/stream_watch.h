/// Makes the rows of `fulmar top` for a driver's streams: each one's rate, its backlog, who holds it up, and
/// what is wrong with it. Rates and delays come from earlier readings of the counters.
/// threads: one owner.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/time.h"
#include "metrics/look.h"
#include "metrics/severity.h"
#include "metrics/trail.h"

namespace fulmar::metrics {

/// StreamRow::matter of a publication without a subscriber.
inline constexpr std::string_view kNoSubscriber = "nobody has subscribed to it";

struct StreamRow {
    bool is_receiving = false;
    std::string channel;
    std::int32_t stream = 0;
    std::int32_t session = 0;
    std::vector<std::string> clients;  ///< the names of its publisher, or of its subscribers
    double bytes_per_s = 0;
    /// Data that the sender has not sent yet, or that the slowest subscriber has not read.  units: bytes
    std::int64_t backlog = 0;
    Duration delay{};  ///< Data has stayed in the backlog for at least this long.
    /// The backlog of this look is gone when the counter with this id has reached `backlog_end`.
    std::int32_t backlog_counter = -1;
    std::int64_t backlog_end = 0;
    double losses_per_s = 0;  ///< requests for lost data
    std::string waits_for;    ///< Who holds the stream up. It is empty if nobody does.
    Severity severity = Severity::kNone;
    std::string matter;
    std::string_view purpose{};  ///< It names one of Fulmar's own streams, and is empty for a user's.
    double missing = 0;          ///< Data that is lost for good, if some was lost recently.  units: bytes
    Duration round_trip{};       ///< Only an image has this and the window.
    std::int64_t window = 0;
};

/// Puts the most severe rows first, and among them those whose matter is rare.
void sort_by_urgency(std::vector<StreamRow>& rows);

class StreamWatch {
  public:
    /// Rates cover the time since the previous look. They are 0 for a stream that is new.
    [[nodiscard]] std::vector<StreamRow> rows(const Look& look);

  private:
    struct Key {
        std::int32_t stream = 0;
        std::int32_t session = 0;
        bool is_receiving = false;
        std::string channel;
        auto operator<=>(const Key&) const = default;
    };
    struct Position {
        std::int64_t value = 0;
        std::int32_t counter = -1;
        std::int64_t client = 0;
        std::int64_t source = 0;  ///< the registration of the image or publication that a subscriber reads
    };
    struct Stream {
        std::map<std::int32_t, Position> by_type;
        std::map<std::int64_t, Position> readers;  // by registration
        Trail trail;
        [[nodiscard]] std::int64_t at(std::int32_t type) const;
    };
    using Streams = std::map<Key, Stream>;

    void read(const Look& look);
    void judge_sending(StreamRow& row, Stream& now, const Stream& before, const Look& look) const;
    void judge_receiving(StreamRow& row, Stream& now, const Stream& before, const Look& look) const;
    /// Returns this driver's slowest subscriber to the row's session, or null if it has none.
    [[nodiscard]] const Position* slowest_reader(const StreamRow& row) const;

    Instant looked_;
    Duration interval_{};
    Streams streams_;
    std::map<std::int64_t, std::int64_t> published_;  // how far each image or publication can be read
};

}  // namespace fulmar::metrics
