// fulmar errors: what went wrong in a driver, each distinct error once, with its count.
#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "apps/fulmar/command.h"
#include "apps/watch/driver_errors.h"
#include "base/printable.h"
#include "base/units.h"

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

void print_record(const Common& common, const layout::ErrorRecord& record) {
    if (common.json) {
        print_json({{"count", record.observation_count}, {"first_ms", record.first_observation_ms},
            {"last_ms", record.last_observation_ms}, {"error", record.text}});
    } else {
        fmt::print("{}, first {}, last {}\n", base::count_text(record.observation_count, "time"),
            time_text(record.first_observation_ms), time_text(record.last_observation_ms));
        print_indented(record.text);
    }
}

int list_errors(const Common& common) {
    auto driver = watch::DriverView::open(common.dir);
    if (!driver) {
        return report("errors", driver.error());
    }
    int count = 0;
    const bool is_whole = watch::for_each_error(*driver, [&](const layout::ErrorRecord& record) {
        ++count;
        print_record(common, record);
    });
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
