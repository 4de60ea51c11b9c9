#include "pmd_glue/extended_stats.h"

#include <algorithm>
#include <rte_ethdev.h>

namespace fulmar::pmd_glue {
namespace {

constexpr std::array<std::string_view, 7> kTroubles{
    "err", "drop", "discard", "miss", "no_buf", "nombuf", "allowance_exceeded"};

}  // namespace

bool tells_of_trouble(std::string_view name) {
    return std::ranges::any_of(
        kTroubles, [name](std::string_view trouble) { return name.find(trouble) != std::string_view::npos; });
}

ExtendedStats::ExtendedStats(std::uint16_t port_id) : port_id_(port_id), chosen_(choose(port_id)) {}

std::vector<ExtendedStats::Count> ExtendedStats::choose(std::uint16_t port_id) {
    const int count = ::rte_eth_xstats_get_names(port_id, nullptr, 0);
    std::vector<rte_eth_xstat_name> names(static_cast<std::size_t>(std::max(count, 0)));
    // A device that has none answers with an error.
    const int got = ::rte_eth_xstats_get_names(port_id, names.data(), static_cast<unsigned>(names.size()));
    names.resize(static_cast<std::size_t>(std::clamp(got, 0, static_cast<int>(names.size()))));
    std::vector<Count> chosen;
    for (std::size_t id = 0; id < names.size() && chosen.size() < kMax; ++id) {
        if (tells_of_trouble(names[id].name)) {
            chosen.push_back({id, names[id].name});
        }
    }
    return chosen;
}

void ExtendedStats::read() {
    std::array<std::uint64_t, kMax> ids{};
    std::array<std::uint64_t, kMax> values{};
    for (std::size_t i = 0; i < chosen_.size(); ++i) {
        ids[i] = chosen_[i].id;
    }
    const auto size = static_cast<unsigned>(chosen_.size());
    if (size > 0 &&
        ::rte_eth_xstats_get_by_id(port_id_, ids.data(), values.data(), size) == static_cast<int>(size)) {
        for (std::size_t i = 0; i < size; ++i) {
            values_[i].store(values[i], std::memory_order_relaxed);
        }
    }
}

}  // namespace fulmar::pmd_glue
