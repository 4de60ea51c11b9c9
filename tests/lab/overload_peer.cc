// The programs of overload.py.
//   overload_peer work FLAG...                 an application whose handler takes 1 ms
//   overload_peer offer RATE SECONDS FLAG...   a requester that prints how its requests have ended
#include <chrono>
#include <cstdio>
#include <string>
#include <thread>

#include "fulmar/requester.h"
#include "fulmar/sequencer.h"

namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

/// It sleeps, and makes up for late wake-ups within a burst, so its rate does not depend on the machine.
class Work final : public fulmar::Application {
    void on_message(const fulmar::Sequenced& message, fulmar::Turn& turn) override {
        due_ = std::max(due_, Clock::now() - 10ms) + 1ms;
        std::this_thread::sleep_until(due_);
        turn.reply(message.bytes);
    }
    bool take_snapshot(fulmar::SnapshotWriter& /*writer*/, std::size_t /*bytes_wanted*/) override {
        return true;
    }
    fulmar::Status load_snapshot(std::span<const std::byte> /*record*/, std::uint32_t /*version*/) override {
        return fulmar::Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return 0; }

    Clock::time_point due_;
};

int offer(int argc, char** argv) {
    auto requester =
        fulmar::Requester::open({.name = "desk", .application = "work", .shares_name = true}, argc, argv)
            .value();
    const long rate = std::stol(requester.arguments().at(0));
    const long total = rate * std::stol(requester.arguments().at(1));
    long sent = 0;
    long answered = 0;
    long refused = 0;
    long timed_out = 0;
    const auto on_end = [&](const fulmar::Answer& answer) {
        ++(answer ? answered : answer.outcome == fulmar::Answer::Outcome::kRefused ? refused : timed_out);
    };
    const auto began = Clock::now();
    while (sent < total || requester.open_requests() > 0) {
        for (const long due = std::min(total, (Clock::now() - began) * rate / 1s); sent < due; ++sent) {
            refused += requester.request("order", 1s, on_end) ? 0 : 1;
        }
        requester.poll(1ms);
    }
    std::printf(R"({"sent":%ld,"answered":%ld,"refused":%ld,"timed_out":%ld,"seconds":%.3f})"
                "\n",
        sent, answered, refused, timed_out, std::chrono::duration<double>(Clock::now() - began).count());
    return 0;
}

}  // namespace

int main(int argc, char** argv) {
    if (argc > 1 && std::string_view(argv[1]) == "offer") {
        return offer(argc - 1, argv + 1);
    }
    Work work;
    return fulmar::follow("work", 1, work, argc - 1, argv + 1);
}
