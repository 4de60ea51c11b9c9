// Publishes or reads many streams of one channel, until it is asked to end.
#include <chrono>
#include <thread>
#include <vector>

#include "apps/examples/example.h"

namespace many_streams {

using namespace fulmar;
using namespace fulmar::examples;

extern "C" int many_streams_main(int argc, char** argv) {
    StreamFlags flags;
    std::string name;
    std::int64_t publish = 0;
    std::int64_t subscribe = 0;
    std::int64_t interval_ms = 5;
    std::int64_t burst = 1;
    std::uint32_t length = 224;
    CommandLine command("Keeps streams with consecutive ids busy.");
    flags.add_to(command);
    command.add("--name", name, "The client's name");
    command.add("--publish", publish, "The number of streams to publish");
    command.add("--subscribe", subscribe, "The number of streams to read");
    command.add("--interval", interval_ms, "Milliseconds between two bursts of a stream");
    command.add("--burst", burst, "The most messages in a burst; back pressure ends it");
    command.add("--length", length, "Bytes in a message");
    command.parse(argc, argv);
    stop_on_signal();

    const auto client = Client::connect({.dir = flags.dir, .name = name}).value();
    std::vector<std::unique_ptr<Subscription>> subscriptions(static_cast<std::size_t>(subscribe));
    std::vector<std::unique_ptr<ExclusivePublication>> publications(static_cast<std::size_t>(publish));
    for (std::int32_t stream = flags.stream_id; auto& subscription : subscriptions) {
        subscription = client->add_subscription(flags.channel, stream++).value();
    }
    for (std::int32_t stream = flags.stream_id; auto& publication : publications) {
        publication = client->add_exclusive_publication(flags.channel, stream++).value();
    }
    std::puts("open");
    std::fflush(stdout);
    const std::vector<std::byte> message(length);
    while (running) {
        for (const auto& publication : publications) {
            for (std::int64_t left = burst; left > 0 && publication->offer(message).is_ok();) {
                --left;
            }
        }
        for (const auto& subscription : subscriptions) {
            subscription->poll([](auto, const auto&) {}, 1000);
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(interval_ms));
    }
    return 0;
}

}  // namespace many_streams
