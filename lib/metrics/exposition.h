/// Counters as text that Prometheus and its kin read: version 0.0.4 of their format.
///
/// Labels and keys of counters are memory that clients may write. They stay text, whatever is in them, and
/// two counters never make one sample.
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
    /// Adds all counters but those that a silent client has stopped renewing, and says which clients are up.
    void add(const Look& look);
    /// Adds a sample that no counter has, unless the family has one with these labels already.
    /// `labels` is empty, or has results of label() with commas between them.
    void add(const Family& family, double value, std::string labels = {});
    /// `name="value"`, with what has a meaning in the format escaped. Bytes that are no UTF-8 become `?`.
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
        std::set<std::string> labels;
        std::map<std::string, Histogram> histograms;  // by labels
    };

    Histogram& histogram(const Family& family, const std::string& labels);

    std::map<std::string_view, Samples> families_;  // by name
};

}  // namespace fulmar::metrics
