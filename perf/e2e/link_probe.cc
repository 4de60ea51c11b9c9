// One end of the stream or the echo of scripts/demo. It measures as fulmar-perf does, and builds minutes
// sooner, because it needs no archive, no cluster, and no library for flags, TOML or JSON.
// It prints one `key value` line for each figure.
#include <fmt/format.h>
#include <map>
#include <string>
#include <vector>

#include "config/count.h"
#include "perf/e2e/channels.h"
#include "perf/e2e/echo.h"
#include "perf/e2e/figures.h"
#include "perf/e2e/node.h"
#include "perf/e2e/stream.h"

namespace fulmar::perf {

int report_link(const Figures& figures, const Options& /*options*/, const Details& details) {
    const BodyCounts& counts = figures.counts;
    fmt::print("device {}\nmessages {}\nbytes {}\nlost {}\nduplicated {}\nout_of_order {}\ncorrupted {}\n",
        figures.device, counts.messages, counts.bytes, counts.lost, counts.duplicated, counts.out_of_order,
        counts.corrupted);
    for (const Detail& detail : details) {
        std::visit([&detail](auto value) { fmt::print("{} {}\n", detail.key, value); }, detail.value);
    }
    if (const base::Histogram* rtt = figures.rtt) {
        fmt::print("rtt_ns/min {}\n", rtt->min());
        for (const auto& [name, percentile] :
            {std::pair{"p50", 50.0}, {"p90", 90.0}, {"p99", 99.0}, {"p999", 99.9}, {"p9999", 99.99}}) {
            fmt::print("rtt_ns/{} {}\n", name, rtt->value_at_percentile(percentile));
        }
        fmt::print("rtt_ns/max {}\n", rtt->max());
    }
    return figures.pass ? 0 : 1;
}

}  // namespace fulmar::perf

int main(int argc, char** argv) {
    using namespace fulmar::perf;
    const std::map<std::string, Role> roles{
        {"ping", Role::kPing}, {"pong", Role::kPong}, {"pub", Role::kPub}, {"sub", Role::kSub}};
    const std::vector<std::string> words(argv + 1, argv + argc);
    if (words.size() != 4 || !roles.contains(words[0]) || !fulmar::config::parse_count(words[3])) {
        fmt::print(
            stderr, "usage: link_probe pub|sub|ping|pong PORT CHANNEL MESSAGES, where 0 is no limit\n");
        return 2;
    }
    const Role role = roles.at(words[0]);
    const bool is_stream = role == Role::kPub || role == Role::kSub;
    Options options{.test = is_stream ? Test::kStream : Test::kEcho,
        .role = role,
        .inline_driver = true,
        .ports = {words[1]},
        .channel = words[2],
        .size_max = is_stream ? 4096U : 32U,
        .messages = static_cast<std::int64_t>(*fulmar::config::parse_count(words[3])),
        .warmup = 1000};
    fill_channels(options);
    watch_signals();
    return is_stream ? run_stream(options) : run_echo(options);
}
