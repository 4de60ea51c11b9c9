// An echo over memif between two inline drivers, written as any program would write it. Both ends share one
// thread and virtual time. callgrind counts the answering end, and count.py judges.
//
//   answer  from the call of MediaDriver::poll that finds the request, until the device's transmit function
//           returns with the reply
//   short   the same through a Transport, from its poll()
//   empty   one MediaDriver::poll and one Subscription::poll that find nothing, while both streams are active
//   whole   both ends, through round trips and the turns between them, from one getppid to another;
//           it also allocates once, which shows that the count finds allocations
//
// All are means. They include the device's calls, the program's own loop and handler, and no reading of a
// clock. The empty turns include those that serve timers and the conductor. Each count begins just after the
// drivers' rare work, which would otherwise fall into it by chance.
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
#include "fulmar/transport.h"
#include "layout/link_counters.h"

namespace {

using namespace fulmar;

/// A turn that finds nothing takes about this long.
constexpr Duration kTurn = nanoseconds(100);
constexpr std::size_t kCountedLength = 32;
constexpr int kTurnsMax = 1'000'000;
/// Two handshakes may cross at the start. The one that is left repeats its pieces for eight seconds.
constexpr Duration kAfterHandshake = seconds(9);
/// The longest period of a driver's work.
constexpr Duration kTimerInterval = seconds(1);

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

std::vector<std::string> with_small_buffers(std::vector<std::string> settings) {
    settings.insert(settings.end(), {"hugepages=off", "term-buffer-length=1m"});
    return settings;
}

struct Streams {
    [[nodiscard]] bool is_ready() const {
        return publication->available_window() > 0 && subscription->is_connected();
    }
    [[nodiscard]] std::int64_t handshakes() const {
        const auto counter = client->counters().find(layout::counter_type::kLinkHandshakes, 0);
        return counter ? client->counters().value(*counter) : 0;
    }

    Client* client = nullptr;
    Subscription* subscription = nullptr;
    ExclusivePublication* publication = nullptr;
    int fast_answers = 0;
    bool counts = false;  ///< the next answer
};

void check(bool condition, const char* otherwise) {
    if (!condition) {
        throw std::runtime_error(otherwise);
    }
}

struct End : Streams {
    End(const std::string& port, const std::string& from, const std::string& to,
        const std::vector<std::string>& settings)
        : driver(needed(MediaDriver::start({.ports = {port}, .settings = with_small_buffers(settings)}))),
          own_client(needed(Client::connect(
              {.dir = driver->dir(), .own_thread = false, .on_wait = [this] { driver->poll(); }}))),
          own_subscription(needed(own_client->add_subscription("aeron:udp?endpoint=" + from, 1001))),
          own_publication(needed(own_client->add_exclusive_publication("aeron:udp?endpoint=" + to, 1001))) {
        client = own_client.get();
        subscription = own_subscription.get();
        publication = own_publication.get();
    }
    void poll_all() const {
        driver->poll();
        client->poll();
    }
    [[gnu::always_inline]] int poll(Instant now, bool is_counted) {
        driver->poll(now);
        return subscription->poll(
            [this, is_counted](std::span<const std::byte> request, const Header&) {
                Departure::is_awaited = is_counted;
                // At a term's end the first try is an admin action.
                check(publication->offer(request) || publication->offer(request), "a reply was not taken");
                fast_answers += is_counted && !Departure::is_awaited ? 1 : 0;
            },
            16);
    }
    void flush() const { driver->flush(); }
    /// Returns a turn for the times when no message is expected.
    [[nodiscard]] auto idle_turn() const {
        return [&inside = *driver, &stream = *subscription](Instant now) {
            inside.poll(now);
            return stream.poll([](std::span<const std::byte>, const Header&) {}, 16);
        };
    }

