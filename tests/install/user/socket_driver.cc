// Echoes a message over UDP between two drivers of its own. Their directories are in the current one.
// An argument is a further setting of both.
#include <cstdio>
#include <cstdlib>
#include <fulmar/client.h>
#include <fulmar/driver.h>

#include "base/bytes.h"

namespace {

struct Side {
    Side(const std::vector<std::string>& settings, const char* listens, const char* sends) {
        auto started = fulmar::MediaDriver::start({.threading = fulmar::MediaDriverOptions::Threading::kAuto,
            .dir = listens,
            .settings = settings});
        if (!started) {
            std::printf("%s\n", started.error().message.c_str());
            std::exit(1);
        }
        driver = std::move(started).value();
        client = fulmar::Client::connect({.dir = driver->dir()}).value();
        const std::string channel = "aeron:udp?term-length=64k|endpoint=127.0.0.1:";
        in = client->add_subscription(channel + listens, 1001).value();
        out = client->add_publication(channel + sends, 1001).value();
    }

    std::unique_ptr<fulmar::MediaDriver> driver;
    std::unique_ptr<fulmar::Client> client;
    std::unique_ptr<fulmar::Subscription> in;
    std::unique_ptr<fulmar::Publication> out;
};

}  // namespace

int main(int argc, char** argv) {
    const std::vector<std::string> settings(argv + 1, argv + argc);
    Side ping(settings, "20121", "20122");
    Side pong(settings, "20122", "20121");
    while (!ping.out->offer(greeting())) {
    }
    const auto echo = [&](auto message, auto) {
        while (!pong.out->offer(message)) {
        }
    };
    while (!pong.in->poll(echo, 1)) {
    }
    const auto print = [](auto message, auto) { std::printf("%.5s\n", (const char*)message.data()); };
    while (!ping.in->poll(print, 1)) {
    }
}
