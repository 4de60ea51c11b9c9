// usage: time_probe gateway|command|aeron DRIVER_DIR MEMBERS COUNT
// Sends messages one at a time. For each it prints a line with the wall clock before it was sent, the
// cluster's timestamp, and the wall clock after it was confirmed. `command` needs faulty_service.cc, and
// `aeron` prints the timestamp that Aeron's clients get.
#include <cstdio>
#include <cstring>
#include <optional>
#include <string>

#include "drivers/memory_map/system_clock.h"
#include "fulmar/cluster_client.h"
#include "fulmar/idle.h"
#include "fulmar/sequencer.h"

namespace time_probe {

using namespace fulmar;

namespace {

constexpr const char* kProbeChannel = "aeron:udp?endpoint=127.0.0.1:0";

template <class Stamp>
Status print_stamps(int count, Stamp&& stamp) {
    drivers::SystemClock clock;
    for (int i = 0; i < count; ++i) {
        const std::int64_t before = clock.epoch_ns();
        FULMAR_TRY(time, stamp());
        const std::int64_t after = clock.epoch_ns();
        std::printf("%lld %lld %lld\n", static_cast<long long>(before), static_cast<long long>(time),
            static_cast<long long>(after));
    }
    return Done{};
}

Status probe_sequencer(Client& client, const std::string& members, int count) {
    FULMAR_TRY(gateway, Gateway::open(client, {{.members = members, .channel = kProbeChannel}, "probe"}));
    return print_stamps(count, [&]() -> Result<std::int64_t> {
        std::optional<std::int64_t> time;
        BackoffIdle idle;
        for (bool is_sent = false; !time;) {
            if (gateway->error()) {
                return Unexpected{*gateway->error()};
            }
            is_sent = is_sent || gateway->send(bytes_of(count));
            idle.idle(gateway->poll(client.now(), [&](const Sequenced& message) { time = message.time_ns; }));
        }
        return *time;
    });
}

Status probe_cluster(Client& client, const std::string& members, int count, bool as_aeron) {
    std::optional<std::int64_t> time;
    ClusterClientOptions options{.ingress_endpoints = members, .egress_channel = kProbeChannel};
    options.on_message = [&](const ClusterEgress& egress) { time = egress.timestamp; };
    auto connected = ClusterClient::connect(client, options);
    if (!connected) {
        return fail(ErrorCode::kGeneric, connected.error().message);
    }
    ClusterClient& cluster = **connected;
    return print_stamps(count, [&]() -> Result<std::int64_t> {
        time.reset();
        if (as_aeron) {
            BackoffIdle idle;
            for (bool is_sent = false; !time;) {
                is_sent = is_sent || cluster.offer(bytes_of(count));
                idle.idle(cluster.poll(client.now()));
            }
            return *time;
        }
        const auto reply = cluster.call(bytes_of(count));
        std::int64_t time_ns = 0;
        if (!reply || reply->bytes.size() != sizeof time_ns) {
            return fail(ErrorCode::kGeneric, reply ? "the reply is no time" : reply.error().message);
        }
        std::memcpy(&time_ns, reply->bytes.data(), sizeof time_ns);
        return time_ns;
    });
}

Status probe(const std::string& kind, const std::string& dir, const std::string& members, int count) {
    FULMAR_TRY(client, Client::connect({.dir = dir}));
    return kind == "gateway" ? probe_sequencer(*client, members, count)
                             : probe_cluster(*client, members, count, kind == "aeron");
}

}  // namespace

extern "C" int time_probe_main(int argc, char** argv) {
    const Status probed =
        argc == 5 ? probe(argv[1], argv[2], argv[3], static_cast<int>(std::strtol(argv[4], nullptr, 10)))
                  : Status(fail(ErrorCode::kGeneric, "see the usage at the top of time_probe.cc"));
    if (!probed) {
        std::fprintf(stderr, "time_probe: %s\n", probed.error().message.c_str());
    }
    return probed ? 0 : 1;
}

}  // namespace time_probe
