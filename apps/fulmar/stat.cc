// fulmar stat: the counters of a driver, once or as they change.
#include <algorithm>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <unistd.h>
#include <vector>

#include "apps/fulmar/command.h"
#include "apps/watch/driver_view.h"
#include "base/printable.h"
#include "base/units.h"
#include "drivers/flags/number_flags.h"
#include "metrics/families.h"

namespace fulmar::cli {

namespace {

struct StatOptions {
    Common common;
    std::vector<int> types;
    std::string match;
    double watch_s = 0;
    bool nonzero = false;
};

bool wanted(const StatOptions& options, const observe::CounterView& counter) {
    const bool type_ok = options.types.empty() || std::find(options.types.begin(), options.types.end(),
                                                      counter.type_id) != options.types.end();
    return type_ok && (!options.nonzero || counter.value != 0) &&
           (options.match.empty() || counter.label.find(options.match) != std::string_view::npos);
}

/// Returns the value of a size or a duration with its unit, or a date, in brackets. Other counters have no
/// unit.
std::string unit_note(const observe::CounterView& counter) {
    const metrics::Family& family = metrics::family_of(counter.type_id, counter.key);
    if (family.name.ends_with("_bytes") || family.name.ends_with("_bytes_total")) {
        return "  [" + base::size_text(counter.value) + "]";
    }
    if (family.name.ends_with("_timestamp_seconds")) {
        constexpr double kEndOfYear9999 = 253'402'300'799;
        const auto time = static_cast<std::time_t>(
            std::min(static_cast<double>(counter.value) * family.unit, kEndOfYear9999));
        return fmt::format("  [{:%Y-%m-%dT%H:%M:%SZ}]", fmt::gmtime(time));
    }
    if (family.name.ends_with("_seconds")) {
        return "  [" + base::duration_text(nanoseconds(counter.value)) + "]";
    }
    return "";
}

void print_once(const StatOptions& options, const watch::DriverView& driver) {
    driver.counters().for_each([&options](const observe::CounterView& counter) {
        if (!wanted(options, counter)) {
            return;
        }
        if (options.common.json) {
            const nlohmann::ordered_json line{{"id", counter.id}, {"type", counter.type_id},
                {"value", counter.value}, {"registration_id", counter.registration_id},
                {"owner_id", counter.owner_id}, {"label", counter.label}};
            print_json(line);
        } else {
            fmt::print("{:>5} {:>22}  {}{}\n", counter.id, counter.value, base::printable(counter.label),
                counter.value > 0 ? unit_note(counter) : "");
        }
    });
    std::fflush(stdout);
}

int run(const StatOptions& options) {
    auto driver = watch::DriverView::open(options.common.dir);
    if (!driver) {
        return report("stat", driver.error());
    }
    watch_signals();
    const bool has_screen = options.watch_s > 0 && !options.common.json && isatty(STDOUT_FILENO) != 0;
    for (;;) {
        const std::int64_t age = driver->heartbeat_age_ms();
        const bool is_dead = age < 0 || age > watch::kDriverSilenceMax;
        if (!options.common.json) {
            fmt::print("{}{}  pid {}  {}\n", has_screen ? kClearScreen : "", driver->dir(),
                driver->cnc().pid(),
                age < 0   ? "driver has shut down"
                : is_dead ? fmt::format("driver is dead: its last heartbeat was {} s ago", age / 1000)
                          : fmt::format("heartbeat {} ms ago", age));
        }
        print_once(options, *driver);
        if (is_dead || options.watch_s <= 0 || !wait_seconds(options.watch_s)) {
            return is_dead ? kExitFailed : kExitPass;
        }
    }
}

}  // namespace

Run add_stat(CLI::App& app) {
    auto options = std::make_shared<StatOptions>();
    auto* verb = app.add_subcommand("stat", "show a driver's counters");
    add_common(*verb, options->common);
    verb->add_option("--type", options->types, "only these counter types");
    verb->add_option("--match", options->match, "only labels that contain this");
    drivers::add_time(
        *verb, "--watch", options->watch_s, "repeat at this interval in seconds, until interrupted");
    verb->add_flag("--nonzero", options->nonzero, "only counters that are not 0");
    return [options] { return run(*options); };
}

}  // namespace fulmar::cli
