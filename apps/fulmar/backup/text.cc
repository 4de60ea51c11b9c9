#include "apps/fulmar/backup/text.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/units.h"
#include "base/utc_text.h"
#include "config/advice.h"

namespace fulmar::cli {

std::string backup_place_text(const backup::Catalog& catalog, const backup::Place& place) {
    const auto& cluster = catalog.cluster();
    const std::string text = cluster && cluster->is_sequencer ? fmt::format("index {}", place.index)
                                                              : fmt::format("position {}", place.position);
    return place.time_ns == 0 ? text : text + " (" + base::utc_text(place.time_ns) + ")";
}

nlohmann::ordered_json backup_place_json(const backup::Place& place) {
    return {{"position", place.position}, {"index", place.index}, {"time", base::utc_text(place.time_ns)},
        {"time_ns", place.time_ns}};
}

EndLacks lacks_at_end(const backup::Catalog& catalog) {
    const std::vector<backup::Stretch> stretches = catalog.stretches();
    if (stretches.empty()) {
        return {};
    }
    EndLacks lacks;
    const auto lack = [&](const std::string& what, const std::string& verb) {
        lacks.errors.push_back("the backup's end cannot be restored, since it has no " + what +
                               ": take one with `fulmar " + verb + "`, and let the backup copy it");
    };
    if (!stretches.back().base) {
        lack("snapshot of the members", "cluster snapshot");
    }
    for (const backup::ApplicationFacts& application : stretches.back().lacking) {
        if (catalog.applications().at(application.id).retired_by != INT64_MAX) {
            continue;
        }
        lacks.applications.push_back(application.name);
        if (const std::string name = config::shell_word(application.name); application.stops_restore()) {
            lack("usable snapshot of " + name, "sequencer snapshot " + name);
        }
    }
    return lacks;
}

}  // namespace fulmar::cli
