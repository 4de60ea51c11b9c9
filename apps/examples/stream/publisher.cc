// Sends five quotes, or COUNT: ./publisher [CHANNEL [COUNT]] [--fulmar-port PORT] [--fulmar-cpu NUMBER]
#include <fulmar/transport.h>
#include <iostream>

#include "quote.h"

int main(int argc, char** argv) {
    auto transport = fulmar::Transport::open(argc, argv, {.ends_at_signal = true});
    if (!transport) {
        std::cerr << transport.error().message << '\n';
        return 1;
    }
    const auto& words = transport->arguments();
    auto quotes =
        transport->publish(words.empty() ? "aeron:udp?endpoint=localhost:40123" : words[0], kQuoteStream);
    if (!quotes) {
        std::cerr << quotes.error().message << '\n';
        return 1;
    }
    const int count = words.size() > 1 ? std::stoi(words[1]) : 5;
    for (int number = 1; number <= count && transport->is_open(); ++number) {
        // It waits for up to 10 s while there is no subscriber, or no room.
        if (const auto sent = transport->send(**quotes, encode_quote(number, "ACME", 1000 + number)); !sent) {
            std::cerr << "quote " << number << " was not sent: " << sent.to_string() << '\n';
            return 1;
        }
        transport->poll(fulmar::milliseconds(100));  // A driver inside works only while it is polled.
    }
    return transport->client().is_closed() ? 1 : 0;  // Its driver has ended, and it has said so.
}
