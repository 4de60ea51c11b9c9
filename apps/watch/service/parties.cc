#include "apps/watch/service/parties.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/printable.h"
#include "health/placement_words.h"
#include "sequencer/leader/control/operator_schema.h"

namespace fulmar::watch {

CallResult<std::vector<Party>> ask_for_parties(
    StatusSource& line, const MemberStatus& status, bool is_sequencer) {
    std::vector<Party> parties;
    const auto add = [&parties](const char* kind, const std::string& name, std::int32_t told) {
        if (const auto placement = layout::Placement::decode(told)) {
            parties.push_back({kind, base::printable(name), *placement});
        }
    };
    for (const auto member : status->group<"members">()) {
        add("member", std::to_string(member.get<"id">()), member.get<"placement">().value_or(0));
    }
    if (!is_sequencer || parties.empty()) {
        return parties;
    }
    FULMAR_TRY(bytes, line.ask({StatusTopic::kPlacements}));
    if (const auto answer = sbe::Decoder<sequencer::PlacementsAnswer>::decode(bytes)) {
        for (const auto writer : answer->group<"writers">()) {
            const std::string name(writer.data<"name">());
            const std::string replica(writer.data<"replica">());
            add(replica.empty() ? "gateway" : "replica",
                replica.empty() ? name : fmt::format("{}/{}", name, replica), writer.get<"placement">());
        }
    }
    return parties;
}

void mark_throttled(std::vector<Party>& parties, const health::Troubles& troubles) {
    for (const health::Trouble& trouble : troubles) {
        const auto at = trouble.figures.find("at");
        for (Party& party : parties) {
            party.is_throttled |= trouble.kind == health::Kind::kThrottled && at != trouble.figures.end() &&
                                  party.kind == "member" && party.name == at->second;
        }
    }
}

nlohmann::ordered_json parties_json(const std::vector<Party>& parties) {
    auto list = nlohmann::ordered_json::array();
    for (const auto& [kind, name, placement, is_throttled] : parties) {
        list.push_back({{"kind", kind}, {"name", name},
            {"bypasses_kernel", placement.network == layout::Placement::Network::kBypass},
            {"dpdk", placement.network != layout::Placement::Network::kSockets},
            {"cpu", placement.cpu < 0 ? nlohmann::ordered_json() : nlohmann::ordered_json(placement.cpu)},
            {"shares_core", placement.shares_core}, {"spins", placement.spins}, {"throttled", is_throttled},
            {"remedy", health::placement_remedy(placement, kind)}});
    }
    return list;
}

std::vector<std::string> parties_lines(const std::vector<Party>& parties) {
    constexpr std::size_t kNamesMax = 5;
    constexpr std::size_t kLinesMax = 12;
    std::vector<std::string> lines;
    for (std::vector<Party> left = parties; !left.empty();) {
        if (lines.size() == kLinesMax) {
            lines.push_back(fmt::format("--json lists {} further parties", left.size()));
            break;
        }
        const Party first = left.front();
        std::vector<std::string> names;
        const std::size_t count = std::erase_if(left, [&](const Party& each) {
            const bool is_alike = each.kind == first.kind && each.is_throttled == first.is_throttled &&
                                  each.placement.encoded() == first.placement.encoded();
            if (is_alike && names.size() < kNamesMax) {
                names.push_back(each.name);
            }
            return is_alike;
        });
        lines.push_back(fmt::format("{}{} {}{}: {}", first.kind, count > 1 ? "s" : "", fmt::join(names, ", "),
            count > names.size() ? fmt::format(" and {} more", count - names.size()) : "",
            health::placement_line(first.placement, first.kind, first.is_throttled)));
    }
    return lines;
}

}  // namespace fulmar::watch
