// A quote goes through a driver inside this program, and arrives as it was sent.
#include <fulmar/transport.h>
#include <iostream>

#include "quote.h"

int main() {
    auto transport =
        fulmar::Transport::open({.port = "udp", .settings = {"ipc-term-buffer-length=64k"}}).value();
    std::int64_t cents = 0;
    const auto keep = [&cents](std::span<const std::byte> message, const fulmar::Header& /*header*/) {
        cents = sbe::Decoder<Quote>::decode(message).value().get<"cents">();
    };
    (void)transport.subscribe("aeron:ipc", kQuoteStream, keep).value();
    (void)transport.send(
        *transport.publish("aeron:ipc", kQuoteStream).value(), encode_quote(1, "ACME", 1001));
    transport.poll(fulmar::seconds(10));
    std::cout << (cents == 1001 ? "the quote has arrived\n" : "the quote has not arrived\n");
    return cents == 1001 ? 0 : 1;
}
