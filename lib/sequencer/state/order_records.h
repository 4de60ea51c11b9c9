/// Writes the order's state (order/order_state.h) into a member's snapshot, and loads it from one
/// (order_records_schema.h).
/// threads: single-threaded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "fulmar/result.h"
#include "fulmar/snapshot_writer.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

/// Writes part number `part`, and returns whether another part follows. Each part holds one source. An empty
/// order has no record, so builds without a sequencer can read such a snapshot.
[[nodiscard]] bool write_order_records(const OrderState& order, std::size_t part, SnapshotWriter& writer);

/// Loads the order's records. They come from a disk or from another member, so nothing in them is trusted.
class OrderLoader {
  public:
    explicit OrderLoader(OrderState& order) : order_(order) {}

    /// Loads the next record.
    /// errors: the record is malformed or out of order.
    [[nodiscard]] Status load(std::uint16_t template_id, std::span<const std::byte> record);

  private:
    OrderState& order_;
    bool has_begun_ = false;
};

}  // namespace fulmar::sequencer
