/// What the examples share: flags, connecting, stopping at Ctrl-C.
#pragma once

#include <atomic>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>

#include "command_line.h"
#include "fulmar/client.h"

namespace fulmar::examples {

inline std::atomic<bool> running{true};

inline void stop_on_signal() {
    const auto stop = [](int) { running.store(false, std::memory_order_relaxed); };
    (void)std::signal(SIGINT, stop);
    (void)std::signal(SIGTERM, stop);
}

struct StreamFlags {
    std::string dir;
    std::string channel = "aeron:udp?endpoint=localhost:20121";
    std::int32_t stream_id = 1001;

    void add_to(CommandLine& command) {
        command.add("--dir", dir, "The driver's directory (default: FULMAR_DIR, AERON_DIR, or the user's)");
        command.add("--channel", channel, "Channel URI");
        command.add("--stream", stream_id, "Stream id");
    }
};

/// Prints why and answers 1: the exit status of an example that cannot go on.
inline int failed(const Error& error) {
    std::fprintf(stderr, "%s\n", error.message.c_str());
    return 1;
}

inline Result<std::unique_ptr<Client>> connect(const std::string& dir, const char* name) {
    ClientOptions options;
    options.dir = dir;
    options.name = name;
    options.on_error = [](const Error& error) {
        (void)failed(error);
        running.store(false, std::memory_order_relaxed);
    };
    return Client::connect(std::move(options));
}

}  // namespace fulmar::examples
