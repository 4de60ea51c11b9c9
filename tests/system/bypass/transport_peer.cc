// Uses of a Transport and of an inline driver that the examples lack.
// usage: transport_peer echo|ask|burst|own-driver [FLAGS]
//   echo        sends each message back from within its handler, and sleeps for 15 s at "sleep"
//   ask WORD... sends each word and prints its echo; `long` is one long message, and `flood` many
//   burst       sends many numbers with one call, and checks their echoes
//   own-driver  asks the bank through a Requester that polls the program's own MediaDriver
#include <cstdio>
#include <string>
#include <unistd.h>
#include <vector>

#include "fulmar/requester.h"
#include "fulmar/transport.h"

namespace {

using namespace fulmar;

constexpr const char* kThere = "aeron:udp?endpoint=10.77.0.2:40123|term-length=1m";
constexpr const char* kBack = "aeron:udp?endpoint=10.77.0.1:40124|term-length=1m";

std::string text_of(std::span<const std::byte> message) {
    return {reinterpret_cast<const char*>(message.data()), message.size()};
}

int echo(Transport& transport) {
    ExclusivePublication* back = transport.publish(kBack, 1).value();
    const auto answer = [&](std::span<const std::byte> message, const Header& /*header*/) {
        if (text_of(message) == "sleep") {
            (void)::sleep(15);
        }
        (void)transport.send(*back, message, seconds(60));
    };
    (void)transport.subscribe(kThere, 1, answer).value();
    while (transport.is_open()) {
        transport.poll(seconds(1));
    }
    return 1;
}

int ask(Transport& transport) {
    constexpr int kFlood = 20'000;
    ExclusivePublication* there = transport.publish(kThere, 1).value();
    std::string last;
    int echoes = 0;
    const auto keep = [&](std::span<const std::byte> message, const Header& /*header*/) {
        last = text_of(message);
        ++echoes;
    };
    (void)transport.subscribe(kBack, 1, keep).value();
    for (const std::string& word : std::span(transport.arguments()).subspan(1)) {
        const std::string message =
            word == "long" ? std::string(50'000, 'x') : word + std::string(word == "flood" ? 500 : 0, ' ');
        const int wanted = echoes + (word == "flood" ? kFlood : 1);
        for (int sent = echoes; sent < wanted; ++sent) {
            if (!transport.send(*there, std::as_bytes(std::span(message)), seconds(60))) {
                return 1;
            }
        }
        while (echoes < wanted && transport.poll(seconds(word == "sleep" ? 20 : 60)) > 0) {
        }
        std::printf("%s %s\n", word.c_str(), echoes == wanted && last == message ? "came back" : "is lost");
    }
    return 0;
}

/// The messages fill several windows, and the last one is too long.
int burst(Transport& transport) {
    constexpr std::size_t kCount = 20'000;
    std::vector<std::string> texts(kCount + 1);
    std::vector<std::span<const std::byte>> messages;
    for (std::string& text : texts) {
        const std::size_t number = messages.size();
        text = std::to_string(number) + std::string(number < kCount ? number % 2000 : 1 << 20, ' ');
        messages.push_back(std::as_bytes(std::span(text)));
    }
    std::size_t echoes = 0;
    const auto check = [&](std::span<const std::byte> message, const Header& /*header*/) {
        echoes += text_of(message) == texts[echoes] ? 1U : 0U;
    };
    (void)transport.subscribe(kBack, 1, check).value();
    ExclusivePublication& there = *transport.publish(kThere, 1).value();
    if (transport.send_many(there, {}).count != 0) {
        return 1;
    }
    const OfferManyResult sent = transport.send_many(there, messages, seconds(60));
    while (echoes < sent.count && transport.poll(seconds(60)) > 0) {
    }
    std::printf("%zu sent, %zu came back\n", sent.count, echoes);
    return sent.result.is_bad_length() ? 0 : 1;
}

int ask_through_own_driver(int argc, char** argv) {
    const auto driver = MediaDriver::start({.settings = {"term-buffer-sparse-file=true"}}).value();
    const ClientOptions inside{
        .dir = driver->dir(), .own_thread = false, .has_inline_driver = true, .on_wait = [&] {
            driver->poll();
        }};
    auto teller = Requester::open({.driver = inside, .name = "teller"}, argc, argv).value();
    std::puts(std::string(teller.call("carol 7", seconds(60)).text()).c_str());
    return 0;
}

}  // namespace

int main(int argc, char** argv) {
    const std::string_view role = argc > 1 ? argv[1] : "";
    if (role == "own-driver") {
        return ask_through_own_driver(argc, argv);
    }
    auto transport = Transport::open(argc, argv).value();
    return role == "echo" ? echo(transport) : role == "burst" ? burst(transport) : ask(transport);
}
