// callgrind sums the instructions of all calls from one function to another. Here each turn passes through a
// pair of functions of its own, a row and a column, so that each sum is one turn's. When all pairs are used,
// callgrind writes its sums out and begins again.
#include <algorithm>
#include <array>
#include <functional>

#include "perf/instructions/gates.h"
#include "perf/instructions/machine.h"

#if __has_include(<valgrind/callgrind.h>)
#include <valgrind/callgrind.h>
#else
#define CALLGRIND_START_INSTRUMENTATION
#define CALLGRIND_DUMP_STATS
#define CALLGRIND_STOP_INSTRUMENTATION
#endif

namespace fulmar::instructions {

struct Poller {
    agent::DriverCore* driver = nullptr;
    Client* client = nullptr;
    Instant now;
    std::size_t place = 0;  ///< written after a call, so that no two functions are alike and merged
};
using Column = void (*)(Poller&);
using Row = void (*)(Poller&, Column);

/// Even columns poll a driver, and odd ones a client.
template <std::size_t kColumn>
[[gnu::noinline]] void turn_column(Poller& poller) {
    if constexpr (kColumn % 2 == 0) {
        poller.driver->poll_inline(poller.now);
    } else {
        poller.client->poll(poller.now);
    }
    poller.place = kColumn;
}
template <std::size_t kRow>
[[gnu::noinline]] void turn_row(Poller& poller, Column column) {
    column(poller);
    poller.place = kRow;
}

namespace {

constexpr std::size_t kSide = 128;
constexpr auto kTurnFunctions = []<std::size_t... kIndex>(std::index_sequence<kIndex...>) {
    return std::pair{
        std::array<Row, kSide>{turn_row<kIndex>...}, std::array<Column, kSide>{turn_column<kIndex>...}};
}
(std::make_index_sequence<kSide>());

/// Two drivers and their clients.
constexpr std::int64_t kPollers = 4;
constexpr Duration kWarmUp = milliseconds(400);
constexpr Duration kCounted = seconds(2);
/// Turns are so far apart that two heartbeats and one status message are due in each.
constexpr Duration kTurnIntervalTimesStreams = milliseconds(200);
constexpr Duration kMessageInterval = milliseconds(20);
constexpr int kAddsAtOnce = 32;
/// Short enough that the clients free what they kept of the streams' start in the counted time.
constexpr Duration kLinger = seconds(1);
constexpr Duration kStall = milliseconds(30);

/// Streams from the first driver to the second.
class IdleWorld {
  public:
    IdleWorld(IdleStreams kind, int streams) {
        for (std::int32_t id = 1; id <= streams; ++id) {
            if (kind == IdleStreams::kPlain || id == 1) {
                add_plain(id);
            } else {
                add_unusual(id);
            }
            if (id % kAddsAtOnce == 0 || id == streams) {
                for (const auto& is_added : std::exchange(adding_, {})) {
                    machine.until("a stream", is_added);
                }
            }
        }
        for (const auto& subscription : subscriptions_) {
            machine.until("a connection", [&] { return subscription->is_connected(); });
        }
        for (const auto& publication : exclusive_) {
            machine.until("a connection", [&] { return publication->available_window() > 0; });
        }
    }

    /// Sends one message on a stream that rests. The message before must have arrived.
    void send_first_message() {
        const auto nothing = [](std::span<const std::byte>, const Header&) {};
        if (sent_ > 0 && subscriptions_[(sent_ - 1) % exclusive_.size()]->poll(nothing, 1) != 1) {
            throw std::runtime_error("a message on an idle stream did not arrive");
        }
        if (!exclusive_[sent_++ % exclusive_.size()]->offer(std::array<std::byte, 32>{})) {
            throw std::runtime_error("an idle stream took no message");
        }
    }
    void check_connected() const {
        if (!std::ranges::all_of(subscriptions_, [](const auto& one) { return one->is_connected(); })) {
            throw std::runtime_error("an idle stream has ended");
        }
    }

