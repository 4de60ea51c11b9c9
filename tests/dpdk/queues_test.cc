// Ports whose sender and receiver are polled by threads of their own, at both ends of a memif: with a queue
// pair for each, and where the port or its peer has one.
#include <atomic>
#include <fmt/format.h>
#include <thread>
#include <unistd.h>

#include <doctest/doctest.h>

#include "drivers/packet_dpdk/dpdk_port.h"
#include "pmd_glue/eal.h"
#include "tests/dpdk/echo.h"
#include "tests/dpdk/spec.h"

using namespace fulmar;
using drivers::DpdkPort;
using drivers::DpdkPortOptions;
using pmd_glue::DeviceSpec;
using Role = port::PacketPort::Role;

namespace {

constexpr auto kQueuesServerIp = port::IpAddress::v4(10, 77, 0, 2);

enum class Queues : std::uint8_t {
    kOne,           ///< for both roles
    kPairEach,      ///< a queue pair for each
    kReceiversPair  ///< a queue for each, and one queue pair
};

std::unique_ptr<DpdkPort> open_end(DeviceSpec device, Queues queues) {
    const auto mode = pmd_glue::start_eal(test::test_eal_options());
    REQUIRE_MESSAGE(mode.has_value(), (mode ? "" : mode.error().message));
    DpdkPortOptions options;
    options.device = std::move(device);
    options.two_threads = queues != Queues::kOne;
    options.queue_pairs = queues == Queues::kPairEach ? 2 : 1;
    auto port = DpdkPort::open(options);
    REQUIRE_MESSAGE(port.has_value(), (port ? "" : port.error().message));
    CHECK((*port)->has_separate_queues() == (queues != Queues::kOne));
    return std::move(port).value();
}

struct Ends {
    Ends(Queues server_has, Queues client_has) {
        static int count = 0;
        const auto path = fmt::format("/tmp/fulmar-test-{}-queues-{}.sock", ::getpid(), count++);
        server = open_end({DeviceSpec::Kind::kMemifServer, path}, server_has);
        client = open_end({DeviceSpec::Kind::kMemifClient, path}, client_has);
    }
    std::unique_ptr<DpdkPort> server;
    std::unique_ptr<DpdkPort> client;
};

std::uint64_t statistic(const DpdkPort& port, std::string_view name) {
    std::array<port::PortStatistic, port::kPortStatisticsMax> values;
    port::StatisticsList list(values);
    port.statistics(list);
    for (std::size_t i = 0; i < list.size(); ++i) {
        if (values[i].name == name) {
            return values[i].value;
        }
    }
    return 0;
}

/// A thread that does something again and again while it lives.
class Repeating {
  public:
    template <class Action>
    explicit Repeating(Action action)
        : thread_([this, action] {
              while (!is_over_.load(std::memory_order_relaxed)) {
                  action();
              }
          }) {}
    ~Repeating() {
        is_over_.store(true, std::memory_order_relaxed);
        thread_.join();
    }
    Repeating(const Repeating&) = delete;
    Repeating& operator=(const Repeating&) = delete;

  private:
    std::atomic<bool> is_over_{false};
    std::thread thread_;
};

/// Polls a queue for which nothing comes.
auto nothing_for(port::PacketQueue& queue, std::atomic<std::uint64_t>& strays) {
    return [&queue, &strays] {
        std::array<port::RxPacket, 8> packets;
        const auto count = queue.receive(test::monotonic_now(), packets);
        queue.release(std::span(packets).first(count));
        strays.fetch_add(count, std::memory_order_relaxed);
        ::sched_yield();
    };
}

constexpr std::pair<Queues, Queues> kPairings[] = {
    {Queues::kPairEach, Queues::kPairEach},
    {Queues::kPairEach, Queues::kOne},
    {Queues::kOne, Queues::kPairEach},
    {Queues::kReceiversPair, Queues::kPairEach},
    {Queues::kReceiversPair, Queues::kReceiversPair},
};

}  // namespace

