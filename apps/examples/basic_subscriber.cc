// Prints the messages of a stream. Start basic_publisher beside it.
#include "example.h"
#include "fulmar/fragment_assembler.h"
#include "fulmar/waiter.h"

using namespace fulmar;
using namespace fulmar::examples;

int main(int argc, char** argv) {
    StreamFlags flags;
    std::int64_t messages = 0;
    CommandLine command("Prints the messages of a stream.");
    flags.add_to(command);
    command.add("--messages", messages, "Stop after this many messages; 0: never");
    command.parse(argc, argv);
    stop_on_signal();

    auto client = connect(flags.dir, "basic_subscriber");
    if (!client) {
        return failed(client.error());
    }
    SubscriptionHandlers handlers;
    handlers.on_available_image = [](Image& image) {
        std::printf("session %d from %s is there\n", image.session_id(), image.source_identity().c_str());
    };
    handlers.on_unavailable_image = [](Image& image) {
        std::printf("session %d has gone at position %lld\n", image.session_id(),
            static_cast<long long>(image.position()));
    };
    auto subscription = (*client)->add_subscription(flags.channel, flags.stream_id, std::move(handlers));
    if (!subscription) {
        return failed(subscription.error());
    }
    std::printf("subscribed to %s stream %d\n", flags.channel.c_str(), flags.stream_id);

    std::int64_t received = 0;
    FragmentAssembler print([&](std::span<const std::byte> message, const Header& header) {
        ++received;
        std::printf("session %d position %lld: %.*s\n", header.session_id(),
            static_cast<long long>(header.position()), static_cast<int>(message.size()),
            reinterpret_cast<const char*>(message.data()));
    });
    Waiter waiter(**client);
    while (running && (messages == 0 || received < messages)) {
        waiter.idle((*subscription)->poll(print, 10));
    }
    return 0;
}
