// Every thread sleeps, and yet nothing waits for a timer.
#include <array>
#include <numeric>

#include "sleep_world.h"

namespace fulmar::agent {
namespace {

using Threading = SleepWorld::Threading;
constexpr std::array kThreadings{Threading::kInline, Threading::kShared, Threading::kDedicated};
/// Some dozens of rounds. No timer of a quiet stream is that short.
constexpr Duration kAtOnce = microseconds(100);
/// Long enough for the heartbeats to back off, and no multiple of a timer.
constexpr Duration kQuiet = microseconds(313'700);
constexpr Duration kLookBound = milliseconds(1);
constexpr std::array<std::byte, 992> kKilobyte{};

/// One stream between two programs, on one driver for IPC and on two otherwise.
struct SleepingStream {
    struct Options {
        Threading threading = Threading::kShared;
        bool writer_rings = true;
        bool reader_rings = true;
        bool is_poll_mode = false;
    };
    SleepingStream(const std::string& channel, const Options& options)
        : near(site.add_driver(options.threading, options.is_poll_mode)),
          far(channel.starts_with(kIpc) ? near : site.add_driver(options.threading, options.is_poll_mode)),
          writer(site.add_program(near, options.writer_rings)),
          reader(site.add_program(far, options.reader_rings)),
          subscription(reader.client->add_subscription(channel, kStream).value()),
          publication(writer.client->add_exclusive_publication(channel, kStream).value()) {
        reader.work = [this] { return is_reading ? read(*subscription) : 0; };
        site.run_until(
            [this] { return publication->available_window() > 0 && subscription->is_connected(); });
        site.run_for(kQuiet);
    }

    int read(Subscription& from) {
        return from.poll([this](std::span<const std::byte>, const Header&) { ++received; }, 10);
    }
    Duration until_next_message() {
        return site.run_until([this, before = received] { return received > before; });
    }
    Duration send_one() {
        REQUIRE(publication->offer(kKilobyte));
        return until_next_message();
    }
    /// The writer's thread offers so many messages, and sleeps whenever it is refused.
    void write_in_thread(int count) {
        to_write = count;
        writer.work = [this] {
            const OfferResult result = to_write > 0 ? publication->offer(kKilobyte) : OfferResult(-1);
            to_write -= result ? 1 : 0;
            return result || result.raw() == OfferResult::kAdminAction ? 1 : 0;
        };
        writer.thread->waiter.waker().wake();
    }
    [[nodiscard]] std::uint64_t looks() const {
        return std::accumulate(site.threads.begin(), site.threads.end(), std::uint64_t{0},
            [](std::uint64_t sum, const auto& thread) { return sum + thread.waiter.counts().looks; });
    }

    SleepWorld site;
    DriverCore& near;
    DriverCore& far;
    SleepWorld::Program& writer;
    SleepWorld::Program& reader;
    std::unique_ptr<Subscription> subscription;
    std::unique_ptr<ExclusivePublication> publication;
    int received = 0;
    int to_write = 0;
    bool is_reading = true;
};

template <class Test>
void for_each_arrangement(Test&& test) {
    for (const std::string& channel : {kIpc, kUdp}) {
        for (const Threading threading : kThreadings) {
            CAPTURE(channel);
            CAPTURE(static_cast<int>(threading));
            SleepingStream stream(channel, {threading});
            test(stream, channel);
        }
    }
}

}  // namespace

TEST_CASE("sleep: a message wakes every thread on its way, after any pause") {
    for_each_arrangement([](SleepingStream& stream, const std::string&) {
        for (const std::int64_t pause_us : {0, 7, 30, 480, 510, 530, 1'700, 23'000, 170'000}) {
            CAPTURE(pause_us);
            stream.site.run_for(microseconds(pause_us));
            CHECK(stream.send_one() < kAtOnce);
        }
        CHECK(stream.looks() == 0);
    });
}

TEST_CASE("sleep: a commit wakes the reader, however long ago the claim was") {
    for_each_arrangement([](SleepingStream& stream, const std::string&) {
        BufferClaim claim;
        REQUIRE(stream.publication->try_claim(32, claim));
        stream.site.run_for(kQuiet);
        claim.commit();
        CHECK(stream.until_next_message() < kAtOnce);
    });
}

TEST_CASE("sleep: a shared publication and a batch ring too") {
    for_each_arrangement([](SleepingStream& stream, const std::string& channel) {
        auto shared = stream.writer.client->add_publication(channel, kStream).value();
        stream.site.run_for(kQuiet);
        REQUIRE(shared->offer(kKilobyte));
        CHECK(stream.until_next_message() < kAtOnce);
        stream.site.run_for(kQuiet);
        const std::vector<std::span<const std::byte>> too_many(200, kKilobyte);
        REQUIRE_FALSE(stream.publication->offer_many(too_many));
        CHECK(stream.until_next_message() < kAtOnce);
    });
}

TEST_CASE(
    "sleep: a reader that goes on releases the back pressure, and the blocked writer rests until then") {
    for_each_arrangement([](SleepingStream& stream, const std::string&) {
        constexpr int kMessages = 1000;  // 16 terms
        stream.is_reading = false;
        stream.write_in_thread(kMessages);
        stream.site.run_for(kQuiet);
        REQUIRE(stream.to_write > kMessages / 2);
        CHECK(stream.writer.thread->sleeps() < 100);
        stream.is_reading = true;
        stream.reader.thread->waiter.waker().wake();
        Duration longest;
        while (stream.received < kMessages) {
            longest = std::max(longest, stream.until_next_message());
        }
        CHECK(longest < kAtOnce);
    });
}

TEST_CASE("sleep: commands, events and a new stream's first message wait for no timer") {
    for_each_arrangement([](SleepingStream& stream, const std::string& channel) {
        const Instant start = stream.site.now();
        auto subscription = stream.reader.client->add_subscription(channel, kStream + 1).value();
        stream.publication = stream.writer.client->add_exclusive_publication(channel, kStream + 1).value();
        stream.reader.work = [&] { return stream.read(*subscription); };
        stream.write_in_thread(1);
        stream.until_next_message();
        CHECK(stream.site.now() - start < kAtOnce * 4);
    });
}

TEST_CASE("sleep: a publisher among many that rest gets room at once") {
    SleepingStream stream(kIpc, {});
    std::vector<std::unique_ptr<ExclusivePublication>> others;
    for (int i = 1; i <= 100; ++i) {
        others.push_back(stream.writer.client->add_exclusive_publication(kIpc, kStream + i).value());
    }
    for (int round = 0; round < 3; ++round) {
        stream.site.run_for(kQuiet * 3);
        stream.write_in_thread(100);
        for (int i = 0; i < 100; ++i) {
            REQUIRE(stream.until_next_message() < kAtOnce);
        }
    }
}

TEST_CASE("sleep: a spy is woken, and keeps a stream without receivers going") {
    for (const Threading threading : kThreadings) {
        CAPTURE(static_cast<int>(threading));
        SleepingStream stream(kIpc, {threading});
        stream.subscription = stream.reader.client->add_subscription("aeron-spy:" + kUdp, kStream).value();
        stream.publication =
            stream.writer.client->add_exclusive_publication(kUdp + "|ssc=true", kStream).value();
        stream.site.run_for(kQuiet);
        stream.write_in_thread(300);
        while (stream.received < 300) {
            REQUIRE(stream.until_next_message() < kAtOnce);
        }
    }
}

TEST_CASE("sleep: an IPC reader wakes the driver when the limit can move, and keeps a sparse log going") {
    constexpr int kMessages = 8 * 1024;
    const auto count_rings = [](const std::string& channel) {
        SleepingStream stream(kIpc + channel, {});
        stream.reader.thread->spins = true;
        (void)stream.send_one();
        const Waiter& driver = stream.site.threads.front().waiter;
        const std::uint64_t before = driver.counts().woken;
        for (int i = 0; i < kMessages; ++i) {
            (void)stream.send_one();  // It is never refused.
            if (i % 64 == 0) {
                stream.site.run_for(microseconds(200));
            }
        }
        return driver.counts().woken - before;
    };
    // The limit moves for each of the 8 MiB.
    CHECK(count_rings("?term-length=16m") <= 8 + 1);
    CHECK(count_rings("?term-length=16m|sparse=true") > 32);
}

TEST_CASE("sleep: a late subscriber does not get what was read while the conductor slept") {
    SleepingStream stream(kIpc, {});
    stream.send_one();
    auto late = stream.reader.client->add_subscription(kIpc, kStream).value();
    stream.site.run_until([&] { return late->is_connected(); });
    CHECK(late->images()[0]->join_position() == stream.publication->position());
}

TEST_CASE("sleep: idle threads wake for their deadlines only") {
    for_each_arrangement([](SleepingStream& stream, const std::string&) {
        std::vector<std::uint64_t> before;
        for (const auto& thread : stream.site.threads) {
            before.push_back(thread.sleeps());
        }
        stream.site.run_for(seconds(1));
        auto sleeps = before.begin();
        for (const auto& thread : stream.site.threads) {
            CHECK(thread.sleeps() - *sleeps++ <= 150);
        }
        CHECK(stream.reader.thread->sleeps() - before.back() <= 15);
        CHECK(
            system_counter(stream.near, layout::SystemCounter::kConductorMaxCycleTime) < milliseconds(1).ns);
    });
}

TEST_CASE("sleep: the log of a client that rings no bell is looked at once a millisecond, until it leaves") {
    for (const std::string& channel : {kIpc, kUdp}) {
        for (const Threading threading : kThreadings) {
            CAPTURE(channel);
            CAPTURE(static_cast<int>(threading));
            SleepingStream stream(channel, {.threading = threading, .writer_rings = false});
            for (int i = 0; i < 8; ++i) {
                stream.site.run_for(microseconds(20'130 + 110 * i));
                CHECK(stream.send_one() <= kLookBound);
            }
            stream.writer.client->close();
            stream.writer.thread->is_stopped = true;
            stream.site.run_for(kQuiet);
            const std::uint64_t looks = stream.looks();
            stream.site.run_for(kQuiet);
            CHECK(stream.looks() == looks);
        }
    }
}

TEST_CASE("sleep: a reader that rings no bell releases back pressure within a millisecond") {
    for (const std::string& channel : {kIpc, kUdp}) {
        CAPTURE(channel);
        SleepingStream stream(channel, {.threading = Threading::kDedicated, .reader_rings = false});
        stream.is_reading = false;
        stream.write_in_thread(1000);
        stream.site.run_for(kQuiet);
        while (stream.read(*stream.subscription) > 0) {
        }
        CHECK(stream.site.run_until([&, left = stream.to_write] { return stream.to_write < left; }) <=
              kLookBound);
    }
}

TEST_CASE("sleep: a device without a descriptor is looked at once a millisecond") {
    SleepingStream stream(kUdp, {.is_poll_mode = true});
    for (int i = 0; i < 8; ++i) {
        stream.site.run_for(microseconds(20'130 + 110 * i));
        CHECK(stream.send_one() <= kLookBound);
    }
}

TEST_CASE("sleep: a waiter looks once a millisecond with a driver that has no bells, or without a seat") {
    for (const bool has_bells : {false, true}) {
        CAPTURE(has_bells);
        SleepWorld site;
        site.world.memory.set_wakeups(has_bells ? &site.kernel : nullptr);
        DriverCore& driver = site.add_driver(Threading::kInline);
        SleepWorld::Program& program = site.add_program(driver);
        auto subscription = program.client->add_subscription(kIpc, kStream).value();
        auto publication = program.client->add_publication(kIpc, kStream).value();
        for (std::size_t i = 0; has_bells && i < layout::BellsFile::kNearSeats; ++i) {
            site.add_thread([] { return 0; }).waiter.watch(*program.client);
        }
        site.run_for(milliseconds(5));
        int received = 0;
        SleepWorld::Thread& last = site.add_thread([&] {
            return subscription->poll([&](std::span<const std::byte>, const Header&) { ++received; }, 1);
        });
        last.waiter.watch(*program.client);
        site.run_for(milliseconds(30));
        REQUIRE(publication->offer(kKilobyte));
        CHECK(site.run_until([&] { return received == 1; }) <= kLookBound);
        CHECK(last.waiter.counts().looks > 20);
    }
}

TEST_CASE("sleep: a thread stops yielding to one that keeps the core, and tries again later") {
    SleepingStream stream(kIpc, {.writer_rings = false});
    stream.writer.thread->is_stopped = true;
    int yields = 0;
    Duration slice = milliseconds(3);
    stream.site.kernel.on_yield = [&] {
        ++yields;
        stream.site.world.clock.advance(slice);
    };
    const auto send = [&](int count) {
        for (yields = 0; count > 0; --count) {
            REQUIRE(stream.publication->offer(std::span(kKilobyte).first(32)));
            (void)stream.until_next_message();
            stream.site.run_for(microseconds(200));
        }
    };
    send(500);
    CHECK(yields < 50);
    slice = {};
    stream.site.run_for(seconds(1));
    send(10);
    CHECK(yields >= 500);
}

TEST_CASE("sleep: nobody rings for threads that spin, and a stopped sleeper is rung once") {
    SleepingStream stream(kIpc, {});
    for (auto& thread : stream.site.threads) {
        thread.spins = true;
        thread.waiter.waker().wake();
    }
    stream.site.run_for(microseconds(10));
    const int writes = stream.site.kernel.writes;
    stream.write_in_thread(200);
    stream.site.run_until([&] { return stream.received == 200; });
    CHECK(stream.site.kernel.writes == writes);

    stream.reader.thread->spins = false;
    stream.site.run_until([&] { return stream.reader.thread->is_asleep; });
    stream.reader.thread->is_stopped = true;
    for (int i = 0; i < 10; ++i) {
        REQUIRE(stream.publication->offer(kKilobyte));
    }
    CHECK(stream.site.kernel.writes == writes + 1);
}

TEST_CASE("sleep: a thread that was busy for long is heeded again before it sleeps") {
    SleepingStream stream(kIpc, {});
    std::uint32_t rounds = 2 * Waiter::Core::kBusyRounds;
    Instant busy_until;
    stream.reader.work = [&] {
        if (rounds == 0) {
            return stream.read(*stream.subscription);
        }
        --rounds;
        busy_until = stream.site.now();
        return 1;
    };
    stream.reader.thread->waiter.waker().wake();
    stream.site.run_until([&] { return rounds == 0 && stream.reader.thread->is_asleep; });
    CHECK(stream.site.now() - busy_until >= layout::kSettleTime);
    CHECK(stream.send_one() < kAtOnce);
}

TEST_CASE("sleep: garbage in the bells and in a log's listeners stops no message") {
    SleepingStream stream(kIpc, {});
    const auto file =
        stream.site.world.memory.open(wake::Bells::file_of(stream.near.options().dir), true).value();
    std::byte* listeners = stream.subscription->images()[0]->log().frame_listeners();
    for (const std::byte garbage : {std::byte{0xFF}, std::byte{0x02}, std::byte{0x00}}) {
        std::ranges::fill(file->bytes(), garbage);
        std::fill_n(listeners, 2 * sizeof(std::uint64_t), garbage);
        CHECK(stream.send_one() <= Waiter::kSleepMax);
        stream.site.run_for(milliseconds(3));
    }
}

}  // namespace fulmar::agent
