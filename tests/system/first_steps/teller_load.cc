// Makes many requests of the example bank, a hundred at a time, and checks that each ends once with its own
// answer. Each request pays 1 into one account, so its answer says how many the bank has counted.
// usage: teller_load [FLAGS OF A REQUESTER] ACCOUNT COUNT
#include <chrono>
#include <cstdio>
#include <string>

#include "fulmar/requester.h"

int main(int argc, char** argv) {
    constexpr std::size_t kInFlight = 100;
    auto teller = fulmar::Requester::open("teller", "bank", argc, argv).value();
    const std::string account = teller.arguments().at(0);
    const std::uint64_t count = std::stoull(teller.arguments().at(1));
    std::uint64_t ended = 0;
    std::uint64_t wrong = 0;
    for (std::uint64_t made = 0; ended < count && !teller.error();) {
        for (; made < count && teller.open_requests() < kInFlight; ++made) {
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
        (void)teller.poll(fulmar::seconds(1));
    }
    std::printf("made %lu, wrong %lu, open %zu, end %s\n", ended, wrong, teller.open_requests(),
        std::string(to_string(teller.end_reason())).c_str());
    return wrong == 0 && !teller.error() ? 0 : 1;
}
