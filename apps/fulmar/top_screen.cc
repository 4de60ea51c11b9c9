#include "apps/fulmar/top_screen.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <numeric>
#include <optional>

#include "base/printable.h"
#include "base/units.h"
#include "metrics/counter_fields.h"

namespace fulmar::cli {
namespace {

using metrics::Severity;

constexpr std::string_view kFineStyle = "1;32";

std::string size_cell(std::optional<std::int64_t> bytes) {
    return bytes ? base::size_text(*bytes) : "-";
}
std::string time_cell(std::optional<Duration> duration) {
    if (!duration || duration->ns == 0) {
        return "-";
    }
    return (duration->ns < 0 ? "-" : "") + base::duration_text(nanoseconds(std::abs(duration->ns)));
}
std::string number_cell(std::optional<std::int64_t> value) {
    return value ? std::to_string(*value) : "-";
}
std::string word_cell(std::string_view word) {
    return word.empty() ? "-" : std::string(word);
}
std::string rate_cell(double per_second) {
    return fmt::format("{:.0f}", per_second);
}
/// A whole channel would fill the line, so the cell has only its alias or its address.
std::string channel_cell(const std::string& channel) {
    for (const char* key : {"alias=", "endpoint=", "control="}) {
        if (const std::string_view value = metrics::label_field(channel, key, "|"); !value.empty()) {
            return (channel.starts_with("aeron-spy:") ? "spy " : "") + std::string(value);
        }
    }
    return channel.substr(0, channel.find('?'));
}

Table table_of(const std::vector<metrics::ClusterRow>& rows) {
    const bool is_sequencer =
        std::ranges::any_of(rows, [](const auto& row) { return row.index.has_value(); });
    const std::size_t columns = is_sequencer ? 7 : 3;
    const auto first = [columns](std::vector<std::string> cells) {
        cells.resize(columns);
        return cells;
    };
    Table table(std::string_view("<<><>>>").substr(0, columns),
        first({"cluster", "leader", "can bear", "inputs", "index", "messages/s", "refused"}));
    for (const auto& row : rows) {
        const std::int64_t failures = std::max(row.failures_bearable.value_or(0), std::int64_t{0});
        table.add(
            first({std::to_string(row.cluster), row.leader ? fmt::format("member {}", *row.leader) : "none",
                row.failures_bearable ? base::count_text(failures, "failure") : "-", word_cell(row.inputs),
                number_cell(row.index), rate_cell(row.messages_per_s), number_cell(row.refused)}),
            row.severity, row.matter);
    }
    return table;
}

Table table_of(const std::vector<metrics::MemberRow>& rows) {
    Table table("<<<?>?>>>",
        {"member", "role", "standing", "term", "lag", "delay", "clock", "disk free", "snapshot"});
    for (const auto& row : rows) {
        table.add({number_cell(row.member) + (row.is_local ? " (here)" : ""), std::string(row.role),
                      word_cell(row.standing), number_cell(row.term), row.position ? size_cell(row.lag) : "-",
                      time_cell(row.delay), time_cell(row.clock_difference), size_cell(row.disk_free),
                      time_cell(row.snapshot_age)},
            row.severity, row.matter);
    }
    return table;
}

Table applications_of(const std::vector<metrics::SourceRow>& rows) {
    Table table("~<>>>>>?>",
        {"application", "state", "live", "parked", "standbys", "diverged", "version", "behind", "snapshot"});
    for (const auto& row : rows) {
        if (!row.is_gateway) {
            const bool has_one_version = row.lowest_version == row.highest_version;
            table.add({row.name, std::string(row.state), number_cell(row.replicas),
                          number_cell(row.replicas ? std::optional(row.parked) : std::nullopt),
                          number_cell(row.standbys), number_cell(row.diverged),
                          number_cell(row.lowest_version) +
                              (has_one_version ? "" : "-" + number_cell(row.highest_version)) +
                              (has_one_version || !row.active_version
                                      ? ""
                                      : " (" + number_cell(row.active_version) + ")"),
                          number_cell(row.lag), time_cell(row.snapshot_age)},
                row.severity, row.matter);
        }
    }
    return table;
}

Table canaries_of(const std::vector<metrics::SourceRow>& rows) {
    Table table("~>>>", {"rehearsed", "canaries", "compared", "differences"});
    for (const auto& row : rows) {
        if (row.canaries > 0 || row.canary_differences > 0) {
            table.add({row.name, number_cell(row.canaries), number_cell(row.canary_outputs),
                          number_cell(row.canary_differences)},
                metrics::Severity::kNone, "");
        }
    }
    return table;
}

Table gateways_of(const std::vector<metrics::SourceRow>& rows) {
    Table table("~<", {"gateway", "state"});
    for (const auto& row : rows) {
        if (row.is_gateway) {
            table.add({row.name, std::string(row.state)}, row.severity, row.matter);
        }
    }
    return table;
}

Table table_of(const std::vector<metrics::ApplicationRow>& rows) {
    Table table("~>>>>>", {"on this driver", "index", "messages/s", "behind for", "per message", "waiting"});
    for (const auto& row : rows) {
        table.add({row.name, std::to_string(row.index), rate_cell(row.messages_per_s), time_cell(row.lag),
                      time_cell(row.service_time), std::to_string(row.waiting)},
            row.severity, row.matter);
    }
    return table;
}

Table table_of(const std::vector<metrics::ArchiveRow>& rows) {
    Table table("<>>>>>", {"archive", "clients", "recordings", "replays", "errors", "disk free"});
    for (const auto& row : rows) {
        table.add({std::to_string(row.archive), std::to_string(row.clients), std::to_string(row.recordings),
                      std::to_string(row.replays), std::to_string(row.errors), size_cell(row.disk_free)},
            row.severity, row.matter);
    }
    return table;
}

Table table_of(const std::vector<metrics::RecordingRow>& rows) {
    Table table("<~>?>>>", {"recording", "channel", "stream", "position", "rate", "unsynced", "delay"});
    for (const auto& row : rows) {
        table.add({std::to_string(row.recording), channel_cell(row.channel), std::to_string(row.stream),
                      std::to_string(row.position), base::size_text(row.bytes_per_s) + "/s",
                      size_cell(row.backlog), time_cell(row.delay)},
            row.severity, row.matter);
    }
    return table;
}

Table table_of(const std::vector<metrics::PortRow>& rows) {
    Table table("~<>>>", {"port", "link", "received", "sent", "missed"});
    for (const auto& row : rows) {
        table.add({row.name, row.has_link ? "up" : "down", std::to_string(row.received),
                      std::to_string(row.sent), std::to_string(row.missed)},
            row.severity, row.matter);
    }
    return table;
}

Table table_of(const std::vector<metrics::PathRow>& rows) {
    Table table("<", {"path's limit"});
    for (const auto& row : rows) {
        table.add({row.name}, row.severity, row.matter);
    }
    return table;
}

Table table_of(const std::vector<metrics::LinkRow>& rows) {
    Table table("~<<>?", {"driver", "role", "secure", "links", "plain packets"});
    for (const auto& row : rows) {
        table.add({row.name, word_cell(row.facts.role), word_cell(layout::link_mode_name(row.facts.mode)),
                      std::to_string(row.facts.links), std::to_string(row.facts.plain_packets)},
            row.severity, row.matter);
    }
    return table;
}

Table table_of(const std::vector<metrics::StreamRow>& rows, bool shows_own) {
    Table table("<~>?~>>>???", {"", "channel", "stream", "session", "clients", "rate", "backlog", "delay",
                                   "NAKs/s", "RTT", "window"});
    for (const auto& row : rows) {
        if (shows_own || row.purpose.empty() || row.severity >= Severity::kWarning) {
            table.add(
                {row.is_receiving ? "in" : "out",
                    row.purpose.empty() ? channel_cell(row.channel)
                                        : fmt::format("{} {}", row.purpose, channel_cell(row.channel)),
                    std::to_string(row.stream), std::to_string(row.session),
                    fmt::format("{}", fmt::join(row.clients, ",")), base::size_text(row.bytes_per_s) + "/s",
                    size_cell(row.backlog), time_cell(row.delay), rate_cell(row.losses_per_s),
                    time_cell(row.round_trip), row.window > 0 ? size_cell(row.window) : "-"},
                row.severity, row.matter);
        }
    }
    return table;
}

/// Without a cause in the service, it counts the problems of the driver's processes and streams.
std::vector<std::string> head_of(const watch::Overview& overview, const Screen& screen) {
    if (overview.verdict && overview.verdict->cause) {
        return verdict_lines(*overview.verdict, {.dir = overview.dir}, screen);
    }
    std::size_t problems = 0;
    Severity worst = Severity::kNone;
    const auto count = [&](Severity severity) {
        problems += severity >= Severity::kWarning ? 1 : 0;
        worst = std::max(worst, severity);
    };
    overview.for_each_trouble(
        [&](const health::Trouble& each, const auto& /*row*/) { count(each.severity()); });
    std::ranges::for_each(overview.streams, count, &metrics::StreamRow::severity);
    const std::string verdict = problems == 0 ? "No problems" : base::count_text(problems, "problem");
    const bool is_followers_view = !overview.clusters.empty() && !overview.clusters.front().is_leaders_view;
    return {screen.line(fmt::format("{}{} in {}", verdict, is_followers_view ? " that a follower sees" : "",
                            base::printable(overview.dir)),
        problems == 0 ? kFineStyle : Screen::style_of(worst))};
}

/// Gives each table the height that it needs, as far as an equal share of what smaller tables leave allows.
std::vector<std::size_t> heights_of(
    const std::vector<Table>& tables, const Screen& screen, std::size_t room) {
    std::vector<std::size_t> heights;
    heights.reserve(tables.size());
    for (const Table& table : tables) {
        heights.push_back(table.lines(screen).size());
    }
    while (std::accumulate(heights.begin(), heights.end(), std::size_t{0}) > room) {
        --*std::max_element(heights.rbegin(), heights.rend());
    }
    return heights;
}

}  // namespace

std::vector<std::string> verdict_lines(
    const health::Verdict& verdict, const health::Reader& reader, const Screen& screen) {
    return screen.wrapped(line_of(verdict, reader),
        !verdict.cause ? kFineStyle
                       : Screen::style_of(verdict.is_stopped() ? Severity::kCritical : Severity::kWarning));
}

std::vector<std::string> top_lines(const watch::Overview& overview, const TopView& view) {
    const Screen& screen = view.screen;
    std::vector tables{table_of(overview.clusters), table_of(overview.members),
        applications_of(overview.sources), canaries_of(overview.sources), gateways_of(overview.sources),
        table_of(overview.applications), table_of(overview.archives), table_of(overview.recordings),
        table_of(overview.ports), table_of(overview.paths), table_of(overview.links),
        table_of(overview.streams, view.shows_own_streams)};
    const std::size_t folded = overview.streams.size() - tables.back().size();
    std::erase_if(tables, [](const Table& table) { return table.size() == 0; });

    std::string footer = overview.streams.empty() ? "No client publishes or subscribes yet. " : "";
    if (folded > 0) {
        footer += fmt::format("{} of Fulmar's own streams are hidden; {} shows them. ", folded,
            view.takes_keys ? "a" : "--all");
    }
    footer += view.takes_keys ? "q quits. " : "";

    // The verdict, the footer and a blank line before each table take their part of the height.
    std::vector<std::string> lines = head_of(overview, screen);
    const auto heights =
        heights_of(tables, screen, screen.height - std::min(screen.height, lines.size() + tables.size() + 1));
    for (std::size_t i = 0; i < tables.size(); ++i) {
        const auto of_table = tables[i].lines({screen.width, heights[i], screen.has_colour});
        lines.emplace_back();
        lines.insert(lines.end(), of_table.begin(), of_table.end());
    }
    lines.resize(std::min(lines.size(), std::max(screen.height, std::size_t{2}) - 1));
    if (!footer.empty()) {
        lines.push_back(screen.line(footer.erase(footer.size() - 1), "2"));
    }
    return lines;
}

}  // namespace fulmar::cli
