// Makes many requests of the example bank, a hundred at a time, and checks that each ends once with its own
// answer. Each request pays 1 into one account, so its answer says how many the bank has counted.
// usage: teller_load [FLAGS OF A REQUESTER] ACCOUNT COUNT [leave]
// A number on its input lets it go on to that request. At the input's end it goes on to COUNT.
// With `leave` it makes all requests at once, and ends without a poll after a line of input.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <poll.h>
#include <string>
#include <unistd.h>

#include "fulmar/requester.h"

namespace teller_load {

extern "C" int teller_load_main(int argc, char** argv) {
    constexpr std::size_t kInFlight = 100;
    fulmar::RequesterOptions options{.name = "teller", .application = "bank"};
    options.sequencer.connect_timeout = fulmar::seconds(120);  // for an emulated machine
    auto teller = fulmar::Requester::open(options, argc, argv).value();
    const std::string account = teller.arguments().at(0);
    const std::uint64_t count = std::stoull(teller.arguments().at(1));
    if (teller.arguments().size() > 2) {
        for (std::uint64_t made = 0; made < count; ++made) {
            const auto on_end = [](const fulmar::Answer&) { std::abort(); };
            (void)teller.request(account + " 1", std::chrono::minutes(2), on_end).value();
        }
        std::puts("leaving");
        (void)std::fflush(stdout);
        (void)std::getchar();
        return 0;
    }
    std::uint64_t ended = 0;
    std::uint64_t wrong = 0;
    std::uint64_t allowed = 0;
    for (std::uint64_t made = 0; ended < count && !teller.error();) {
        if (pollfd input{STDIN_FILENO, POLLIN, 0}; made == allowed && ::poll(&input, 1, 0) > 0) {
            std::string line;
            for (char digit = 0; ::read(STDIN_FILENO, &digit, 1) == 1 && digit != '\n';) {
                line += digit;
            }
            allowed = line.empty() ? count : std::stoull(line);
        }
        for (; made < allowed && teller.open_requests() < kInFlight; ++made) {
            const auto on_end = [&, number = made + 1](const fulmar::Answer& answer) {
                if (++ended != number || answer.text() != account + " has " + std::to_string(number)) {
                    ++wrong;
                    std::printf("request %lu: %.*s\n", number, static_cast<int>(answer.text().size()),
                        answer.text().data());
                }
                if (ended % 1000 == 0) {
                    std::printf("ended %lu\n", ended);
                    (void)std::fflush(stdout);
                }
            };
            (void)teller.request(account + " 1", std::chrono::minutes(2), on_end).value();
        }
        (void)teller.poll(fulmar::milliseconds(10));
    }
    std::printf("made %lu, wrong %lu, open %zu, end %s\n", ended, wrong, teller.open_requests(),
        std::string(to_string(teller.end_reason())).c_str());
    return wrong == 0 && !teller.error() ? 0 : 1;
}

}  // namespace teller_load
