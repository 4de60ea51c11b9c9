/// Reads the order's place and the names of its sources from a member's snapshot. threads: one.
#pragma once

#include <string>
#include <vector>

#include "apps/fulmar/archive_storage.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/place.h"
#include "sequencer/state/member_order.h"

namespace fulmar::cli {

struct OrderSources {
    sequencer::Place place{};
    std::vector<std::string> names{};  ///< of the sources 1, 2, 3 ...
};

[[nodiscard]] std::vector<std::string> names_of_sources(const sequencer::OrderState& order);

/// Loads a member's snapshot into a new state, and returns its position.  errors: as below.
[[nodiscard]] Result<std::int64_t> load_member_order(
    ArchiveStorage& storage, const std::string& file_name, sequencer::MemberOrder& state);
/// errors: the file is missing or damaged.
[[nodiscard]] Result<OrderSources> read_order_sources(ArchiveStorage& storage, const std::string& file_name);

}  // namespace fulmar::cli
