/// Reads from a driver's counters what its member tells the leader: the ports, the certificate's expiry, and
/// the troubles of health/path_troubles.h.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "fulmar/counters_reader.h"
#include "health/trouble.h"

namespace fulmar::cluster {

class DriverWatch {
  public:
    /// owner: the driver's counters outlive the watch.
    explicit DriverWatch(const CountersReader& counters) : counters_(counters) {}

    /// Looks for new counters of interest. A driver may have many thousands, so one call reads only a part.
    void search();

    /// Returns the names with commas between them.
    [[nodiscard]] std::string ports() const;
    /// Returns 0 without a certificate.  units: seconds since 1970
    [[nodiscard]] std::int64_t certificate_expiry() const;
    [[nodiscard]] health::Troubles troubles() const;

  private:
    [[nodiscard]] bool is_of_interest(std::int32_t id) const;

    const CountersReader counters_;
    std::set<std::int32_t> found_;
    std::int32_t next_ = 0;
};

}  // namespace fulmar::cluster
