#include "apps/fulmar/order_sources.h"

#include "backup/restore_cut.h"
#include "cluster/snapshot_input.h"

namespace fulmar::cli {

std::vector<std::string> names_of_sources(const sequencer::OrderState& order) {
    std::vector<std::string> names;
    for (const sequencer::SourceState& source : order.sources()) {
        names.push_back(source.name);
    }
    return names;
}

Result<OrderSources> read_order_sources(ArchiveStorage& storage, const std::string& file_name) {
    sequencer::MemberOrder state;
    cluster::SnapshotInput input(storage.hub(), file_name,
        [&state](std::span<const std::byte> record) { return backup::load_order_record(state, record); });
    storage.run(input);
    if (input.error()) {
        return Unexpected{*input.error()};
    }
    const sequencer::OrderState& order = state.order();
    return OrderSources{{input.head().position, order.index(), order.time_ns()}, names_of_sources(order)};
}

}  // namespace fulmar::cli