    std::unique_ptr<MediaDriver> driver;
    std::unique_ptr<Client> own_client;
    std::unique_ptr<Subscription> own_subscription;
    std::unique_ptr<ExclusivePublication> own_publication;
};

struct ShortEnd : Streams {
    ShortEnd(const std::string& port, const std::string& from, const std::string& to,
        const std::vector<std::string>& settings)
        : transport(needed(Transport::open({.port = port, .settings = with_small_buffers(settings)}))) {
        client = &transport.client();
        subscription = needed(transport.subscribe(
            "aeron:udp?endpoint=" + from, 1001, [this](std::span<const std::byte> request, const Header&) {
                Departure::is_awaited = counts;
                check(transport.send(*publication, request).is_ok(), "a reply was not taken");
                fast_answers += counts && !Departure::is_awaited ? 1 : 0;
            }));
        publication = needed(transport.publish("aeron:udp?endpoint=" + to, 1001));
    }
    void poll_all() { transport.poll(); }
    [[gnu::always_inline]] int poll(Instant now, bool /*is_counted*/) { return transport.poll(now); }
    static void flush() {}
    [[nodiscard]] auto idle_turn() {
        return [this](Instant now) { return poll(now, false); };
    }

    Transport transport;
};

template <class Answering>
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
            ping_.poll_all();
            pong_.poll_all();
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
        const Instant end = now_ + kTurn * turns;
        const auto turn = pong_.idle_turn();
        int messages = 0;
        toggle(is_counted);
        for (Instant now = now_ + kTurn; now <= end; now = now + kTurn) {
            messages += turn(now);
        }
        toggle(is_counted);
        now_ = end;
        check(messages == 0, "an empty turn found a message");
    }

    /// Lets both drivers do their rare work now, such as the look at their clients. It is next due in 150 ms.
    void pass_timers() {
        now_ = now_ + kTimerInterval;
        for (const Instant end = now_ + milliseconds(5); now_ < end;) {
            idle(1, false);
            ping_.driver->poll(now_);
        }
    }

    [[nodiscard]] int fast_answers() const { return pong_.fast_answers; }

  private:
    [[gnu::always_inline]] static void toggle(bool is_counted) {
        if (is_counted) {
            CALLGRIND_TOGGLE_COLLECT;
        }
    }
    Instant step() { return now_ = now_ + kTurn; }

    [[gnu::noinline]] void answer(bool is_counted) {
        pong_.counts = is_counted;
        toggle(is_counted);
        for (int turns = 0; turns < kTurnsMax && pong_.poll(step(), is_counted) == 0; ++turns) {
        }
        pong_.flush();
        check(!Departure::is_awaited, "a reply did not leave");
    }

    Answering pong_;
    End ping_;
    Instant now_;
    unsigned number_ = 0;
};

/// Returns how many answers were counted.
int count_answers(auto& echo) {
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
int count_empty_turns(auto& echo) {
    constexpr int kPauses = 20;
    constexpr int kTurnsPerPause = 2000;
    for (int i = 0; i < kPauses; ++i) {
        echo.round_trip(kCountedLength, false);
        echo.idle(kTurnsPerPause, true);
    }
    return kPauses * kTurnsPerPause;
}

/// Returns how many round trips were counted.
int count_whole(auto& echo) {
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

template <class Answering>
void count(std::string_view what, const std::string& socket, const std::vector<std::string>& settings) {
    Echo<Answering> echo(socket, settings);
    echo.pass_timers();
    for (int i = 0; i < 100; ++i) {
        echo.round_trip(kCountedLength, false);
        echo.idle(10, false);
    }
    CALLGRIND_START_INSTRUMENTATION;
    const int counted = what == "empty"   ? count_empty_turns(echo)
                        : what == "whole" ? count_whole(echo)
                                          : count_answers(echo);
    CALLGRIND_STOP_INSTRUMENTATION;
    std::printf("%d %d\n", counted, echo.fast_answers());
}

}  // namespace

int main(int argc, char** argv) {
    const std::string_view what = argc >= 3 ? argv[1] : "";
    if (what != "answer" && what != "short" && what != "empty" && what != "whole") {
        std::fputs("usage: echo_calls answer|short|empty|whole SOCKET [DRIVER_SETTING=VALUE...]\n", stderr);
        return 2;
    }
    (what == "short" ? count<ShortEnd> : count<End>)(what, argv[2], {argv + 3, argv + argc});
    return 0;
}
