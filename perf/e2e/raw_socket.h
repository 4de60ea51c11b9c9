/// `fulmar-perf raw --port udp`: a program that uses kernel sockets itself, with sendmmsg and recvmmsg.
/// It sends the bodies and marks of `echo` and `stream`, so its other end may be a raw channel.
#pragma once

#include "perf/e2e/options.h"

namespace fulmar::perf {

/// The options have their channels, and their sizes are those of the datagrams.
int run_raw_socket(const Options& options);

}  // namespace fulmar::perf