TEST_CASE("dpdk queues: collected packets keep their bytes, whether a memif borrows or copies them") {
    using Bytes = port::PacketQueue::Bytes;
    const Ends ends(Queues::kOne, Queues::kOne);
    port::PacketQueue& in = ends.server->queue(Role::kReceiver);
    port::PacketQueue& out = ends.client->queue(Role::kSender);
    const port::Endpoint to{kQueuesServerIp, 4000};
    const auto target = ends.server->open(port::BindRequest{.local = to}).value();
    const auto source = ends.client->open(port::BindRequest{}).value();
    in.add(*target);
    out.add(*source);
    std::vector<std::string> got;
    const auto poll_until = [&](const auto& is_done) {
        for (const Instant deadline = test::monotonic_now() + seconds(20); !is_done();) {
            REQUIRE(test::monotonic_now() < deadline);
            for (port::PacketQueue* queue : {&in, &out}) {
                std::array<port::RxPacket, 8> packets;
                const auto some = std::span(packets).first(queue->receive(test::monotonic_now(), packets));
                for (const port::RxPacket& packet : some) {
                    got.emplace_back(reinterpret_cast<const char*>(packet.bytes), packet.length);
                }
                queue->release(some);
            }
        }
    };
    poll_until([&] { return out.resolve(test::monotonic_now(), to); });
    const std::vector<std::string> sent{std::string(300, 'a'), std::string(400, 'b'), std::string(500, 'c')};
    for (const Bytes bytes : {Bytes::kStay, Bytes::kPass}) {
        std::string reused(500, ' ');
        got.clear();
        out.collect(bytes);
        for (const std::string& text : sent) {
            std::ranges::copy(text, reused.begin());
            const port::TxPacket packet{
                std::as_bytes(std::span(bytes == Bytes::kStay ? text : reused)).data(),
                static_cast<std::uint32_t>(text.size()), source.get(), to};
            REQUIRE(out.send(test::monotonic_now(), {&packet, 1}) == 1);
        }
        out.send_collected();
        poll_until([&] { return got.size() == sent.size(); });
        CHECK(got == sent);
    }
    in.remove(*target);
    out.remove(*source);
}

TEST_CASE("dpdk queues: whatever queues two ends have, datagrams come to the binding and back") {
    for (const auto& pairing : kPairings) {
        const Queues server_has = pairing.first;
        const Queues client_has = pairing.second;
        CAPTURE(static_cast<int>(server_has));
        CAPTURE(static_cast<int>(client_has));
        const Ends ends(server_has, client_has);
        std::atomic<std::uint64_t> strays{0};
        test::EchoServer echo(*ends.server);
        test::EchoClient client(*ends.client, kQueuesServerIp, 700);
        const Repeating answers([&echo] { echo.poll(test::monotonic_now()); });
        std::vector<std::unique_ptr<Repeating>> others;
        if (server_has != Queues::kOne) {
            others.push_back(
                std::make_unique<Repeating>(nothing_for(ends.server->queue(Role::kSender), strays)));
        }
        if (client_has != Queues::kOne) {
            others.push_back(
                std::make_unique<Repeating>(nothing_for(ends.client->queue(Role::kReceiver), strays)));
        }
        for (int i = 0; i < 100; ++i) {
            REQUIRE(client.ping(seconds(20)) > 0);
        }
        CHECK(client.damaged() == 0);
        others.clear();
        CHECK(strays.load() == 0);
        CHECK(statistic(*ends.server, "hand-over-dropped") == 0);
        CHECK(statistic(*ends.client, "hand-over-dropped") == 0);
    }
}

