/// The oracle of one raw subscription. Its messages and gaps must add up to what has reached its address.
///
/// The subscription begins at some datagram between its request and the return of its add. Datagrams may be
/// equal, so the account follows each such beginning until the reader has contradicted it.
/// threads: one.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "fulmar/stream_event.h"
#include "tests/sim/raw/raw_wire.h"
#include "wire/frame.h"

namespace fulmar::sim::raw {

/// What the manual promises for a subscription's channel.
struct Terms {
    std::string channel;
    port::Endpoint address;
    std::uint32_t source = 0;  ///< 0: any
    std::int32_t term_length = 0;
    std::size_t longest = 0;
    std::size_t frame_payload = SIZE_MAX;  ///< A longer datagram is stored as fragments.
    bool is_timed = false;
};

class Account {
  public:
    /// Construct it when the add returns.
    Account(Stage& stage, Datagrams& reached, Terms terms, Instant asked);

    void on_message(std::span<const std::byte> bytes, std::int64_t reserved_value, int fragments);
    void on_gap(const Gap& gap, wire::Loss loss);
    /// A poll has ended at this position. A reader that finds nothing for long must have all that was due.
    void on_polled(std::int64_t position);
    /// Returns whether the reader may have been told of all that has reached its address.
    [[nodiscard]] bool is_complete() const;
    /// Compares the driver's counters of a complete account.
    void check_counters(std::int64_t overruns, std::int64_t dropped);

  private:
    struct Cursor {
        std::size_t first;
        std::size_t next;
        std::size_t counted = first;  ///< The next two are of the datagrams before this one.
        std::int64_t dropped = 0;
        std::int64_t too_long = 0;
    };

    /// Whether the gaps so far have all that was dropped or too long before `end`. With `is_exact` they may
    /// have no more.
    [[nodiscard]] bool has_told(Cursor& cursor, std::size_t end, bool is_exact) const;
    [[nodiscard]] bool is_from_source(const Datagram& datagram) const;
    /// Returns the first index from `index` on whose datagram is for this subscription, or the end.
    [[nodiscard]] std::size_t admitted_from(std::size_t index) const;
    [[nodiscard]] bool has_value(const Datagram& datagram, std::int64_t reserved_value) const;
    [[nodiscard]] std::int64_t position_before(Instant time) const;
    /// Drops the cursors for which `holds` is false. It may move them. Returns whether one is left.
    template <class Holds>
    bool keep(Holds&& holds);
    void fail(const std::string& what);

    Stage& stage_;
    Datagrams& reached_;
    const Terms terms_;
    std::vector<Cursor> cursors_;
    std::vector<std::pair<Instant, std::int64_t>> positions_{{Instant{}, 0}};  // The reader moved then.
    Instant idle_since_ = Instant::never();
    std::size_t due_ = 0;  // So many had reached the address at that time.
    std::int64_t messages_ = 0;
    std::int64_t lost_ = 0;  // in a full ring
    std::int64_t told_dropped_ = 0;
    std::int64_t told_too_long_ = 0;
};

}  // namespace fulmar::sim::raw
