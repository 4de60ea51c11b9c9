#include "apps/fulmar/stored/order_sources.h"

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

Result<std::int64_t> load_member_order(
    ArchiveStorage& storage, const std::string& file_name, sequencer::MemberOrder& state) {
    cluster::SnapshotInput input(storage.hub(), file_name,
        [&state](std::span<const std::byte> record) { return backup::load_order_record(state, record); });
    storage.run(input);
    if (input.error()) {
        return Unexpected{*input.error()};
    }
    return input.head().position;
}

Result<OrderSources> read_order_sources(ArchiveStorage& storage, const std::string& file_name) {
    sequencer::MemberOrder state;
    FULMAR_TRY(position, load_member_order(storage, file_name, state));
    const sequencer::OrderState& order = state.order();
    return OrderSources{{position, order.index(), order.time_ns()}, names_of_sources(order)};
}

}  // namespace fulmar::cli
