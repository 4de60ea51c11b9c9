// Connects to a cluster or an archive with the default channels, and prints what came back.
//
// usage: connect_peer DIRECTORY cluster|archive|archive-waiting SERVER TIMEOUT_S [REPLY_CHANNEL]
//
// It prints the leader of a cluster, or the first two messages of recording 0 (stream 1001) of an archive.
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "fulmar/archive/persistent_subscription.h"
#include "fulmar/archive_client.h"
#include "fulmar/cluster_client.h"
#include "fulmar/idle.h"

namespace connect_peer {

namespace {

using namespace fulmar;

struct Arguments {
    std::string mode;
    std::string server;
    Duration timeout;
    std::string reply_channel;
};

/// Polls an asynchronous connect until it has an outcome.
template <class Connecting>
auto await_session(Connecting connecting) -> decltype((*connecting)->poll()) {
    FULMAR_TRY(begun, std::move(connecting));
    for (BackoffIdle idle;; idle.idle(0)) {
        if (auto session = begun->poll(); !session || *session != nullptr) {
            return session;
        }
    }
}

Status print_leader(Client& client, const Arguments& arguments) {
    ClusterClientOptions options;
    options.ingress_endpoints = arguments.server;
    options.message_timeout = arguments.timeout;
    if (!arguments.reply_channel.empty()) {
        options.egress_channel = arguments.reply_channel;
    }
    FULMAR_TRY(cluster, await_session(ClusterClient::async_connect(client, std::move(options))));
    std::printf("leader %d\n", cluster->leader().member_id);
    return Done{};
}

Status print_recording(Client& client, const Arguments& arguments) {
    ArchiveClientOptions options;
    options.control_request_channel = "aeron:udp?endpoint=" + arguments.server;
    options.control_response_channel = arguments.reply_channel;
    options.message_timeout = arguments.timeout;
    FULMAR_TRY(archive, arguments.mode == "archive-waiting"
                            ? ArchiveClient::connect(client, options)
                            : await_session(ArchiveClient::async_connect(client, options)));
    PersistentSubscriptionOptions following;
    following.recording_id = 0;
    following.live_channel = "aeron:ipc";
    following.live_stream_id = 1001;
    following.replay_stream_id = 1002;
    FULMAR_TRY(stream, PersistentSubscription::create(*archive, std::move(following)));
    int printed = 0;
    const auto print = [&](std::span<const std::byte> message, const Header&) {
        std::printf(
            "%.*s\n", static_cast<int>(message.size()), reinterpret_cast<const char*>(message.data()));
        ++printed;
    };
    const Instant deadline = client.now() + arguments.timeout;
    for (BackoffIdle idle; printed < 2; idle.idle(stream->poll(print, 1))) {
        if (client.now() >= deadline) {
            return fail(ErrorCode::kGeneric, "the replay did not come");
        }
    }
    return Done{};
}

Status run(const std::vector<std::string>& words) {
    if (words.size() < 4) {
        return fail(ErrorCode::kGeneric, "too few arguments");
    }
    ClientOptions options;
    options.dir = words[0];
    FULMAR_TRY(client, Client::connect(std::move(options)));
    const Arguments arguments{
        words[1], words[2], seconds(std::stoi(words[3])), words.size() > 4 ? words[4] : ""};
    return arguments.mode == "cluster" ? print_leader(*client, arguments)
                                       : print_recording(*client, arguments);
}

}  // namespace

extern "C" int connect_peer_main(int argc, char** argv) {
    const Status done = run({argv + 1, argv + argc});
    if (!done) {
        std::fprintf(stderr, "%s\n", done.error().message.c_str());
    }
    return done ? 0 : 1;
}

}  // namespace connect_peer
