#include "perf/e2e/scale.h"

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <fmt/format.h>
#include <fstream>
#include <malloc.h>
#include <nlohmann/json.hpp>
#include <numeric>
#include <random>

#include "perf/e2e/node.h"
#include "perf/e2e/report.h"
#include "perf/e2e/scale_subject.h"

namespace fulmar::perf {
namespace {

struct ScaleFigure {
    std::string key;    ///< in JSON
    std::string label;  ///< in the table
    double value = 0;
};
using ScaleFigures = std::vector<ScaleFigure>;

/// Counts all threads of this process, in user code and in the kernel.
double processor_us() {
    timespec time{};
    (void)::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
    return static_cast<double>(time.tv_sec) * 1e6 + static_cast<double>(time.tv_nsec) / 1e3;
}

double resident_kib(std::string_view field) {
    (void)::malloc_trim(0);
    std::ifstream status("/proc/self/status");
    for (std::string line; std::getline(status, line);) {
        if (line.starts_with(field)) {
            return std::strtod(line.c_str() + field.size(), nullptr);
        }
    }
    return 0;
}

/// Takes one subject through all phases with one number of pieces.
class ScaleRun {
  public:
    ScaleRun(const ScaleOptions& options, int count)
        : options_(options),
          count_(count),
          subject_(options.kind == "recordings" ? make_archive_subject(options)
                   : options.kind == "sessions" ? make_cluster_subject(options)
                                                : make_driver_subject(options)) {}

    Result<ScaleFigures> measure() {
        FULMAR_TRY_VOID(subject_->open());
        FULMAR_TRY_VOID(fill());
        FULMAR_TRY_VOID(use());
        for (const ScaleSubject::Pass& pass : subject_->passes()) {
            FULMAR_TRY(spent, repeat(pass.name, 1, [&](int) { return pass.run(); }));
            note(pass.name + "_us", pass.name + ", us for each", spent.processor_us / count_);
        }
        // In the order of their arrival, a linear search would find each piece at once.
        std::vector<int> order(static_cast<std::size_t>(count_));
        std::iota(order.begin(), order.end(), 0);
        std::shuffle(order.begin(), order.end(), std::mt19937(static_cast<unsigned>(count_)));
        FULMAR_TRY(removed, repeat("removed", count_, [&](int step) {
            return subject_->remove(order[static_cast<std::size_t>(step)]);
        }));
        FULMAR_TRY(drained, repeat("drained", 1, [&](int) { return subject_->drain(); }));
        note("remove_us", "remove one, us", (removed.processor_us + drained.processor_us) / count_);
        return figures_;
    }

  private:
    /// The clocks are read once for so many steps, since reading processor time is a system call.
    static constexpr int kStepsAtOnce = 100;
    static constexpr int kForDuration = 0;

    struct Spent {
        double processor_us = 0;
        double elapsed_s = 0;
        int steps = 0;
    };

    Status fill() {
        const double own = resident_kib("RssAnon:");
        const double shared = resident_kib("RssShmem:");
        FULMAR_TRY(added, repeat("added", count_, [&](int piece) { return subject_->add(piece); }));
        note("add_us", "add one, us", added.processor_us / count_);
        note("add_elapsed_us", "add one, us by the wall clock", added.elapsed_s * 1e6 / count_);
        // New pieces take some time to come to rest.
        FULMAR_TRY_VOID(idle());
        note("private_kib", "private memory of one, KiB", (resident_kib("RssAnon:") - own) / count_);
        note("shared_kib", "shared memory of one, KiB", (resident_kib("RssShmem:") - shared) / count_);
        return Done{};
    }

    Status use() {
        FULMAR_TRY(rested, idle());
        note("idle_us_per_s", "keep one idle, us a second", rested.processor_us / rested.elapsed_s / count_);
        FULMAR_TRY(sent, repeat("messages", kForDuration, [&](int) { return subject_->exchange(); }));
        note("message_us", "one message beside all, us", sent.processor_us / sent.steps);
        return Done{};
    }

    Result<Spent> idle() {
        return repeat("idle duty cycles", kForDuration, [&](int) -> Status {
            subject_->poll_or_sleep();
            return Done{};
        });
    }

    Result<Spent> repeat(const std::string& what, int steps, const std::function<Status(int)>& step) {
        Progress progress(Node::clock_now(), what, false);
        Spent spent;
        while (steps == kForDuration ? spent.elapsed_s < options_.duration_s : spent.steps < steps) {
            if (stop_requested()) {
                return fail(ErrorCode::kGeneric, "the measurement was interrupted");
            }
            const Instant begin = Node::clock_now();
            const double before = processor_us();
            do {
                FULMAR_TRY_VOID(step(spent.steps++));
            } while (spent.steps % kStepsAtOnce != 0 && spent.steps != steps);
            spent.processor_us += processor_us() - before;
            const Instant end = Node::clock_now();
            spent.elapsed_s += static_cast<double>((end - begin).ns) / 1e9;
            progress.show(end, spent.steps, steps);
            if (end >= next_tending_) {
                subject_->tend();
                next_tending_ = Node::clock_now() + milliseconds(20);
            }
        }
        return spent;
    }

    void note(std::string key, std::string label, double value) {
        figures_.push_back({std::move(key), std::move(label), value});
    }

    const ScaleOptions& options_;
    const int count_;
    std::unique_ptr<ScaleSubject> subject_;
    ScaleFigures figures_;
    Instant next_tending_;
};

nlohmann::ordered_json scale_json(int count, const ScaleFigures& figures) {
    nlohmann::ordered_json run{{"count", count}};
    for (const ScaleFigure& figure : figures) {
        run[figure.key] = figure.value;
    }
    return run;
}

Status compare_scales(const ScaleOptions& options) {
    const int tenth = options.count / 10;
    FULMAR_TRY(few, ScaleRun(options, tenth).measure());
    FULMAR_TRY(many, ScaleRun(options, options.count).measure());
    if (options.json) {
        const nlohmann::ordered_json all{{"test", "scale"}, {"kind", options.kind},
            {"device", options.is_udp ? "udp" : "ipc"},
            {"runs", {scale_json(tenth, few), scale_json(options.count, many)}}, {"pass", true}};
        fmt::print("{}\n", all.dump());
        return Done{};
    }
    fmt::print("{:<32}{:>10}{:>10}{:>8}\n", options.kind, tenth, options.count, "ratio");
    for (std::size_t i = 0; i < few.size(); ++i) {
        fmt::print("{:<32}{:>10.2f}{:>10.2f}{:>8}\n", few[i].label, few[i].value, many[i].value,
            few[i].value > 0 ? fmt::format("{:.2f}", many[i].value / few[i].value) : "");
    }
    fmt::print("Unless a row says otherwise, times are processor time of this process{}.\n",
        options.dir.empty() ? "" : ", which does not contain the driver");
    return Done{};
}

}  // namespace

int run_scale(const ScaleOptions& options) {
    ScaleOptions complete = options;
    if (complete.count == 0) {
        complete.count = options.kind == "recordings" ? 100'000 : options.kind == "clients" ? 1000 : 10'000;
    }
    const Status compared = compare_scales(complete);
    return compared ? 0 : cannot_run(compared.error());
}

}  // namespace fulmar::perf
