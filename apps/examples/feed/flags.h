// The command line of both programs.
#pragma once

#include <cstdio>
#include <fulmar/transport.h>
#include <map>

struct Flag {
    std::string value, help;
};
using Flags = std::map<std::string, Flag>;

// Adds the common flags, reads all, and returns the exit status of run(transport, flags).
template <class Run>
int run_program(int argc, char** argv, const char* purpose, Flags flags, const char* idle, Run run) {
    flags.insert({{"--own", {"127.0.0.1", "this program's IPv4 address"}},
        {"--line-a", {"239.54.12.1:26477", "the group of line A"}},
        {"--line-b", {"239.54.12.2:26477", "the group of line B"}},
        {"--requests", {"127.0.0.1:26478", "where the exchange takes requests"}},
        {"--fulmar-port", {"", "the port, such as af_xdp:eth1,ip=10.0.1.2/24; by default udp"}},
        {"--fulmar-cpu", {"", "the processor of the thread that polls, or auto"}},
        {"--fulmar-idle", {idle, "how that thread waits: spin, yield, backoff or wake"}},
        {"--dir", {"", "the driver's directory; without a port, that of a running driver"}}});
    for (int at = 1; at < argc; at += 2) {
        if (std::string(argv[at]) == "--help") {
            std::printf("%s\n", purpose);
            for (const auto& [name, flag] : flags) {
                std::printf("  %-14s %s [%s]\n", name.c_str(), flag.help.c_str(), flag.value.c_str());
            }
            return 0;
        }
        if (!flags.contains(argv[at]) || at + 1 == argc) {
            std::fprintf(stderr, "%s is unknown, or lacks its value: see --help\n", argv[at]);
            return 2;
        }
        flags[argv[at]].value = argv[at + 1];
    }
    fulmar::TransportOptions options{.idle = idle, .ends_at_signal = true};
    if (flags["--dir"].value.empty() || !flags["--fulmar-port"].value.empty()) {
        options.port = "udp";  // The driver runs inside this program. --fulmar-port replaces this value.
        options.settings = {"allow-raw=true"};
    }
    auto transport = fulmar::Transport::open(argc, argv, options);
    const fulmar::Status done = transport ? run(*transport, flags) : fulmar::Unexpected{transport.error()};
    if (!done) {
        std::fprintf(stderr, "%s\n", done.error().message.c_str());
    }
    return done ? 0 : 1;
}

inline std::string raw_channel(const std::string& endpoint, const std::string& interface) {
    return "aeron:udp?raw=true|endpoint=" + endpoint + "|interface=" + interface;
}