    /// Senders read status messages in each turn. Otherwise those of six turns would arrive in one.
    Machine machine{2, 16 * 1024 * 1024, Machine::kMtu, 1};
    std::array<Client*, 2> clients{&machine.connect(0, kLinger), &machine.connect(1, kLinger)};

  private:
    void add_plain(std::int32_t id) {
        const std::string channel = "aeron:udp?endpoint=10.77.0.2:40123|term-length=64k";
        expect(*clients[1], clients[1]->async_add_subscription(channel, id), &Client::find_subscription,
            subscriptions_);
        expect(*clients[0], clients[0]->async_add_exclusive_publication(channel, id),
            &Client::find_exclusive_publication, exclusive_);
    }
    void add_unusual(std::int32_t id) {
        const std::string port = std::to_string(10'000 + id);
        std::string from = "aeron:udp?endpoint=10.77.0.2:40123";
        std::string to = from;
        Client* reader = clients[1];
        if (id % 4 == 0) {
            from = to = "aeron:ipc?alias=idle";
            reader = clients[0];
        } else if (id % 4 == 1) {
            from = to = "aeron:udp?endpoint=driver2:" + port;
        } else if (id % 4 == 2) {
            from = "aeron:udp?control-mode=dynamic|control=10.77.0.1:" + port;
            to = "aeron:udp?endpoint=10.77.0.2:" + port + "|control=driver1:" + port;
        }
        expect(*clients[0], clients[0]->async_add_publication(from + "|term-length=64k", id),
            &Client::find_publication, shared_);
        expect(*reader, reader->async_add_subscription(to + "|tether=false", id), &Client::find_subscription,
            subscriptions_);
    }
    template <class Find, class Handles>
    void expect(Client& client, Result<std::int64_t> request, Find find, Handles& handles) {
        adding_.emplace_back([&client, id = value_of(std::move(request)), find, &handles] {
            auto handle = value_of((client.*find)(id));
            return handle != nullptr && handles.emplace_back(std::move(handle)) != nullptr;
        });
    }

    std::vector<std::function<bool()>> adding_;                 ///< each takes its handle, if that is ready
    std::vector<std::unique_ptr<Subscription>> subscriptions_;  ///< the first ones are those of exclusive_
    std::vector<std::unique_ptr<ExclusivePublication>> exclusive_;
    std::vector<std::unique_ptr<Publication>> shared_;
    std::size_t sent_ = 0;
};

}  // namespace

std::int64_t take_turns(IdleStreams kind, int streams, std::optional<std::int64_t> only_turn) {
    IdleWorld world(kind, streams);
    VirtualClock& clock = world.machine.clock;
    const Duration interval = kTurnIntervalTimesStreams / streams;
    // Turns before number 0 let status messages become rare.
    const std::int64_t first = -kPollers * (kWarmUp.ns / interval.ns);
    const std::int64_t count = kPollers * (kCounted.ns / interval.ns);
    const std::int64_t end = only_turn ? std::min(*only_turn + 1, count) : count;
    for (std::int64_t turn = first; turn < end; ++turn) {
        if (turn % kPollers == 0) {
            clock.advance(kind == IdleStreams::kMixed && turn == count / 2 ? kStall : interval);
        }
        if (turn % (kPollers * kMessageInterval.ns / interval.ns) == 0) {
            world.send_first_message();
        }
        const std::size_t pair = static_cast<std::size_t>(turn) % (kSide * kSide);
        if (turn == only_turn.value_or(0)) {
            CALLGRIND_START_INSTRUMENTATION;
        } else if (turn > 0 && pair == 0 && !only_turn) {
            CALLGRIND_DUMP_STATS;
        }
        const std::size_t side = pair / 2 % 2;
        Poller poller{&world.machine.driver(static_cast<int>(side)), world.clients[side], clock.now()};
        kTurnFunctions.first[pair / kSide](poller, kTurnFunctions.second[pair % kSide]);
    }
    CALLGRIND_STOP_INSTRUMENTATION;
    world.check_connected();
    return count;
}

}  // namespace fulmar::instructions
