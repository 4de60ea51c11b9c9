#include "perf/e2e/deployed_page.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <string_view>
#include <vector>

#include "perf/e2e/report.h"
#include "perf/e2e/sequencer.h"

namespace fulmar::perf {
namespace {

using Json = nlohmann::ordered_json;

struct Percentile {
    const char* key;
    const char* name;
};
constexpr std::array kPercentiles{Percentile{"p50", "p50"}, Percentile{"p90", "p90"},
    Percentile{"p99", "p99"}, Percentile{"p999", "p99.9"}, Percentile{"p9999", "p99.99"}};

constexpr std::string_view kHead = R"(<!doctype html><html lang="en"><head><meta charset="utf-8">
<meta name="viewport" content="width=device-width"><title>How fast this cluster is</title><style>
:root{color-scheme:light dark}body{font:15px/1.5 system-ui,sans-serif;max-width:60em;margin:2em auto;padding:0 1em}
table{border-collapse:collapse}td,th{padding:.2em .9em .2em 0;text-align:left;border-bottom:1px solid #8884}
.figures td,.figures th{text-align:right;font-variant-numeric:tabular-nums}.note{color:#b8860b}.bad{color:#d03030}
svg{max-width:100%}svg text{font:12px system-ui,sans-serif;fill:currentColor}</style></head><body>
)";

std::string html_of(const Json& value) {
    std::string html;
    for (const char each : value.is_string() ? value.get<std::string>() : value.dump()) {
        const bool is_markup = std::string_view("<>&\"'").find(each) != std::string_view::npos;
        html += is_markup ? fmt::format("&#{};", static_cast<int>(each)) : std::string(1, each);
    }
    return html;
}

std::string colour_of(std::size_t row, std::size_t rows) {
    return fmt::format("hsl({},65%,48%)", 220 - 220 * row / std::max<std::size_t>(rows - 1, 1));
}

/// A curve for each rate, on a logarithmic axis of time.
std::string curves(const std::vector<Json>& rows) {
    constexpr double kLeft = 80;
    constexpr double kStep = 140;
    constexpr double kTop = 12;
    constexpr double kHeight = 260;
    const auto exponent = [](const Json& row, const char* key) {
        return std::log10(std::max(row["rtt_ns"][key].get<double>(), 1.0));
    };
    double low = HUGE_VAL;
    double high = 0;
    for (const Json& row : rows) {
        low = std::min(low, std::floor(exponent(row, kPercentiles.front().key)));
        high = std::max(high, std::floor(exponent(row, kPercentiles.back().key)) + 1);
    }
    const auto x_of = [](std::size_t column) { return kLeft + kStep * static_cast<double>(column); };
    const auto y_of = [&](double at) { return kTop + kHeight * (high - at) / (high - low); };
    std::string svg =
        R"(<svg viewBox="0 0 680 300" width="680" role="img" aria-label="percentiles of round trips">)";
    for (auto decade = static_cast<int>(low); decade <= high; ++decade) {
        svg += fmt::format(
            R"(<path d="M{0} {1:.1f}H{2}" stroke="#8884"/><text x="{3}" y="{1:.1f}" text-anchor="end" dy="4">{4}</text>)",
            kLeft, y_of(decade), x_of(kPercentiles.size() - 1), kLeft - 8,
            time_text(std::llround(std::pow(10, decade))));
    }
    for (std::size_t column = 0; column < kPercentiles.size(); ++column) {
        svg += fmt::format(R"(<text x="{}" y="292" text-anchor="middle">{}</text>)", x_of(column),
            kPercentiles[column].name);
    }
    for (std::size_t row = 0; row < rows.size(); ++row) {
        svg += fmt::format(
            R"(<polyline fill="none" stroke-width="2" stroke="{}" points=")", colour_of(row, rows.size()));
        for (std::size_t column = 0; column < kPercentiles.size(); ++column) {
            svg +=
                fmt::format("{},{:.1f} ", x_of(column), y_of(exponent(rows[row], kPercentiles[column].key)));
        }
        svg += "\"/>\n";
    }
    return svg + "</svg>\n";
}

std::string figures_table(const std::vector<Json>& rows) {
    std::string html =
        R"(<table class="figures"><tr><th></th><th>offered a second</th><th>answered a second</th><th>messages</th>)";
    for (const Percentile& percentile : kPercentiles) {
        html += fmt::format("<th>{}</th>", percentile.name);
    }
    html += "<th>longest</th><th>lost</th></tr>\n";
    for (std::size_t at = 0; at < rows.size(); ++at) {
        const Json& row = rows[at];
        const Json& offered = row["rate_target"];
        html += fmt::format(R"(<tr><td style="color:{}">&#9632;</td><td>{}</td><td>{:.0f}</td><td>{}</td>)",
            colour_of(at, rows.size()),
            offered.is_number() ? fmt::format("{:.0f}", offered.get<double>())
                                : html_of(row["in_flight"]) + " at a time",
            row["rate_msgs_per_s"].get<double>(), html_of(row["messages"]));
        for (const Percentile& percentile : kPercentiles) {
            html += "<td>" + time_text(row["rtt_ns"][percentile.key]) + "</td>";
        }
        html += fmt::format(
            "<td>{}</td><td>{}</td></tr>\n", time_text(row["rtt_ns"]["max"]), html_of(row["lost"]));
    }
    return html + "</table>\n";
}

std::string doctors_table(const Json& doctor) {
    const std::string machine = html_of(doctor["machine"]);
    if (doctor["has_answered"] != true) {
        return fmt::format(
            "<h2>{0}</h2><p>It has not answered. <code>ssh {0} fulmar doctor</code> must work without a password.</p>\n",
            machine);
    }
    std::string html = "<h2>What <code>fulmar doctor</code> finds on " + machine + "</h2><table>\n";
    for (const Json& finding : doctor["findings"]) {
        html += fmt::format(R"(<tr><td class="{0}">{0}</td><td>{1}</td><td>{2}</td></tr>)",
                    html_of(finding["verdict"]), html_of(finding["check"]), html_of(finding["text"])) +
                "\n";
    }
    return html + "</table>\n";
}

}  // namespace

std::string deployed_page(const Json& results) {
    std::vector<Json> rows = results["measurements"];
    std::ranges::stable_sort(rows, {}, [](const Json& row) {
        return row["rate_target"].is_number() ? row["rate_target"].get<double>() : HUGE_VAL;
    });
    std::string html(kHead);
    html += fmt::format(
        "<h1>How fast {} is</h1>\n<p>A gateway with {} has sent messages of {} B to an application, which has "
        "answered each with the same bytes. The members are {}. Their durability is {}, and the links are {}. "
        "At a fixed rate, a round trip counts from the moment at which its message was due.</p>\n",
        html_of(results["cluster"]), html_of(results["device"]), html_of(results["size"]),
        html_of(results["members"]), html_of(results["durability"]),
        results["is_sealed"] == true ? "sealed" : "plain");
    if (results["spins"] != true) {
        html +=
            "<p>The gateway has slept between messages, so its wake-ups are included. With <code>--cpu</code> it spins.</p>\n";
    }
    if (results.contains("highest_rate")) {
        html += "<p><strong>" + highest_rate_text(results["highest_rate"], results["p999_max_us"]) +
                ".</strong></p>\n";
    }
    if (results.contains("why")) {
        html += R"(<p class="bad"><strong>The measurement has failed: )" + html_of(results["why"]) +
                ".</strong> The round trips are those of the answered messages.</p>\n";
    }
    html += rows.empty() ? "" : curves(rows) + figures_table(rows);
    for (const Json& doctor : results["doctors"]) {
        html += doctors_table(doctor);
    }
    const Json& env = results["env"];
    return html +
           fmt::format(
               "<p>The gateway's machine has {} and Linux {}. Fulmar's commit is {}.</p></body></html>\n",
               html_of(env["cpu"]), html_of(env["kernel"]), html_of(env["commit"]));
}

}  // namespace fulmar::perf
