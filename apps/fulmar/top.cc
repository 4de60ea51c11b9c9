// fulmar top shows the streams, members, recordings and applications of a driver, and what is the matter with
// each.
#include <algorithm>
#include <fmt/format.h>
#include <limits>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <sys/ioctl.h>
#include <unistd.h>
#include <vector>

#include "apps/fulmar/command.h"
#include "apps/fulmar/table.h"
#include "apps/watch/monitor.h"
#include "metrics/counter_fields.h"
#include "metrics/units.h"

namespace fulmar::cli {

namespace {

struct TopOptions {
    Common common;
    bool once = false;
};

constexpr const char* kMatterTitle = "what is the matter";

std::string size_cell(std::int64_t bytes) {
    return metrics::size_text(static_cast<double>(bytes));
}
std::string time_cell(Duration duration) {
    return duration.ns == 0 ? "-" : metrics::duration_text(duration);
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
template <class T>
std::string optional_cell(const std::optional<T>& value) {
    return value ? std::to_string(*value) : "-";
}

Table table_of(const std::vector<metrics::MemberRow>& rows) {
    Table table("<><>>>><", {"member", "cluster", "role", "term", "position", "lag", "delay", kMatterTitle});
    for (const auto& row : rows) {
        table.add({optional_cell(row.member) + (row.is_local ? " (here)" : ""), std::to_string(row.cluster),
            std::string(row.role), optional_cell(row.term), optional_cell(row.position),
            row.position ? size_cell(row.lag) : "-", time_cell(row.delay), row.matter});
    }
    return table;
}

Table table_of(const std::vector<metrics::RecordingRow>& rows) {
    Table table("<~>>>>><",
        {"recording", "channel", "stream", "position", "rate", "unsynced", "delay", kMatterTitle});
    for (const auto& row : rows) {
        table.add({std::to_string(row.recording), channel_cell(row.channel), std::to_string(row.stream),
            std::to_string(row.position), metrics::size_text(row.bytes_per_s) + "/s", size_cell(row.backlog),
            time_cell(row.delay), row.matter});
    }
    return table;
}

Table table_of(const std::vector<metrics::ApplicationRow>& rows) {
    Table table("~>>>>><",
        {"application", "index", "messages/s", "behind for", "per message", "waiting", kMatterTitle});
    for (const auto& row : rows) {
        table.add({row.name, std::to_string(row.index), fmt::format("{:.0f}", row.messages_per_s),
            time_cell(row.lag), time_cell(row.service_time), std::to_string(row.waiting), row.matter});
    }
    return table;
}

Table table_of(const std::vector<metrics::StreamRow>& rows) {
    Table table("<~>>~>>>><",
        {"", "channel", "stream", "session", "clients", "rate", "backlog", "delay", "NAKs/s", kMatterTitle});
    for (const auto& row : rows) {
        table.add({row.is_receiving ? "in" : "out", channel_cell(row.channel), std::to_string(row.stream),
            std::to_string(row.session), fmt::format("{}", fmt::join(row.clients, ",")),
            metrics::size_text(row.bytes_per_s) + "/s", size_cell(row.backlog), time_cell(row.delay),
            fmt::format("{:.0f}", row.losses_per_s), row.matter});
    }
    return table;
}

/// On a screen the tables share the height, so that their first rows, which are the urgent ones, stay in
/// view.
void print_tables(const watch::Overview& overview, bool has_screen) {
    winsize screen{};
    const bool is_bounded = has_screen && ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &screen) == 0 &&
                            screen.ws_row > 0 && screen.ws_col > 0;
    const std::size_t width = is_bounded ? screen.ws_col : std::numeric_limits<int>::max();
    std::size_t height = is_bounded ? screen.ws_row : std::numeric_limits<int>::max();
    const auto height_of = [width](const std::vector<std::string>& lines) {
        std::size_t sum = 1;
        for (const std::string& line : lines) {
            sum += (line.size() + width - 1) / width;
        }
        return sum;
    };
    std::vector tables{table_of(overview.members), table_of(overview.recordings),
        table_of(overview.applications), table_of(overview.streams)};
    std::erase_if(tables, [](const Table& table) { return table.size() == 0; });
    std::string text = has_screen ? kClearScreen : "";
    for (std::size_t i = 0; i < tables.size(); ++i) {
        const std::size_t share = height / (tables.size() - i);
        std::size_t count = std::clamp(share, std::size_t{1}, tables[i].size());
        std::vector<std::string> lines = tables[i].lines(count, width);
        while (count > 1 && height_of(lines) > share) {
            lines = tables[i].lines(--count, width);
        }
        height -= std::min(height, height_of(lines));
        text += fmt::format("{}{}\n", i == 0 ? "" : "\n", fmt::join(lines, "\n"));
    }
    fmt::print("{}{}", text, tables.empty() ? "no streams\n" : "");
    std::fflush(stdout);
}

/// Every line has these keys of a stream, so that a program can read them without looking at its `kind`.
void print_json_rows(const watch::Overview& overview) {
    const nlohmann::ordered_json all = watch::to_json(overview);
    for (const char* list : watch::kOverviewLists) {
        for (const auto& row : all[list]) {
            nlohmann::ordered_json line{{"direction", ""}, {"channel", ""}, {"stream_id", 0},
                {"session_id", 0}, {"bytes_per_s", 0.0}, {"backlog", 0}, {"losses_per_s", 0.0}};
            line.update(row);
            print_json(line);
        }
    }
}

int run(const TopOptions& options) {
    watch_signals();
    watch::Monitor monitor(options.common.dir);
    const bool has_screen = isatty(STDOUT_FILENO) != 0 && !options.once;
    for (bool is_first = true;; is_first = false) {
        const auto overview = monitor.look();
        if (!overview) {
            return report("top", overview.error());
        }
        // The first look has no rates yet.
        if (!is_first && options.common.json) {
            print_json_rows(**overview);
        } else if (!is_first) {
            print_tables(**overview, has_screen);
        }
        if ((!is_first && options.once) || !wait_seconds(1)) {
            return kExitPass;
        }
    }
}

}  // namespace

Run add_top(CLI::App& app) {
    auto options = std::make_shared<TopOptions>();
    auto* verb = app.add_subcommand(
        "top", "show streams, members, recordings and applications, and what is the matter with each");
    add_common(*verb, options->common);
    verb->add_flag("--once", options->once, "watch for one second, print all rows, and end");
    verb->footer(
        "The backlog is data that is not sent yet, or that the slowest subscriber has not read. The delay is how\n"
        "long such data was seen to wait. Only the driver of a cluster's leader shows the lag of every member.");
    return [options] { return run(*options); };
}

}  // namespace fulmar::cli
