// An echo over memif between two inline drivers, written as any program would write it. Both ends share one
// thread and virtual time. callgrind counts the answering end, and count.py judges.
//
//   answer  from the call of MediaDriver::poll that finds the request, until the device's transmit function
//           returns with the reply
//   empty   one MediaDriver::poll and one Subscription::poll that find nothing, while both streams are active
//   whole   both ends, through round trips and the turns between them, from one getppid to another;
//           it also allocates once, which shows that the count finds allocations
//
// All are means. They include the device's calls, the program's own loop and handler, and no reading of a
// clock. The empty turns include those that serve timers and the conductor.
//
// It prints how many it has counted, and how many counted answers left inside their offer, by the fast path.
#include <array>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <rte_ethdev.h>
#include <stdexcept>
#include <string>
#include <unistd.h>
#include <utility>
#include <valgrind/callgrind.h>

#include "fulmar/client.h"
#include "fulmar/driver.h"
#include "layout/link_counters.h"

namespace {

using namespace fulmar;

/// A turn that finds nothing takes about this long.
constexpr Duration kTurn = nanoseconds(100);
constexpr std::size_t kCountedLength = 32;
constexpr int kTurnsMax = 1'000'000;
/// Two handshakes may cross at the start. The one that is left repeats its pieces for eight seconds.
constexpr Duration kAfterHandshake = seconds(9);

template <class T>
T needed(Result<T> result) {
    if (!result) {
        throw std::runtime_error(result.error().message);
    }
    return std::move(result).value();
}

/// Stands in for the transmit function of the answering end's device, and ends a count when that returns.
struct Departure {
    static inline eth_tx_burst_t transmit = nullptr;
    static inline bool is_awaited = false;

    static void watch(std::uint16_t device) {
        transmit = std::exchange(rte_eth_fp_ops[device].tx_pkt_burst, &on_transmit);
    }
    static std::uint16_t on_transmit(void* queue, rte_mbuf** packets, std::uint16_t count) {
        const std::uint16_t taken = transmit(queue, packets, count);
        if (is_awaited) {
            CALLGRIND_TOGGLE_COLLECT;
            is_awaited = false;
        }
        return taken;
    }
};

struct End {
    End(const std::string& port, const std::string& from, const std::string& to,
        const std::vector<std::string>& settings) {
        MediaDriverOptions inside;
        inside.ports = {port};
        inside.settings = settings;
        inside.settings.insert(inside.settings.end(), {"hugepages=off", "term-buffer-length=1m"});
        driver = needed(MediaDriver::start(std::move(inside)));
        ClientOptions options;
        options.dir = driver->dir();
        options.own_thread = false;
        options.on_wait = [this] { driver->poll(); };
        client = needed(Client::connect(std::move(options)));
        subscription = needed(client->add_subscription("aeron:udp?endpoint=" + from, 1001));
        publication = needed(client->add_exclusive_publication("aeron:udp?endpoint=" + to, 1001));
    }
    [[nodiscard]] bool is_ready() const {
        return publication->available_window() > 0 && subscription->is_connected();
    }
    [[nodiscard]] std::int64_t handshakes() const {
        const auto counter = client->counters().find(layout::counter_type::kLinkHandshakes, 0);
        return counter ? client->counters().value(*counter) : 0;
    }

    std::unique_ptr<MediaDriver> driver;
    std::unique_ptr<Client> client;
    std::unique_ptr<Subscription> subscription;
    std::unique_ptr<ExclusivePublication> publication;
};

class Echo {
  public:
    Echo(const std::string& socket, const std::vector<std::string>& settings)
        : pong_("memif:server:" + socket, "10.77.0.2:40123", "10.77.0.1:40124", settings),
          ping_("memif:client:" + socket, "10.77.0.1:40124", "10.77.0.2:40123", settings) {
        const Instant give_up = ping_.client->now() + seconds(60);
        Instant settled;
        std::int64_t handshakes = 0;
        while (!ping_.is_ready() || !pong_.is_ready() || ping_.client->now() < settled) {
            if (ping_.client->now() > give_up) {
                throw std::runtime_error("the two ends did not connect within a minute");
            }
            for (End* end : {&ping_, &pong_}) {
                end->driver->poll();
                end->client->poll();
            }
            if (const auto made = ping_.handshakes() + pong_.handshakes(); made != handshakes) {
                handshakes = made;
                settled = ping_.client->now() + kAfterHandshake;
            }
            ::usleep(1000);  // The device library's own thread makes the connection.
        }
        now_ = ping_.client->now();
        Departure::watch(0);  // It was opened first.
    }

