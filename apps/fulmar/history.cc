// fulmar history: what clients asked a driver for, and what it told them. The file outlives a driver that
// died.
#include "apps/fulmar/history.h"

#include <fmt/format.h>
#include <memory>

#include "apps/watch/history_cursor.h"
#include "apps/watch/history_record.h"
#include "base/printable.h"

namespace fulmar::cli {

namespace {

void show(const Common& common, const watch::HistoryRecord& record) {
    if (common.json) {
        nlohmann::ordered_json line{{"number", record.number}, {"time_ns", record.epoch_ns},
            {"by", record.is_event ? "driver" : "client"}, {"what", record.what}};
        line.update(record.fields);
        print_json(line);
        return;
    }
    constexpr std::int64_t kMillisecond = 1'000'000;
    fmt::print("{} {} {}{}\n", time_text(record.epoch_ns / kMillisecond), record.is_event ? "<" : ">",
        record.what, base::printable(watch::fields_text(record)));
}

void show_new(const Common& common, watch::HistoryCursor& cursor) {
    cursor.read([&common](const watch::HistoryRecord& record) { show(common, record); },
        [](std::uint64_t missed) {
            fmt::print(stderr, "fulmar history: {} entries were overwritten before they were read\n", missed);
        });
    std::fflush(stdout);
}

/// Shows what came since, and goes on with the next driver's history once that has an entry.
void follow(const Common& common, watch::HistoryCursor& cursor) {
    auto current = watch::HistoryCursor::open(common.dir);  // A driver that starts has none for a moment.
    show_new(common, cursor);
    if (current && current->replaces(cursor)) {
        cursor = std::move(*current);
        show_new(common, cursor);
    }
}

}  // namespace

int show_history(std::string_view verb, const HistoryOptions& options) {
    auto cursor = watch::HistoryCursor::open(options.common.dir, options.count);
    if (!cursor) {
        return report(verb, cursor.error());
    }
    show_new(options.common, *cursor);
    if (options.follow) {
        constexpr double kLook_s = 0.1;
        for (watch_signals(); wait_seconds(kLook_s);) {
            follow(options.common, *cursor);
        }
    }
    return kExitPass;
}

Run add_history(CLI::App& app) {
    auto options = std::make_shared<HistoryOptions>();
    auto* verb = app.add_subcommand("history",
        "show clients' commands (>) and the driver's responses (<), even after the driver has died");
    add_common(*verb, options->common);
    verb->add_option(
            "--count", options->count, "how many of the last entries to show; a driver keeps about 1000")
        ->capture_default_str();
    verb->add_flag("-f,--follow", options->follow, "keep printing new entries until interrupted");
    return [options] { return show_history("history", *options); };
}

}  // namespace fulmar::cli
