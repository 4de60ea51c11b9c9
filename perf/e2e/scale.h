/// Measures what one stream, client, recording or session costs when there are many of them, and again when
/// there are ten times as many.
#pragma once

#include <string>
#include <vector>

namespace fulmar::perf {

struct ScaleOptions {
    std::string kind;                   ///< streams, publications, clients, recordings or sessions
    int count = 0;                      ///< of the larger run; 0 takes the default of the kind
    bool is_udp = false;                ///< streams go over loopback instead of IPC
    double duration_s = 1;              ///< of the idle phase, and of the phase with messages
    std::string dir;                    ///< of a driver that runs elsewhere; empty starts one in this process
    std::string logs = ".";             ///< folder in which an archive or a member makes its own
    std::vector<std::string> settings;  ///< key=value for the driver in this process
    bool json = false;
};

/// Prints the figures and returns the exit status.
int run_scale(const ScaleOptions& options);

}  // namespace fulmar::perf
