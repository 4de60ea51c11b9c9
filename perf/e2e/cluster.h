/// Commands to a cluster's echo service and their replies, at one rate after the other.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "fulmar/result.h"
#include "perf/e2e/options.h"
#include "perf/e2e/round_trips.h"

namespace fulmar::perf {

struct ClusterOptions {
    int members = 0;                    ///< that many in this process, instead of ones that run elsewhere
    bool has_memif = false;             ///< between those, and from us to each
    bool is_apart = false;              ///< those members have a thread and a core of their own
    std::int32_t mtu = 0;               ///< of their log, and of our streams to them; 0: the default
    std::string ingress;                ///< `0=host:port,1=host:port,...`
    std::string egress = "localhost";   ///< our address, as members see it
    std::vector<double> rates;          ///< commands per second; 0: as many as may be in flight
    double p99_max_us = 0;              ///< then looks for the highest rate whose p99 is below; 0: does not
    std::string logs = ".";             ///< folder of the logs of members in this process
    std::string durability = "quorum";  ///< of the cluster; of one elsewhere, to be told with the figures

    // Of a sequencer.
    int followers = 1;          ///< the first answers, and the others only follow
    bool is_beside = false;     ///< the applications have the leader's media driver
    bool is_eager = false;      ///< they also answer before the commit
    std::int64_t replay = 0;    ///< messages in the order before a follower joins; 0: that is not measured
    bool has_commands = false;  ///< a cluster's commands are measured before, for comparison
    double limit_us = 0;        ///< then looks for the highest rate whose p99.9 is below; 0: does not
    bool has_trace = false;     ///< lone requests are traced after each measurement
    bool has_floor = false;     ///< plain arithmetic is timed after the last measurement
    bool has_flood = false;     ///< what one gateway's flood does to another's messages is measured instead
    std::vector<std::string> reads;  ///< `feed` or `inbox`, each measured in turn; none: the feed
};

/// Exit status: 0 pass, 1 a check failed, 2 it could not run.
int run_cluster(const Options& options, const ClusterOptions& cluster);
/// As many commands as may be in flight.
Result<RoundTrips::Found> measure_commands(const Options& options, const ClusterOptions& cluster);

}  // namespace fulmar::perf
