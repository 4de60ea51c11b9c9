// Prints quotes until Ctrl-C: ./subscriber [CHANNEL] [--fulmar-port PORT] [--fulmar-cpu NUMBER]
#include <fulmar/transport.h>
#include <iostream>

#include "quote.h"

void print_quote(std::span<const std::byte> message, const fulmar::Header& /*header*/) {
    if (const auto quote = sbe::Decoder<Quote>::decode(message)) {
        std::cout << "quote " << quote->get<"number">() << ": " << quote->get<"symbol">() << " at "
                  << quote->get<"cents">() << std::endl;
    }
}

int main(int argc, char** argv) {
    auto transport = fulmar::Transport::open(argc, argv, {.ends_at_signal = true});
    if (!transport) {
        std::cerr << transport.error().message << '\n';
        return 1;
    }
    const auto& words = transport->arguments();
    const std::string channel = words.empty() ? "aeron:udp?endpoint=0.0.0.0:40123" : words[0];
    const auto quotes = transport->subscribe(channel, kQuoteStream, print_quote);
    while (quotes && transport->is_open()) {
        transport->poll(fulmar::seconds(1));
    }
    std::cerr << (quotes ? "" : quotes.error().message + '\n');
    return quotes && !transport->client().is_closed() ? 0 : 1;
}
