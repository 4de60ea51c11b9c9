/// Selects events from the messages of a sequencer's log, and writes them in a format. It notices every index
/// of the selection that its source lacks, so an export that ends well is complete.
/// threads: one owner.  errors: one line; the export is over then.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/fulmar/stored/order_bound.h"
#include "apps/fulmar/stored/order_events.h"
#include "apps/fulmar/stored/order_formats.h"
#include "sequencer/order/place.h"

namespace fulmar::cli {

struct OrderSelection {
    /// Both bounds are included. Without `from`, the selection begins with the oldest event that is left.
    Bound from;
    Bound to;
    std::vector<std::string> sources;  ///< empty: all
    std::uint64_t cause = 0;           ///< 0: any
    std::uint64_t count = 0;           ///< 0: no limit
    /// Instead of `from`, the selection may begin at a position of the log. 0: it does not.
    std::int64_t after_position = 0;

    /// Returns whether the selection begins after this index, which has this time.
    [[nodiscard]] bool begins_after(std::uint64_t index, std::int64_t time_ns) const;
};

class OrderExport {
  public:
    struct Ports {
        std::function<Status(std::string_view lines)> write;
        /// Takes a line for the operator, which is no part of the export.
        std::function<void(const std::string& line)> tell;
    };
    /// How the errors speak of the source.
    struct Origin {
        std::string name;    ///< such as "the backup"
        std::string advice;  ///< where to look for what it lacks
    };

    OrderExport(OrderSelection selection, OrderFormatter& formatter, Ports ports);

    [[nodiscard]] const OrderSelection& selection() const { return selection_; }

    /// Comes before the first message. `before` is the place of that message, or index 0 if it is not known.
    void begin(Origin origin, const sequencer::Place& before, std::vector<std::string> names);
    /// See OrderEvents.
    void stop_naming() { events_.stop_naming(); }
    /// Takes the next message of the log.
    void take(std::span<const std::byte> message);
    /// Takes one that lies before OrderSelection::after_position.
    void pass(std::span<const std::byte> message);
    /// It is false after an error too.
    [[nodiscard]] bool wants_more() const { return !is_complete_ && !error_; }
    /// Returns the time of the last event that was read.
    [[nodiscard]] std::int64_t time_ns() const { return last_time_ns_; }

    /// Writes the lines that wait in memory.
    void flush();
    /// The source has no further message yet, and is followed. The first call says what is still missing.
    void on_caught_up();
    /// The source has no further message.
    void on_end_of_log();
    /// Flushes, and says whether the export is complete as far as it was read.
    [[nodiscard]] Status finish();

  private:
    void on_event(const OrderEvent& event);
    void on_gap(const OrderEvent& next);
    [[nodiscard]] bool ends_before(std::uint64_t index, std::int64_t time_ns) const;
    [[nodiscard]] bool matches(const OrderEvent& event) const;
    void fail_with(Error error);
    void check_sources();

    const OrderSelection selection_;
    OrderFormatter& formatter_;
    const Ports ports_;
    const OrderEvents::Taker taker_;
    Origin origin_;
    OrderEvents events_;
    std::uint64_t last_index_ = 0;
    std::int64_t last_time_ns_ = 0;
    bool has_begun_ = false;  // an event has reached the selection's range
    bool is_complete_ = false;
    bool is_at_end_ = false;
    bool has_caught_up_ = false;
    std::uint64_t lines_ = 0;
    std::uint64_t missing_ = 0;  // indexes
    std::string waiting_;
    std::optional<Error> error_;
};

}  // namespace fulmar::cli
