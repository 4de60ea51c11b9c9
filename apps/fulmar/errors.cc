// fulmar errors: what went wrong in a driver, each distinct error once, with its count.
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "apps/fulmar/command.h"
#include "apps/watch/driver_view.h"
#include "archive/error_file.h"
#include "base/printable.h"
#include "base/units.h"
#include "cluster/error_file.h"
#include "layout/error_log.h"

namespace fulmar::cli {

namespace {

/// Indents every line, so that a stock driver's stack trace stays readable and a client's text cannot pass
/// for another record.
void print_indented(std::string_view text) {
    do {
        const std::size_t end = std::min(text.find('\n'), text.size());
        fmt::print("  {}\n", base::printable(text.substr(0, end)));
        text.remove_prefix(std::min(end + 1, text.size()));
    } while (!text.empty());
}

/// Adds to `count`. False: the log is damaged after what is shown.
bool list_log(const Common& common, std::span<const std::byte> log, int& count) {
    layout::ErrorLogCursor cursor(log);
    layout::ErrorRecord record;
    while (cursor.next(record)) {
        ++count;
        if (common.json) {
            const nlohmann::ordered_json line{{"count", record.observation_count},
                {"first_ms", record.first_observation_ms}, {"last_ms", record.last_observation_ms},
                {"error", record.text}};
            print_json(line);
        } else {
            fmt::print("{}, first {}, last {}\n", base::count_text(record.observation_count, "time"),
                time_text(record.first_observation_ms), time_text(record.last_observation_ms));
            print_indented(record.text);
        }
    }
    return !cursor.corrupt();
}

/// Returns the names of the files in which a member and archives keep their errors.
std::set<std::string> error_files_in(const std::string& dir) {
    std::set<std::string> names;
    std::error_code failed;
    for (const auto& entry : std::filesystem::directory_iterator(dir, failed)) {
        if (std::string name = entry.path().filename(); name.starts_with(archive::kErrorFilePrefix)) {
            names.insert(std::move(name));
        }
    }
    names.emplace(cluster::kErrorFileName);
    return names;
}

int list_errors(const Common& common) {
    auto driver = watch::DriverView::open(common.dir);
    if (!driver) {
        return report("errors", driver.error());
    }
    int count = 0;
    bool is_whole = list_log(common, driver->cnc().error_log(), count);
    for (const std::string& name : error_files_in(common.dir)) {
        if (const auto file = watch::open_file(common.dir, name)) {
            is_whole = list_log(common, (*file)->bytes(), count) && is_whole;
        }
    }
    if (!is_whole) {
        return report("errors", {ErrorCode::kGeneric, "the error log is damaged after the errors shown"});
    }
    if (!common.json) {
        fmt::print("{} distinct errors\n", count);
    }
    return kExitPass;
}

}  // namespace

Run add_errors(CLI::App& app) {
    auto common = std::make_shared<Common>();
    auto* verb = app.add_subcommand(
        "errors", "show the distinct errors of a driver and of its archives or member, with their counts");
    add_common(*verb, *common);
    return [common] { return list_errors(*common); };
}

}  // namespace fulmar::cli
