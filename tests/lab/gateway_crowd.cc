// Many gateways on one thread, for `scripts/lab gateways`. It uses only the public headers.
//
// usage: gateway_crowd MEMBERS DIR NAME
//        gateway_crowd MEMBERS DIR NAME lone      one idle Requester, until a signal ends it
// It answers each line of its input with a line of JSON that has its counts:
//   open N    opens gateways until it has N
//   load N    from now on each gateway sends N requests in a round, and waits for their ends
//   ask N     the same for one round only; the answer comes when all requests have ended
#include <array>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <iostream>
#include <memory>
#include <poll.h>
#include <stdexcept>
#include <string>
#include <thread>
#include <unistd.h>
#include <vector>

#include "fulmar/requester.h"

namespace {

using namespace fulmar;

constexpr Duration kRound = milliseconds(20);
constexpr Duration kIdlePoll = milliseconds(50);

class Crowd {
  public:
    Crowd(const char* members, const char* dir, const char* name)
        : client_(Client::connect({.dir = dir}).value()), members_(members), name_(name) {}

    void open(std::size_t count) {
        while (gateways_.size() < count) {
            GatewayOptions options{.name = name_ + "-" + std::to_string(gateways_.size()),
                .waits_for_cluster = true,
                .application = "echo",
                .reads = Reads::kInbox};
            options.sequencer.members = members_;
            gateways_.push_back({Gateway::open(*client_, options).value(), {}});
            if (client_->now() - polled_at_ >= kIdlePoll) {
                (void)poll();
            }
        }
    }
    void load(std::uint64_t burst) { burst_ = burst; }
    void ask(std::uint64_t burst) {
        burst_ = 0;
        send(burst);
        while (!is_settled()) {
            step();
        }
    }
    /// Begins a round if one is due, polls all gateways, and sleeps if they had no work.
    void step() {
        if (burst_ > 0 && is_settled() && client_->now() >= round_at_) {
            round_at_ = client_->now() + kRound;
            send(burst_);
        }
        if (poll() == 0) {
            const Duration pause = burst_ == 0 && is_settled() ? kIdlePoll : milliseconds(1);
            std::this_thread::sleep_for(std::chrono::nanoseconds(pause.ns));
        }
    }
    void report() const {
        std::cout << R"({"sent": )" << sent_ << R"(, "answered": )" << answered_ << R"(, "refused": )"
                  << refused_ << R"(, "wrong": )" << wrong_ << "}" << std::endl;
    }

  private:
    using Request = std::array<std::uint64_t, 8>;
    struct Entry {
        std::unique_ptr<Gateway> gateway;
        std::vector<bool> has_ended;  ///< by request
    };

    [[nodiscard]] bool is_settled() const { return answered_ + refused_ == sent_; }

    void send(std::uint64_t burst) {
        for (Entry& each : gateways_) {
            for (std::uint64_t left = burst; left > 0; --left, ++sent_) {
                each.has_ended.push_back(false);
                const Request request{each.gateway->id(), each.has_ended.size()};
                if (!each.gateway->send(std::as_bytes(std::span(request))).is_ok()) {
                    throw std::runtime_error("a gateway has not taken a request");
                }
            }
        }
    }

    int poll() {
        polled_at_ = client_->now();
        int work = 0;
        for (Entry& each : gateways_) {
            work += each.gateway->poll(
                polled_at_, [this, &each](const Sequenced& message) { take(each, message); });
            if (each.gateway->error()) {
                throw std::runtime_error(each.gateway->error()->message);
            }
        }
        return work;
    }

    /// Another's message, a second end and an answer with other bytes are wrong.
    void take(Entry& entry, const Sequenced& message) {
        const SourceId id = entry.gateway->id();
        if (message.from == id && !message.is_refused) {
            return;
        }
        const std::uint64_t number = message.is_refused ? message.sequence : message.answers;
        const Request request{id, number};
        const bool is_echo = message.to == id && message.bytes.size() == sizeof request &&
                             std::memcmp(message.bytes.data(), request.data(), sizeof request) == 0;
        if (number == 0 || number > entry.has_ended.size() || entry.has_ended[number - 1] ||
            !(message.is_refused || is_echo)) {
            ++wrong_;
            return;
        }
        entry.has_ended[number - 1] = true;
        ++(message.is_refused ? refused_ : answered_);
    }

    std::unique_ptr<Client> client_;
    std::string members_;
    std::string name_;
    std::vector<Entry> gateways_;
    Instant polled_at_{};
    Instant round_at_{};
    std::uint64_t burst_ = 0;
    std::uint64_t sent_ = 0;
    std::uint64_t answered_ = 0;
    std::uint64_t refused_ = 0;
    std::uint64_t wrong_ = 0;
};

/// The lab writes a line only after the answer to the last one, so std::cin never holds a second one.
void serve_input(Crowd& crowd) {
    for (;; crowd.step()) {
        if (pollfd input{STDIN_FILENO, POLLIN, 0}; ::poll(&input, 1, 0) <= 0) {
            continue;
        }
        std::string verb;
        std::uint64_t number = 0;
        if (!(std::cin >> verb >> number)) {
            return;
        }
        if (verb == "open") {
            crowd.open(number);
        } else if (verb == "load") {
            crowd.load(number);
        } else {
            crowd.ask(number);
        }
        crowd.report();
    }
}

void stay_idle(const char* members, const char* dir, const char* name) {
    RequesterOptions options{.driver = {.dir = dir}, .name = name, .application = "echo"};
    options.sequencer.members = members;
    auto requester = Requester::open(options).value();
    std::cout << "open" << std::endl;
    while (!requester.error()) {
        (void)requester.poll(seconds(60));
    }
    throw std::runtime_error(requester.error()->message);
}

}  // namespace

int main(int argc, char** argv) try {
    if (argc == 5) {
        stay_idle(argv[1], argv[2], argv[3]);
    } else if (argc == 4) {
        Crowd crowd(argv[1], argv[2], argv[3]);
        serve_input(crowd);
        return 0;
    }
    std::cerr << "usage: gateway_crowd MEMBERS DIR NAME [lone]\n";
    return 2;
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
