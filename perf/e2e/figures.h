/// The result of a measurement.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/histogram.h"
#include "fulmar/result.h"
#include "perf/e2e/body.h"
#include "perf/e2e/options.h"

namespace fulmar::perf {

struct Figures {
    std::string test;
    std::string device;
    double elapsed_s = 0;
    double start_epoch_s = 0;
    BodyCounts counts;
    bool pass = true;
    const base::Histogram* rtt = nullptr;  ///< null when nothing was timed
    const char* latency = "rtt_ns";        ///< JSON key of the histogram
};

/// One more key of a result. The key `pmd/rx` is `rx` in the object `pmd`.
struct Detail {
    std::string_view key;
    std::variant<bool, std::int64_t, double, std::string_view> value;
};
using Details = std::vector<Detail>;

/// Prints the result of `echo` or `stream`, and returns the exit status. report.cc defines it for
/// fulmar-perf. link_probe.cc has a definition that needs no JSON library.
int report_link(const Figures& figures, const Options& options, const Details& details);

/// Says why there are no figures; returns the exit status.
int cannot_run(const Error& error);

}  // namespace fulmar::perf
