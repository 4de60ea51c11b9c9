/// Reads from a driver's counters what its member tells the leader: the ports, the certificate's expiry, and
/// the troubles of health/path_troubles.h.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "fulmar/counters_reader.h"
#include "fulmar/time.h"
#include "health/trouble.h"

namespace fulmar::cluster {

class DriverWatch {
  public:
    /// owner: the driver's counters outlive the watch.
    DriverWatch(const CountersReader& counters, std::int32_t ingress_stream_id)
        : counters_(counters), ingress_stream_id_(ingress_stream_id) {}

    /// Looks for new counters of interest. A driver may have many thousands, so one search reads only a
    /// part, and takes several calls. Returns false, without reading any, when a search has ended.
    bool search();
    /// While the driver loses long packets, finds out whether they are a client's, and whether other clients
    /// still write to the log. It then reads all counters once a second.
    void watch_ingress(Instant now, std::int64_t log_end);

    /// Returns the names with commas between them.
    [[nodiscard]] std::string ports() const;
    /// Returns 0 without a certificate.  units: seconds since 1970
    [[nodiscard]] std::int64_t certificate_expiry() const;
    [[nodiscard]] health::Troubles troubles(bool leads) const;

  private:
    [[nodiscard]] bool is_of_interest(std::int32_t id) const;

    const CountersReader counters_;
    const std::int32_t ingress_stream_id_;
    std::map<std::int64_t, std::int64_t> gaps_;  // where clients' images wait for a packet, by their ids
    std::int64_t log_end_ = 0;
    Instant watch_at_;
    bool is_ingress_stuck_ = false;
    std::set<std::int32_t> found_;
    std::int32_t next_ = 0;
    int searched_ = 0;  // counters, in this search
};

}  // namespace fulmar::cluster
