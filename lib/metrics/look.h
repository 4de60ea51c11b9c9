/// A `Look` is one reading of all counters of a driver, with the names and heartbeats of their owners.
/// threads: one owner.
/// owner: keys and labels stay in the driver's file, which must outlive the look.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "fulmar/time.h"
#include "health/trouble.h"
#include "observe/counters.h"

namespace fulmar::metrics {

class Look {
  public:
    Look(
        Instant now, std::int64_t epoch_ms, std::vector<observe::CounterView> counters, std::string dir = {});

    [[nodiscard]] const std::string& dir() const { return dir_; }
    [[nodiscard]] Instant now() const { return now_; }
    [[nodiscard]] std::int64_t epoch_ms() const { return epoch_ms_; }
    [[nodiscard]] const std::vector<observe::CounterView>& counters() const { return counters_; }
    /// Returns the name that the client has given itself, or else a text such as `client 7`.
    [[nodiscard]] std::string name_of(std::int64_t client) const;
    /// Returns a trouble if the client's heartbeat has stopped, which makes its counters stale.
    [[nodiscard]] std::optional<health::Trouble> silence_of(std::int64_t client) const;

  private:
    std::string dir_;
    Instant now_;
    std::int64_t epoch_ms_;
    std::vector<observe::CounterView> counters_;
    std::map<std::int64_t, observe::CounterView> heartbeats_;  // by client
};

}  // namespace fulmar::metrics
