// The programs of overload.py and zones_quick_start.py.
//   overload_peer work FLAG...                 an application whose handler takes 1 ms on average
//   overload_peer FLAG...                      the same for a site, whose handler takes at least 1 ms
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

/// It sleeps. If it makes up for late wake-ups within a burst, its rate does not depend on the machine.
class Work final : public fulmar::Application {
  public:
    explicit Work(bool makes_up) : made_up_(makes_up ? 10ms : 0ms) {}

  private:
    void on_message(const fulmar::Sequenced& message, fulmar::Turn& turn) override {
        due_ = std::max(due_, Clock::now() - made_up_) + 1ms;
        std::this_thread::sleep_until(due_);
        ++handled_;
        turn.reply(message.bytes);
    }
    bool take_snapshot(fulmar::SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write(std::to_string(handled_));
        return true;
    }
    fulmar::Status load_snapshot(std::span<const std::byte> record, std::uint32_t /*version*/) override {
        handled_ = std::stoull(std::string(reinterpret_cast<const char*>(record.data()), record.size()));
        return fulmar::Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return handled_; }

    const Clock::duration made_up_;
    Clock::time_point due_;
    std::uint64_t handled_ = 0;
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
    const int skipped = argc > 1 && std::string_view(argv[1]) == "work" ? 1 : 0;
    Work work(skipped > 0);
    return fulmar::follow("work", 1, work, argc - skipped, argv + skipped);
}