TEST_CASE("dpdk queues: with a queue pair each, nothing but what neighbours say changes hands") {
    const Ends ends(Queues::kPairEach, Queues::kPairEach);
    std::atomic<std::uint64_t> strays{0};
    test::EchoServer echo(*ends.server);
    test::EchoClient client(*ends.client, kQueuesServerIp, 64);
    const Repeating answers([&echo] { echo.poll(test::monotonic_now()); });
    const Repeating server_other(nothing_for(ends.server->queue(Role::kSender), strays));
    const Repeating client_other(nothing_for(ends.client->queue(Role::kReceiver), strays));
    REQUIRE(client.ping(seconds(20)) > 0);
    const auto before = statistic(*ends.server, "handed-over") + statistic(*ends.client, "handed-over");
    for (int i = 0; i < 200; ++i) {
        REQUIRE(client.ping(seconds(20)) > 0);
    }
    const auto after = statistic(*ends.server, "handed-over") + statistic(*ends.client, "handed-over");
    CHECK(after - before < 20);
    CHECK(strays.load() == 0);
}

TEST_CASE("dpdk queues: a stream and its answers lose nothing on the way between threads") {
    constexpr std::uint64_t kMessages = 20'000;
    constexpr std::uint64_t kWindow = 256;  // less than any ring on the way takes
    for (const auto& pairing : kPairings) {
        const Queues server_has = pairing.first;
        const Queues client_has = pairing.second;
        if (server_has == Queues::kOne || client_has == Queues::kOne) {
            continue;
        }
        CAPTURE(static_cast<int>(server_has));
        const Ends ends(server_has, client_has);
        auto to = ends.server->open({.local = {{}, 7000}});
        auto from = ends.client->open(port::BindRequest{});
        REQUIRE(to);
        REQUIRE(from);
        auto& receiver = ends.server->queue(Role::kReceiver);
        auto& sender = ends.client->queue(Role::kSender);
        receiver.add(**to);
        sender.add(**from);
        std::atomic<std::uint64_t> strays{0};
        std::uint64_t expected = 0;
        std::uint64_t out_of_order = 0;
        {
            const Repeating receives([&] {
                std::array<port::RxPacket, port::kBurstMax> packets;
                const Instant now = test::monotonic_now();
                const auto count = receiver.receive(now, packets);
                for (std::size_t i = 0; i < count; ++i) {
                    out_of_order += base::load_le<std::uint64_t>(packets[i].bytes, 0) == expected ? 0 : 1;
                    ++expected;
                }
                if (count == 0) {
                    ::sched_yield();
                    return;
                }
                std::array<std::byte, 8> answer;
                base::store_le(answer.data(), 0, expected);
                const port::TxPacket reply{answer.data(), answer.size(), to->get(), packets[0].source};
                receiver.release(std::span(packets).first(count));
                (void)receiver.send(now, {&reply, 1});
            });
            const Repeating server_other(nothing_for(ends.server->queue(Role::kSender), strays));
            const Repeating client_other(nothing_for(ends.client->queue(Role::kReceiver), strays));
            std::array<std::array<std::byte, 8>, 32> bytes;
            std::array<port::TxPacket, 32> packets;
            std::uint64_t next = 0;
            std::uint64_t answered = 0;
            const Instant end = test::monotonic_now() + seconds(60);
            while (answered < kMessages && test::monotonic_now() < end) {
                const Instant now = test::monotonic_now();
                // The first alone: until the neighbour is known, few are kept.
                const auto room = answered == 0 ? (next == 0 ? 1 : 0) : answered + kWindow - next;
                const auto count = std::min({room, std::uint64_t{32}, kMessages - next});
                for (std::uint64_t i = 0; i < count; ++i) {
                    base::store_le(bytes[i].data(), 0, next + i);
                    packets[i] = {bytes[i].data(), 8, from->get(), {kQueuesServerIp, 7000}};
                }
                next += sender.send(now, std::span(packets).first(count));
                std::array<port::RxPacket, port::kBurstMax> answers;
                const auto received = sender.receive(now, answers);
                for (std::size_t i = 0; i < received; ++i) {
                    answered = std::max(answered, base::load_le<std::uint64_t>(answers[i].bytes, 0));
                }
                sender.release(std::span(answers).first(received));
                if (received == 0) {
                    ::sched_yield();
                }
            }
            CHECK(answered == kMessages);
        }
        CHECK(expected == kMessages);
        CHECK(out_of_order == 0);
        CHECK(strays.load() == 0);
        receiver.remove(**to);
        sender.remove(**from);
    }
}
