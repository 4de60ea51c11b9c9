#include "apps/fulmar/top_screen.h"

#include <algorithm>
#include <cstdlib>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <optional>
#include <utility>

#include "apps/fulmar/status/service_screen.h"
#include "base/printable.h"
#include "base/units.h"
#include "metrics/counter_fields.h"

namespace fulmar::cli {
namespace {

using metrics::Severity;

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

Table table_of(const std::vector<metrics::TopicRow>& rows) {
    Table table("<>>>>>", {"topic", "size", "span", "last message", "readers", "gaps"});
    for (const auto& row : rows) {
        table.add({row.name, size_cell(row.bytes), time_cell(row.span),
                      time_cell(row.age) + (row.age ? " ago" : ""), std::to_string(row.readers),
                      std::to_string(row.gaps)},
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

/// Lists the troubles that the member's counters show and the verdict does not, such as notices.
Table further_troubles_of(const watch::Overview& overview) {
    Table table("~", {"this member also sees"});
    const auto add = [&table](const std::string& name, const auto& row) {
        if (!row.troubles.empty()) {
            table.add({name}, row.severity, row.matter);
        }
    };
    for (const auto& row : overview.clusters) {
        add("the cluster", row);
    }
    for (const auto& row : overview.members) {
        add("member " + number_cell(row.member), row);
    }
    for (const auto& row : overview.sources) {
        add(row.name, row);
    }
    return table;
}

/// Says what only the counters of the member on this driver tell.
std::string own_member_line(const std::vector<metrics::MemberRow>& rows) {
    const auto own = std::ranges::find_if(rows, &metrics::MemberRow::is_local);
    if (own == rows.end()) {
        return "";
    }
    std::optional<std::int64_t> difference_ns;
    for (const auto& row : rows) {
        if (row.clock_difference) {
            difference_ns = std::max(difference_ns.value_or(0), std::abs(row.clock_difference->ns));
        }
    }
    return fmt::format("member {} (here): {}{}{}", number_cell(own->member),
        own->disk_free ? size_cell(own->disk_free) + " of disk free, " : "",
        own->snapshot_age ? "snapshot " + base::duration_text(*own->snapshot_age) + " old" : "no snapshot",
        difference_ns ? ", clocks within " + base::duration_text(nanoseconds(*difference_ns)) : "");
}

/// Replaces the troubles that the head names or explains by a pointer to it. The head has the cause, and the
/// first `others_shown` of the other troubles. A row that only follows one of them loses its colour.
template <class Row>
void point_to_head(
    Row& row, const health::Verdict& verdict, std::size_t others_shown, const std::string& dir) {
    std::vector<std::string> words;
    row.severity = Severity::kNone;
    for (health::Trouble& trouble : std::exchange(row.troubles, {})) {
        const auto root = watch::root_in_row(verdict, trouble, row);
        if (!root || *root > others_shown) {
            words.push_back(words_for(trouble, {.dir = dir, .row = Row::kAbout}).text);
            row.severity = std::max(row.severity, trouble.severity());
            row.troubles.push_back(std::move(trouble));
            continue;
        }
        if (std::ranges::count(words, pointer_to(*root)) == 0) {
            words.push_back(pointer_to(*root));
        }
        if (trouble.kind == (*root == 0 ? verdict.cause->trouble : verdict.others[*root - 1]).kind) {
            row.severity = std::max(row.severity, trouble.severity());
        }
    }
    row.matter = fmt::format("{}", fmt::join(words, "; "));
}

void show_causes_once(watch::Overview& overview, const health::Verdict& verdict, std::size_t others_shown) {
    const auto point_rows = [&](auto& rows) {
        for (auto& row : rows) {
            point_to_head(row, verdict, others_shown, overview.dir);
        }
    };
    [&](auto&... lists) { (point_rows(lists), ...); }(overview.clusters, overview.members, overview.sources,
        overview.applications, overview.archives, overview.topics, overview.recordings, overview.ports,
        overview.paths, overview.links);
    for (metrics::StreamRow& row : overview.streams) {
        if (watch::follows_cause(verdict, row)) {
            row.severity = Severity::kNone;
            row.matter = pointer_to(0);
        }
    }
}

/// Beside the leader's view, a follower's counters add nothing about the cluster and the others.
void drop_followers_guesses(watch::Overview& overview) {
    overview.clusters.clear();
    overview.sources.clear();
    for (metrics::MemberRow& row : overview.members) {
        if (!row.is_local) {
            row.troubles.clear();
        }
    }
}

/// Without a cause in the service, it counts the problems of the driver's processes and streams.
std::vector<std::string> head_of(
    const watch::Overview& overview, const health::Reader& reader, const Screen& screen) {
    if (overview.verdict && overview.verdict->cause) {
        return verdict_lines(*overview.verdict, reader, screen);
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

std::string footer_of(
    const watch::Overview& overview, std::size_t hidden, bool has_service, bool takes_keys) {
    std::string footer = overview.streams.empty() ? "No client publishes or subscribes yet. " : "";
    const char* const how = takes_keys ? "a" : "--all";
    if (has_service) {
        footer += fmt::format("{} shows this driver's own tables and all its streams. ", how);
    } else if (hidden > 0) {
        footer += fmt::format("{} of Fulmar's own streams are hidden; {} shows them. ", hidden, how);
    }
    footer += takes_keys ? "q quits. " : "";
    return footer.substr(0, footer.size() - 1);
}

}  // namespace

std::vector<std::string> top_lines(
    watch::Overview overview, const std::optional<watch::ServiceView>& service, const TopView& view) {
    // The footer has the last line.
    const Screen screen{
        view.screen.width, std::max(view.screen.height, std::size_t{2}) - 1, view.screen.has_colour};
    // A service's view is of one cluster.
    const bool has_service = service && service->member && !view.shows_all && overview.clusters.size() == 1;
    if (has_service) {
        overview.verdict = service->verdict;
        if (service->is_leaders && !overview.clusters.front().is_leaders_view) {
            drop_followers_guesses(overview);
        }
    }
    if (overview.verdict && overview.verdict->cause && !view.shows_all) {
        show_causes_once(overview, *overview.verdict, has_service ? overview.verdict->others.size() : 0);
    }
    std::vector<std::string> head =
        head_of(overview, has_service ? service->reader : health::Reader{.dir = overview.dir}, screen);
    std::vector<Section> sections;
    if (has_service) {
        const std::vector<std::string> remarks = lines_after_verdict(*service, screen);
        head.insert(head.end(), remarks.begin(), remarks.end());
        sections = service_sections(*service, screen, ServiceVerb::kTop);
        sections.push_back({.lines = screen.wrapped(own_member_line(overview.members))});
        sections.push_back({further_troubles_of(overview)});
        sections.push_back({canaries_of(overview.sources)});
    } else {
        sections = {{table_of(overview.clusters)}, {table_of(overview.members)},
            {applications_of(overview.sources)}, {canaries_of(overview.sources)},
            {gateways_of(overview.sources)}};
    }
    const Table streams = table_of(overview.streams, view.shows_all);
    for (const Table& table : {table_of(overview.applications), table_of(overview.archives),
             table_of(overview.topics), table_of(overview.recordings), table_of(overview.ports),
             table_of(overview.paths), table_of(overview.links), streams}) {
        sections.push_back({table});
    }
    std::vector<std::string> lines = stacked(std::move(head), std::move(sections), screen, has_service);
    const std::string footer =
        footer_of(overview, overview.streams.size() - streams.size(), has_service, view.takes_keys);
    if (!footer.empty()) {
        lines.push_back(screen.line(footer, "2"));
    }
    return lines;
}

}  // namespace fulmar::cli
