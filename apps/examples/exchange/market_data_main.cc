// Publishes the exchange's books to a stream that any Aeron client can subscribe to.
#include "market_data.h"
#include "observe.h"

using namespace fulmar::examples;

int main(int argc, char** argv) {
    exchange::SequencerFlags flags;
    std::string out = "aeron:udp?endpoint=localhost:20140";
    std::int32_t stream_id = 2001;
    CommandLine command("Publishes the books of an exchange, and then every change to them.");
    flags.add_to(command);
    command.add("--out", out, "Channel to publish to");
    command.add("--stream", stream_id, "Stream id on that channel");
    command.parse(argc, argv);
    stop_on_signal();

    auto client = flags.await_driver("exchange_market_data");
    if (!client || *client == nullptr) {
        return client ? 0 : failed(client.error());
    }
    auto publication = (*client)->add_exclusive_publication(out, stream_id);
    if (!publication) {
        return failed(publication.error());
    }
    fulmar::Waiter waiter(**client);
    // The reserved value lets a subscriber of two such streams take each change from whichever is first.
    const auto publish = [&](std::span<const std::byte> change, std::uint64_t index) {
        // A slow subscriber makes this program wait, and nobody else: the order does not wait for its
        // readers.
        while (
            running && (*publication)->offer(change, static_cast<std::int64_t>(index)).is_worth_retrying()) {
            waiter.idle(0);
        }
        waiter.idle(1);
    };
    exchange::MarketData market_data(publish);
    return exchange::observe(**client, flags, "market_data", market_data,
        [&] { market_data.set_subscribed((*publication)->is_connected()); });
}
