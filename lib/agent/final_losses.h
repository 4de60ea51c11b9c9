/// Writes into the loss report what subscribers will never get. layout/loss_report.h has the kinds of
/// entries.
/// threads: the conductor.
/// bounds: it remembers where the last kEndsMax images broke off.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <tuple>

#include "agent/driver_errors.h"
#include "observe/loss_report.h"
#include "port/clock.h"

namespace fulmar::agent {

struct ImageState;

class FinalLosses {
  public:
    static constexpr std::size_t kEndsMax = 16 * 1024;

    FinalLosses(observe::LossReport& report, DriverErrors& errors, port::Clock& clock)
        : report_(report), errors_(errors), clock_(clock) {}

    /// `reader` is the id of the image's oldest subscription. A later subscriber has missed nothing by
    /// joining late.
    void on_begin(const ImageState& image, std::int64_t reader);
    void on_end(const ImageState& image, std::int64_t reader);
    void record(
        observe::LossSource source, std::string_view mark, std::int64_t bytes, std::int64_t times = 1);

  private:
    using Session =
        std::tuple<std::int64_t, std::int32_t, std::int32_t>;  // reader, session id, initial term id
    static constexpr std::int64_t kNoEnd = INT64_MAX;

    void record_gap(const ImageState& image, std::int64_t from, std::int64_t to);

    observe::LossReport& report_;
    DriverErrors& errors_;
    port::Clock& clock_;
    std::map<Session, std::int64_t> ends_;
    std::deque<Session> oldest_first_;  // the keys of ends_
    std::map<std::tuple<std::int32_t, std::int32_t, std::string, std::string>, observe::LossEntry> entries_;
};

}  // namespace fulmar::agent
