/// Formats counters as Prometheus text, version 0.0.4.
///
/// Any client can write a counter's label and key, so both are escaped. Two counters never yield samples with
/// the same labels.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "metrics/families.h"
#include "metrics/look.h"
#include "observe/counters.h"

namespace fulmar::metrics {

class Exposition {
  public:
    void add(const observe::CounterView& counter);
    /// Adds all counters except the stale ones of silent clients, and a sample per client for its liveness.
    void add(const Look& look);
    /// Adds a sample that no counter has, unless the family has one with these labels already.
    /// `labels` is empty, or has results of label() with commas between them.
    void add(const Family& family, double value, std::string labels = {});
    /// Returns `name="value"`, with the value escaped. Bytes that are not valid UTF-8 become `?`.
    [[nodiscard]] static std::string label(std::string_view name, std::string_view value);

    [[nodiscard]] std::string text() const;

  private:
    struct Histogram {
        std::map<std::int64_t, std::int64_t> counts;  // by upper bound, and not cumulative
        std::int64_t sum = 0;

        [[nodiscard]] std::string lines(const Family& family, const std::string& labels) const;
    };
    struct Samples {
        const Family* family = nullptr;
        std::string lines;
        std::set<std::string> labels;                 // each after its sample's suffix
        std::map<std::string, Histogram> histograms;  // by labels
    };

    Histogram& histogram(const Family& family, const std::string& labels);

    std::map<std::string_view, Samples> families_;  // by name
};

}  // namespace fulmar::metrics
