// Publishes a message and receives it, through a media driver inside the program. The README quotes it.
#include <fulmar/transport.h>
#include <iostream>

int main() {
    auto transport = fulmar::Transport::open({.port = "udp"}).value();  // kernel sockets, or a DPDK port
    const auto print = [](std::span<const std::byte> message, const fulmar::Header& /*header*/) {
        std::cout << std::string_view(reinterpret_cast<const char*>(message.data()), message.size()) << '\n';
    };
    const std::string channel = "aeron:udp?endpoint=127.0.0.1:40123";
    auto* subscription = transport.subscribe(channel, /*stream_id=*/1001, print).value();
    auto* publication = transport.publish(channel, subscription->stream_id()).value();
    const auto sent = transport.send(*publication, std::as_bytes(std::span(std::string_view("hello"))));
    return sent && transport.poll(fulmar::seconds(10)) > 0 ? 0 : 1;  // poll() calls print
}
