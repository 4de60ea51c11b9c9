// An application that answers each message with its bytes, and a gateway that loads it. echo.c, echo.py and
// Echo.java do the same.
//
// usage: echo [FLAGS OF A REPLICA]
//        echo gateway|plain MEMBERS DIR      a Requester, or a Gateway
// For each line `WINDOW MILLISECONDS` of its input, the gateway keeps so many requests of 64 bytes open for
// that long. It then prints the number of answers, and the nanoseconds from each poll that brought some to
// the next. With a window of 1 those are the round trips.
#include <array>
#include <chrono>
#include <iostream>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "fulmar/requester.h"
#include "fulmar/waiter.h"

namespace {

using namespace fulmar;

constexpr std::array<std::byte, 64> kRequest{};

class Echo final : public Application {
  public:
    void on_message(const Sequenced& message, Turn& turn) override { turn.reply(message.bytes); }
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        writer.write(kRequest);
        return true;
    }
    Status load_snapshot(std::span<const std::byte>, std::uint32_t) override { return Done{}; }
    [[nodiscard]] std::uint64_t state_hash() const override { return 0; }
};

void require(bool is_so, std::string_view otherwise) {
    if (!is_so) {
        throw std::runtime_error(std::string(otherwise));
    }
}

/// poll() waits for work, and adds to `answered`.
int serve_input(std::uint64_t& answered, const auto& request, const auto& poll) {
    using Clock = std::chrono::steady_clock;
    std::cout << "open" << std::endl;
    std::vector<std::int64_t> gaps;
    for (std::uint64_t window = 0, length_ms = 0; std::cin >> window >> length_ms; gaps.clear()) {
        Clock::time_point last = Clock::now();
        const Clock::time_point end = last + std::chrono::milliseconds(length_ms);
        answered = 0;
        for (std::uint64_t sent = 0; last < end || answered < sent;) {
            for (; last < end && sent - answered < window; ++sent) {
                request();
            }
            const std::uint64_t before = answered;
            while (answered == before) {  // NOLINT(bugprone-infinite-loop): poll() changes it
                poll();
            }
            const Clock::time_point now = Clock::now();
            gaps.push_back(std::chrono::nanoseconds(now - std::exchange(last, now)).count());
        }
        std::cout << answered;
        for (const std::int64_t gap : gaps) {
            std::cout << ' ' << gap;
        }
        std::cout << std::endl;
    }
    return 0;
}

int run_requester(const char* members, const char* dir) {
    RequesterOptions options{.driver = {.dir = dir}, .name = "load", .application = "echo"};
    options.sequencer.members = members;
    auto requester = Requester::open(options).value();
    std::uint64_t answered = 0;
    const auto count = [&](const Answer& answer) {
        require(answer && answer.bytes.size() == kRequest.size(), answer.text());
        ++answered;
    };
    return serve_input(
        answered, [&] { (void)requester.request(kRequest, seconds(60), count).value(); },
        [&] { (void)requester.poll(seconds(1)); });
}

int run_plain(const char* members, const char* dir) {
    const auto client = Client::connect({.dir = dir}).value();
    GatewayOptions options{.name = "load", .application = "echo"};
    options.sequencer.members = members;
    const auto gateway = Gateway::open(*client, options).value();
    Waiter waiter(*client);
    std::uint64_t answered = 0;
    const Gateway::Handler count = [&](const Sequenced& message) {
        require(!message.is_refused && message.bytes.size() == kRequest.size(), message.text());
        answered += message.answers != 0 ? 1U : 0U;
    };
    const auto poll = [&] {
        const Instant now = client->now();
        const int work = gateway->poll(now, count);
        require(!gateway->error(), "the gateway has ended");
        waiter.idle(work, gateway->next_due(now));
    };
    return serve_input(
        answered, [&] { require(gateway->send(kRequest).is_ok(), "a request was not taken"); }, poll);
}

}  // namespace

int main(int argc, char** argv) {
    const std::string_view role = argc == 4 ? argv[1] : "";
    if (role == "gateway" || role == "plain") {
        return role == "plain" ? run_plain(argv[2], argv[3]) : run_requester(argv[2], argv[3]);
    }
    return follow_checked<Echo>("echo", 1, argc, argv);
}