    void round_trip(std::size_t length, bool is_counted) {
        std::array<std::byte, 256> request{};
        request.fill(static_cast<std::byte>(++number_));
        for (int tries = 0; !ping_.publication->offer(std::span(request).first(length)); ++tries) {
            check(tries < kTurnsMax, "a request was not taken");
            ping_.driver->poll(step());
        }
        ping_.driver->flush();
        answer(is_counted);
        const auto compare = [&](std::span<const std::byte> reply, const Header&) {
            check(reply.size() == length && std::memcmp(reply.data(), request.data(), length) == 0,
                "a reply differs from its request");
        };
        // The answering end is not polled meanwhile, so its reply must have left.
        for (int turns = 0; ping_.subscription->poll(compare, 1) == 0; ++turns) {
            check(turns < kTurnsMax, "a reply did not come");
            ping_.driver->poll(step());
        }
        ping_.driver->poll(step());
    }

    [[gnu::noinline]] void idle(int turns, bool is_counted) {
        MediaDriver& driver = *pong_.driver;
        Subscription& subscription = *pong_.subscription;
        const Instant end = now_ + kTurn * turns;
        int messages = 0;
        toggle(is_counted);
        for (Instant now = now_ + kTurn; now <= end; now = now + kTurn) {
            driver.poll(now);
            messages += subscription.poll([](std::span<const std::byte>, const Header&) {}, 16);
        }
        toggle(is_counted);
        now_ = end;
        check(messages == 0, "an empty turn found a message");
    }

    [[nodiscard]] int fast_answers() const { return fast_answers_; }

  private:
    static void check(bool condition, const char* otherwise) {
        if (!condition) {
            throw std::runtime_error(otherwise);
        }
    }
    [[gnu::always_inline]] static void toggle(bool is_counted) {
        if (is_counted) {
            CALLGRIND_TOGGLE_COLLECT;
        }
    }
    Instant step() { return now_ = now_ + kTurn; }

    [[gnu::noinline]] void answer(bool is_counted) {
        const auto send_back = [this, is_counted](std::span<const std::byte> request, const Header&) {
            Departure::is_awaited = is_counted;
            // At a term's end the first try is an admin action.
            check(pong_.publication->offer(request) || pong_.publication->offer(request),
                "a reply was not taken");
            fast_answers_ += is_counted && !Departure::is_awaited ? 1 : 0;
        };
        toggle(is_counted);
        for (int turns = 0; turns < kTurnsMax; ++turns) {
            pong_.driver->poll(step());
            if (pong_.subscription->poll(send_back, 16) > 0) {
                break;
            }
        }
        pong_.driver->flush();
        check(!Departure::is_awaited, "a reply did not leave");
    }

    End pong_;
    End ping_;
    Instant now_;
    unsigned number_ = 0;
    int fast_answers_ = 0;
};

/// Returns how many answers were counted.
int count_answers(Echo& echo) {
    constexpr int kAnswers = 4000;
    constexpr std::array<std::size_t, 5> kNeighbours{8, 100, 33, 200, 64};
    for (int i = 0; i < kAnswers; ++i) {
        echo.round_trip(kNeighbours[static_cast<std::size_t>(i) % kNeighbours.size()], false);
        echo.idle(3 + i % 10, false);
        echo.round_trip(kCountedLength, true);
        echo.idle(3 + i % 7, false);
    }
    return kAnswers;
}

/// Returns how many turns were counted.
int count_empty_turns(Echo& echo) {
    constexpr int kPauses = 20;
    constexpr int kTurnsPerPause = 2000;
    for (int i = 0; i < kPauses; ++i) {
        echo.round_trip(kCountedLength, false);
        echo.idle(kTurnsPerPause, true);
    }
    return kPauses * kTurnsPerPause;
}

/// Returns how many round trips were counted.
int count_whole(Echo& echo) {
    constexpr int kRoundTrips = 2000;
    (void)::getppid();
    CALLGRIND_TOGGLE_COLLECT;
    for (int i = 0; i < kRoundTrips; ++i) {
        echo.round_trip(static_cast<std::size_t>(1 + i % 256), false);
        echo.idle(i % 50, false);
    }
    void* volatile allocated = std::malloc(1);
    std::free(allocated);
    CALLGRIND_TOGGLE_COLLECT;
    (void)::getppid();
    return kRoundTrips;
}

}  // namespace

int main(int argc, char** argv) {
    const std::string_view what = argc >= 3 ? argv[1] : "";
    if (what != "answer" && what != "empty" && what != "whole") {
        std::fputs("usage: echo_calls answer|empty|whole SOCKET [DRIVER_SETTING=VALUE...]\n", stderr);
        return 2;
    }
    Echo echo(argv[2], {argv + 3, argv + argc});
    for (int i = 0; i < 100; ++i) {
        echo.round_trip(kCountedLength, false);
        echo.idle(10, false);
    }
    CALLGRIND_START_INSTRUMENTATION;
    const int counted = what == "answer"  ? count_answers(echo)
                        : what == "empty" ? count_empty_turns(echo)
                                          : count_whole(echo);
    CALLGRIND_STOP_INSTRUMENTATION;
    std::printf("%d %d\n", counted, echo.fast_answers());
    return 0;
}
