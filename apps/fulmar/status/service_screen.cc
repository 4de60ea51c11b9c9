#include "apps/fulmar/status/service_screen.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "apps/watch/service/service_json.h"
#include "base/units.h"

namespace fulmar::cli {
namespace {

using nlohmann::ordered_json;

/// A list on the screen names so many things, and counts the others.
constexpr std::size_t kListedMax = 5;

struct JsonColumn {
    const char* title;
    const char* key;
};

/// Returns null if the key is missing, or if `object` is null itself.
const ordered_json& json_field(const ordered_json& object, const char* key) {
    static const ordered_json null;
    return object.contains(key) ? object[key] : null;
}

/// A key's name says which unit its value has.
std::string json_cell(const ordered_json& row, const char* name) {
    const ordered_json& value = json_field(row, name);
    const std::string_view key = name;
    if (value.is_array() && !value.empty()) {
        return fmt::format("{}", fmt::join(value.get<std::vector<std::string>>(), ","));
    }
    if (!value.is_number()) {
        std::string text = value.is_string() ? value.get<std::string>() : "";
        std::ranges::replace(text, '_', key == "state" ? ' ' : '_');
        return text.empty() ? "-" : text;
    }
    const auto number = value.get<std::int64_t>();
    return key.starts_with("bytes") ? base::size_text(number)
           : key.ends_with("_ns")   ? base::duration_text(nanoseconds(number))
                                    : std::to_string(number);
}

bool is_above_zero(const ordered_json& row, const char* key) {
    const ordered_json& value = json_field(row, key);
    return value.is_number() && value.get<std::int64_t>() > 0;
}

bool has_problem(const ordered_json& row) {
    return !json_field(row, "problem").is_null();
}

/// Returns the pointer to the row's problem after `before`, or an empty text.
std::string pointer_in(const ordered_json& row, const std::string& before = "") {
    return has_problem(row) ? before + pointer_to(row["problem"]["number"].get<std::size_t>()) : "";
}

/// Only the row that a trouble is about gets its colour.
metrics::Severity severity_in(const ordered_json& row, const health::Verdict& verdict) {
    if (!has_problem(row) || row["problem"]["is_consequence"].get<bool>()) {
        return metrics::Severity::kNone;
    }
    return verdict.is_stopped() && row["problem"]["number"].get<std::size_t>() == 0
               ? metrics::Severity::kCritical
               : metrics::Severity::kWarning;
}

/// Rows with a problem come first, since a low screen shows only the first ones.
std::vector<const ordered_json*> problems_first(const ordered_json& rows) {
    std::vector<const ordered_json*> sorted;
    for (const ordered_json& row : rows) {
        sorted.push_back(&row);
    }
    std::ranges::stable_sort(sorted, {}, [](const ordered_json* row) { return !has_problem(*row); });
    return sorted;
}

std::string names_text(std::vector<std::string> names) {
    const std::size_t further = names.size() - std::min(names.size(), kListedMax);
    names.resize(names.size() - further);
    return fmt::format(
        "{}{}", fmt::join(names, ", "), further > 0 ? fmt::format(" and {} more", further) : "");
}

/// Replicas that are alike share their description, as in `a, b (version 2); c (standby, version 3)`.
std::string replicas_text(const ordered_json& replicas) {
    // Descriptions that begin with the version sort last, so unusual replicas come first.
    std::map<std::string, std::vector<std::string>> by_description;
    for (const ordered_json& replica : replicas) {
        std::string description;
        for (const std::string& word : {json_cell(replica, "state"), json_cell(replica, "role")}) {
            description += word == "live" || word == "writer" || word == "-" ? "" : word + ", ";
        }
        description += json_field(replica, "eager") == true ? "eager, " : "";
        description += json_field(replica, "version").is_null() ? "unknown version"
                                                                : "version " + json_cell(replica, "version");
        by_description[description].push_back(json_cell(replica, "name"));
    }
    std::string text;
    for (const auto& [description, names] : by_description) {
        text += fmt::format("{} {} ({})", text.empty() ? "replicas:" : ";", names_text(names), description);
    }
    return text;
}

Table json_table(const std::vector<const ordered_json*>& rows, const health::Verdict& verdict,
    std::string_view alignment, const std::vector<JsonColumn>& columns) {
    std::vector<std::string> cells(columns.size());
    std::ranges::transform(columns, cells.begin(), &JsonColumn::title);
    Table table(alignment, cells);
    for (const ordered_json* row : rows) {
        std::ranges::transform(
            columns, cells.begin(), [row](const JsonColumn& each) { return json_cell(*row, each.key); });
        table.add(cells, severity_in(*row, verdict), pointer_in(*row));
        table.add_detail(replicas_text(json_field(*row, "replicas")));
    }
    return table;
}

std::set<std::string> cells_of_column(const ordered_json& rows, const char* key) {
    std::set<std::string> cells;
    for (const ordered_json& row : rows) {
        cells.insert(json_cell(row, key));
    }
    cells.erase("-");
    return cells;
}

std::string cluster_sentence(const ordered_json& cluster, const watch::ServiceView& view, ServiceVerb verb) {
    std::string text = cluster["name"].is_null() ? "" : cluster["name"].get<std::string>() + ": ";
    const int bearable = cluster["failures_bearable"];
    text += cluster["leader"].is_null()
                ? "no leader is known"
                : fmt::format("member {} leads, and the cluster can bear {}", cluster["leader"].get<int>(),
                      bearable > 0 ? base::count_text(bearable, "failure") : "no failure");
    if (!cluster["index"].is_null() && !cluster["leader"].is_null()) {
        text += fmt::format("; index {}, {} a second, {}", cluster["index"].get<std::uint64_t>(),
            base::count_text(cluster["messages_per_s"].get<std::int64_t>(), "message"),
            base::count_text(cluster["gateways"].get<int>(), "gateway"));
    }
    if (const std::string inputs = json_cell(cluster, "inputs"); inputs == "held" || inputs == "refused") {
        text += "; gateways' messages are " + inputs;
    }
    text += pointer_in(cluster, "; ");
    const bool is_leaders = cluster["leader"] == cluster["view_of"];
    if (!is_leaders) {
        text += fmt::format("; this is the view of member {}", cluster["view_of"].get<int>());
    }
    if (verb == ServiceVerb::kTop) {
        text += fmt::format(
            "{}, {:.1f} s old", is_leaders ? "; this is the leader's view" : "", base::in_seconds(view.age));
    }
    return text;
}

/// Returns the mode that all members have which tell one, or an empty text.
std::string common_link_mode(const ordered_json& members) {
    const std::set<std::string> modes = cells_of_column(members, "links");
    return modes.size() > 1 ? "" : modes.empty() ? "off" : *modes.begin();
}

/// A column that would tell nothing is left out.
Table members_table(const ordered_json& members, const health::Verdict& verdict, bool is_plain) {
    std::vector<JsonColumn> columns;
    std::string alignment;
    const auto add = [&](bool is_telling, char aligned, JsonColumn column) {
        if (is_telling) {
            alignment += aligned;
            columns.push_back(column);
        }
    };
    std::set<std::string> ports = cells_of_column(members, "ports");
    ports.erase("udp");
    add(true, '<', {"member", "id"});
    add(true, '~', {"address", "address"});
    add(!cells_of_column(members, "zone").empty(), '~', {"zone", "zone"});
    add(!ports.empty(), '~', {"ports", "ports"});
    add(cells_of_column(members, "release").size() > 1, '~', {"release", "release"});
    add(true, '<', {"state", "state"});
    add(true, '>', {"behind", "bytes_behind"});
    add(!is_plain, '<', {"secure", "links"});
    return json_table(problems_first(members), verdict, alignment, columns);
}

/// Lists only the gateways that have a problem, or whose messages are not taken.
Section gateways_section(const ordered_json& gateways, const health::Verdict& verdict, const Screen& screen) {
    std::vector<const ordered_json*> rows = problems_first(gateways);
    std::erase_if(rows, [](const ordered_json* row) {
        const std::string inputs = json_cell(*row, "inputs");
        return !has_problem(*row) &&
               (json_cell(*row, "state") != "open" || (inputs != "held" && inputs != "refused"));
    });
    Section section;
    if (rows.size() > kListedMax) {
        section.lines =
            screen.wrapped("--json lists " + base::count_text(rows.size() - kListedMax, "more such gateway"));
        rows.resize(kListedMax);
    }
    section.table = json_table(rows, verdict, "~<<~",
        {{"gateway", "name"}, {"state", "state"}, {"inputs", "inputs"}, {"sends to", "recipient"}});
    return section;
}

std::string counted_apart_text(const ordered_json& latency) {
    std::vector<std::string> clauses;
    if (is_above_zero(latency, "unanswered")) {
        clauses.push_back(
            base::count_text(latency["unanswered"].get<std::int64_t>(), "sample") + " got no answer");
    }
    if (is_above_zero(latency, "held_ns")) {
        clauses.push_back("gateways were held for " + json_cell(latency, "held_ns"));
    }
    return fmt::format("{}", fmt::join(clauses, "; "));
}

Section latency_section(const ordered_json& applications, const Screen& screen) {
    constexpr auto kParts = std::to_array<JsonColumn>({{"total", "total"},
        {"request commit", "request_commit"}, {"handling", "handling"}, {"answer commit", "answer_commit"}});
    Table table("~<>>>>?", {"latency", "part", "p50", "p90", "p99", "p99.9", "samples"});
    std::string window;
    for (const ordered_json& application : applications) {
        const ordered_json& latency = json_field(application, "latency");
        const std::string apart = counted_apart_text(latency);
        if (apart.empty() && !is_above_zero(json_field(latency, "total"), "samples")) {
            continue;
        }
        for (const JsonColumn& each : kParts) {
            const ordered_json& part = json_field(latency, each.key);
            if (&each == &kParts.front() || is_above_zero(part, "samples")) {
                table.add({json_cell(application, "name"), each.title, json_cell(part, "p50_ns"),
                              json_cell(part, "p90_ns"), json_cell(part, "p99_ns"),
                              json_cell(part, "p999_ns"), json_cell(part, "samples")},
                    metrics::Severity::kNone, "");
            }
        }
        table.add_detail(apart);
        window = json_cell(latency, "window_ns");
    }
    if (table.size() == 0) {
        return {};
    }
    return {std::move(table),
        screen.wrapped(
            "over the last " + window + "; the network and gateways' queues are not included", "2")};
}

/// Members whose certificates expire on the same day share a line.
std::vector<std::string> certificate_lines(const ordered_json& certificates) {
    std::map<std::string, std::vector<std::string>> by_expiry;
    for (const ordered_json& certificate : certificates) {
        if (is_above_zero(certificate, "expires_at_s")) {
            const auto expiry = certificate["expires_at_s"].get<std::time_t>();
            std::tm day{};
            (void)::gmtime_r(&expiry, &day);
            by_expiry[fmt::format("{}-{:02}-{:02}{}", day.tm_year + 1900, day.tm_mon + 1, day.tm_mday,
                          pointer_in(certificate, "; "))]
                .push_back(json_cell(certificate, "member"));
        }
    }
    std::vector<std::string> lines;
    lines.reserve(by_expiry.size());
    for (const auto& [expiry, members] : by_expiry) {
        lines.push_back(members.size() == 1 ? fmt::format("the certificate of member {} is valid until {}",
                                                  members.front(), expiry)
                                            : fmt::format("the certificates of members {} are valid until {}",
                                                  fmt::join(members, ", "), expiry));
    }
    return lines;
}

Section text_section(const std::vector<std::string>& sentences, const Screen& screen) {
    Section section;
    for (const std::string& sentence : sentences) {
        const std::vector<std::string> lines = screen.wrapped(sentence);
        section.lines.insert(section.lines.end(), lines.begin(), lines.end());
    }
    return section;
}

}  // namespace

std::vector<std::string> verdict_lines(
    const health::Verdict& verdict, const health::Reader& reader, const Screen& screen) {
    using enum metrics::Severity;
    return screen.wrapped(line_of(verdict, reader),
        !verdict.cause ? kFineStyle : Screen::style_of(verdict.is_stopped() ? kCritical : kWarning));
}

std::vector<std::string> lines_after_verdict(const watch::ServiceView& view, const Screen& screen) {
    const health::Troubles& others = view.verdict.others;
    // They must leave room for the tables.
    const std::size_t shown = std::min(others.size(), std::max(screen.height / 6, std::size_t{1}));
    std::vector<std::string> sentences{view.note};
    for (std::size_t i = 0; i < shown; ++i) {
        sentences.push_back(fmt::format("also: {} [{}]", words_for(others[i], view.reader).text, i + 1));
    }
    if (shown < others.size()) {
        sentences.push_back(fmt::format("({} more; `fulmar top --once` prints all)", others.size() - shown));
    }
    return text_section(sentences, screen).lines;
}

std::string pointer_to(std::size_t number) {
    return number == 0 ? "see above" : fmt::format("see [{}]", number);
}

std::vector<Section> service_sections(
    const watch::ServiceView& view, const Screen& screen, ServiceVerb verb) {
    if (!view.member) {
        return {};
    }
    const ordered_json all = watch::service_json(view);
    const std::string mode = common_link_mode(all["members"]);
    std::vector<std::string> summary{cluster_sentence(all["cluster"], view, verb),
        mode == "off"       ? "links are plain; `fulmar secure --help` says how to seal them"
        : mode == "require" ? "links are sealed"
                            : "links are not protected until every driver has `secure` at require"};
    for (const ordered_json& note : all["notes"]) {
        summary.push_back("note: " + note["text"].get<std::string>());
    }
    std::vector<std::string> closing;
    for (std::size_t i = 0; i < view.zones.size(); ++i) {
        const ordered_json& zone = all["zones"][i];
        closing.push_back(zone_line(view.zones[i], !has_problem(zone)) + pointer_in(zone, "; "));
    }
    for (std::string& line : certificate_lines(json_field(all, "certificates"))) {
        closing.push_back(std::move(line));
    }
    if (verb == ServiceVerb::kStatus && all["cluster"]["leader"] == all["cluster"]["view_of"]) {
        closing.push_back(fmt::format("this is the view of the leader, member {}, {:.1f} s old",
            json_cell(all["cluster"], "view_of"), base::in_seconds(view.age)));
    }
    return {text_section(summary, screen), {members_table(all["members"], view.verdict, mode == "off")},
        {json_table(problems_first(all["applications"]), view.verdict, "~<>>?>>>>>",
            {{"application", "name"}, {"state", "state"}, {"live", "live"}, {"parked", "parked"},
                {"diverged", "diverged"}, {"standbys", "standbys"}, {"version", "version"},
                {"behind", "messages_behind"}, {"snapshot", "snapshot_age_ns"},
                {"recovery", "recovery_ns"}})},
        gateways_section(json_field(all, "gateways"), view.verdict, screen),
        latency_section(all["applications"], screen),
        {json_table(problems_first(all["backups"]), view.verdict, "~>>",
            {{"backup", "name"}, {"behind", "bytes_behind"}, {"last report", "report_age_ns"}})},
        text_section(closing, screen)};
}

std::vector<std::string> service_lines(
    const watch::ServiceView& view, const Screen& screen, ServiceVerb verb) {
    std::vector<std::string> head = verdict_lines(view.verdict, view.reader, screen);
    const std::vector<std::string> remarks = lines_after_verdict(view, screen);
    head.insert(head.end(), remarks.begin(), remarks.end());
    std::vector<Section> sections = service_sections(view, screen, verb);
    sections.push_back(text_section(watch::parties_lines(view.parties), screen));
    return stacked(std::move(head), std::move(sections), screen, true);
}

}  // namespace fulmar::cli
