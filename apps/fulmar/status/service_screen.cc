#include "apps/fulmar/status/service_screen.h"

#include <algorithm>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <set>

#include "apps/fulmar/top_screen.h"
#include "apps/watch/service/service_json.h"
#include "base/units.h"

namespace fulmar::cli {
namespace {

using nlohmann::ordered_json;

struct JsonColumn {
    const char* title;
    const char* key;
};

/// A key's name says which unit its value has.
std::string json_cell(const ordered_json& value, std::string_view key) {
    if (value.is_null() || value.is_string()) {
        std::string text = value.is_null() ? "-" : value.get<std::string>();
        std::ranges::replace(text, '_', key == "state" ? ' ' : '_');
        return text;
    }
    const auto number = value.get<std::int64_t>();
    return key.starts_with("bytes") ? base::size_text(number)
           : key.ends_with("_ns")   ? base::duration_text(nanoseconds(number))
                                    : std::to_string(number);
}

Table json_table(
    const ordered_json& rows, std::string_view alignment, const std::vector<JsonColumn>& columns) {
    std::vector<std::string> cells(columns.size());
    std::ranges::transform(columns, cells.begin(), &JsonColumn::title);
    Table table(alignment, cells);
    for (const ordered_json& row : rows) {
        std::ranges::transform(columns, cells.begin(),
            [&row](const JsonColumn& each) { return json_cell(row[each.key], each.key); });
        table.add(cells, metrics::Severity::kNone, "");
    }
    return table;
}

std::string cluster_sentence(const ordered_json& cluster) {
    std::string text = cluster["name"].is_null() ? "" : cluster["name"].get<std::string>() + ": ";
    const int bearable = cluster["failures_bearable"];
    text += cluster["leader"].is_null()
                ? "no member leads"
                : fmt::format("member {} leads, and the cluster can bear {}", cluster["leader"].get<int>(),
                      bearable > 0 ? base::count_text(bearable, "failure") : "no failure");
    if (!cluster["index"].is_null()) {
        text += fmt::format("; index {}, {} a second, {}", cluster["index"].get<std::uint64_t>(),
            base::count_text(cluster["messages_per_s"].get<std::int64_t>(), "message"),
            base::count_text(cluster["gateways"].get<int>(), "gateway"));
    }
    if (cluster["leader"] != cluster["view_of"]) {
        text += fmt::format("; this is the view of member {}", cluster["view_of"].get<int>());
    }
    return text;
}

/// Returns the mode that all members have which tell one, or an empty text.
std::string common_link_mode(const ordered_json& members) {
    std::set<std::string> modes;
    for (const ordered_json& member : members) {
        if (!member["links"].is_null()) {
            modes.insert(member["links"].get<std::string>());
        }
    }
    return modes.size() > 1 ? "" : modes.empty() ? "off" : *modes.begin();
}

Table members_table(const ordered_json& members, bool is_plain) {
    std::vector<JsonColumn> columns{
        {"member", "id"}, {"address", "address"}, {"state", "state"}, {"behind", "bytes_behind"}};
    if (!is_plain) {
        columns.push_back({"secure", "links"});
    }
    return json_table(members, is_plain ? "<~<>" : "<~<><", columns);
}

}  // namespace

std::vector<std::string> service_lines(const ServiceView& view, const Screen& screen) {
    std::vector<std::string> lines = verdict_lines(view.verdict, view.reader, screen);
    const auto append = [&lines](const std::vector<std::string>& more) {
        lines.insert(lines.end(), more.begin(), more.end());
    };
    for (const health::Trouble& other : view.verdict.others) {
        append(screen.wrapped("also: " + words_for(other, view.reader).text));
    }
    if (!view.member) {
        return lines;
    }
    const ordered_json all = service_json(view);
    lines.emplace_back();
    append(screen.wrapped(cluster_sentence(all["cluster"])));
    const std::string mode = common_link_mode(all["members"]);
    append(screen.wrapped(mode == "off" ? "links are plain; `fulmar secure --help` says how to seal them"
                          : mode == "require"
                              ? "links are sealed"
                              : "links are not protected until every driver has `secure` at require"));
    for (const ordered_json& note : all["notes"]) {
        append(screen.wrapped("note: " + note["text"].get<std::string>()));
    }
    for (const Table& table : {members_table(all["members"], mode == "off"),
             json_table(all["applications"], "~<>>?>>>>",
                 {{"application", "name"}, {"state", "state"}, {"live", "live"}, {"parked", "parked"},
                     {"diverged", "diverged"}, {"standbys", "standbys"}, {"version", "version"},
                     {"behind", "messages_behind"}, {"snapshot", "snapshot_age_ns"}}),
             json_table(all["backups"], "~>>",
                 {{"backup", "name"}, {"behind", "bytes_behind"}, {"last report", "report_age_ns"}})}) {
        if (table.size() > 0) {
            lines.emplace_back();
            append(table.lines({.width = screen.width, .has_colour = screen.has_colour}));
        }
    }
    if (!view.zones.empty()) {
        lines.emplace_back();
    }
    for (const ZoneStatus& zone : view.zones) {
        append(screen.wrapped(zone_line(zone)));
    }
    if (!view.parties.empty()) {
        lines.emplace_back();
    }
    for (const std::string& each : parties_lines(view.parties)) {
        append(screen.wrapped(each));
    }
    return lines;
}

}  // namespace fulmar::cli
