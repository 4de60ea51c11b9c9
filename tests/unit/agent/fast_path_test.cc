// An inline driver lends a packet to a handler, and sends the reply from offer.
#include <atomic>
#include <cstring>
#include <functional>
#include <stdexcept>
#include <thread>

#include "fulmar/client.h"
#include "tests/unit/agent/driver_harness.h"

namespace fulmar::agent {
namespace {

using Body = std::span<const std::byte>;

/// Driver 1 has a fast path, and answers what driver 0 asks. Port 2 forges packets.
struct Answering {
    Answering() {
        DriverParts parts;
        parts.options = small_options("/answers");
        parts.ports = {&world.network.port(1)};
        parts.memory = &world.memory;
        parts.clock = &world.clock;
        parts.resolver = &world.resolver;
        parts.lane = lane;
        driver = DriverCore::create(std::move(parts)).value();
        asker = connect("/driver0", nullptr);
        client = connect("/answers", lane);
        const std::string back = "aeron:udp?endpoint=10.77.0.1:40124";
        requests = client->add_subscription(kUdp, kStream).value();
        answers = asker->add_subscription(back, kStream).value();
        asking = asker->add_exclusive_publication(kUdp, kStream).value();
        replies = client->add_exclusive_publication(back, kStream).value();
        run();
        REQUIRE((requests->is_connected() && answers->is_connected()));
        // The first exchange tells the driver what to expect.
        ask();
        REQUIRE(serve([this](Body body, const Header&) { REQUIRE(replies->offer(body).is_ok()); }) == 1);
        run();
        REQUIRE(hear() == 1);
    }

    std::unique_ptr<Client> connect(const std::string& dir, std::shared_ptr<port::Lane> shared) {
        ClientOptions options;
        options.dir = dir;
        options.lane = std::move(shared);
        options.on_wait = [this] { world.run({peer.get(), driver.get()}, milliseconds(1)); };
        return Client::connect(std::move(options), {&world.memory, &world.clock}).value();
    }
    void run() {
        for (int i = 0; i < 10; ++i) {
            world.run({peer.get(), driver.get()}, microseconds(400), microseconds(100));
            asker->poll();
            client->poll();
        }
    }
    int turn() {
        world.clock.advance(nanoseconds(100));
        return driver->poll_inline(world.clock.now());
    }

    /// Messages are numbered, and have different lengths.
    static std::vector<std::byte> message(int number) {
        return std::vector<std::byte>(
            1 + static_cast<std::size_t>(number) * 37 % 300, static_cast<std::byte>(number));
    }
    static void expect(Body body, int& next) { REQUIRE(std::ranges::equal(body, message(next++))); }

    /// Leaves one request as all that waits for the answering driver.
    void ask() {
        world.run({peer.get(), driver.get()}, microseconds(60), microseconds(20));
        for (int tries = 0; !asking->offer(message(asked)).is_ok(); ++tries) {
            REQUIRE(tries < 10);
            run();
        }
        ++asked;
        peer->flush_inline();
    }
    template <class Handler>
    int serve(Handler&& handler) {
        turn();
        return requests->poll(handler, 10);
    }
    int hear() {
        peer->poll_inline(world.clock.now());
        return answers->poll([this](Body body, const Header&) { expect(body, heard); }, 1000);
    }

    [[nodiscard]] Image& image() const { return *requests->images().front(); }
    [[nodiscard]] bool is_lent(const Header& header) const {
        return header.frame() != image().log().at(image().position());
    }
    [[nodiscard]] std::int64_t counter(std::int32_t type, std::int64_t id) const {
        return find_counter(*driver, type, id).value().value;
    }
    [[nodiscard]] std::int64_t inserted() const {
        return counter(layout::counter_type::kReceiverPosition, image().correlation_id());
    }
    [[nodiscard]] std::int64_t sent() const {
        return counter(layout::counter_type::kSenderPosition, replies->registration_id());
    }

    /// The header of the frame that the image waits for.
    [[nodiscard]] wire::DataHeader next_header(std::int32_t length) const {
        return {length, wire::flag::kUnfragmented, wire::FrameType::kData,
            base::compute_term_offset(inserted(), kTermLength), image().session_id(), kStream,
            base::compute_term_id(inserted(), image().position_bits_to_shift(), image().initial_term_id())};
    }
    void forge(const wire::DataHeader& header, std::size_t length, std::byte version = {}) {
        std::vector<std::byte> bytes(std::max<std::size_t>(length, wire::kDataHeaderLength));
        wire::write_data_header(bytes.data(), header);
        bytes[wire::field::kVersion] = version;
        port::PacketPort& port = world.network.port(2);
        const auto binding = port.open({}).value();
        const port::TxPacket packet{bytes.data(), static_cast<std::uint32_t>(length), binding.get(),
            {port::IpAddress::v4(10, 77, 0, 2), 40123}};
        REQUIRE(port.queue(port::PacketPort::Role::kSender).send(world.clock.now(), {&packet, 1}) == 1);
    }

    World world{{.port_count = 3, .queue_capacity = 256}};
    std::shared_ptr<port::Lane> lane = std::make_shared<port::Lane>();
    std::unique_ptr<DriverCore> peer = world.make_driver(0);
    std::unique_ptr<DriverCore> driver;
    std::unique_ptr<Client> asker;
    std::unique_ptr<Client> client;
    std::unique_ptr<Subscription> requests;
    std::unique_ptr<Subscription> answers;
    std::unique_ptr<ExclusivePublication> asking;
    std::unique_ptr<ExclusivePublication> replies;
    int asked = 0;
    int heard = 0;
};

void ignore_message(Body, const Header&) {}

}  // namespace

TEST_CASE("fast path: the reply leaves before the request is inserted, and a recorder sees everything") {
    Answering rig;
    const auto other = rig.connect("/answers", nullptr);
    const auto recorder = other->add_subscription(kUdp, kStream).value();
    const auto second = rig.client->add_subscription(kUdp, kStream).value();
    rig.run();
    other->poll();
    constexpr int kRounds = 1500;  // several laps of the log, and more than the port has buffers
    int answered_first = 0;
    int seen = rig.asked;
    for (int i = 0; i < kRounds; ++i) {
        rig.ask();
        const auto answer = [&](Body body, const Header& header) {
            CHECK(reinterpret_cast<std::uintptr_t>(body.data()) % wire::kFrameAlignment == 0);
            REQUIRE((rig.replies->offer(body).is_ok() || rig.replies->offer(body).is_ok()));
            const bool has_left = rig.sent() == rig.replies->position();
            answered_first += has_left && rig.is_lent(header) && rig.inserted() < header.position() ? 1 : 0;
        };
        // A poll ends with its term.
        REQUIRE((rig.serve(answer) == 1 || rig.serve(answer) == 1));
        REQUIRE(rig.inserted() == rig.asking->position());
        rig.driver->flush_inline();
        REQUIRE(rig.hear() + rig.hear() == 1);
        for (int term = 0; term < 2; ++term) {
            second->poll([&](Body body, const Header&) { Answering::expect(body, seen); }, 10);
            recorder->block_poll([](Body, const BlockInfo&) {}, kTermLength);
        }
        REQUIRE(seen == rig.asked);
        REQUIRE(recorder->images().front()->position() == rig.asking->position());
    }
    CHECK(answered_first > kRounds * 9 / 10);
}

TEST_CASE("fast path: a handler gets only the next frame, and only if it passes every check") {
    struct Forged {
        wire::DataHeader header;
        std::size_t length = 64;
        std::byte version{};
    };
    const std::function<void(Forged&)> faults[] = {
        [](Forged& f) { f.version = std::byte{1}; },
        [](Forged& f) { f.header.type = wire::FrameType::kPad; },
        [](Forged& f) { f.header.type = wire::FrameType::kNak; },
        [](Forged& f) { ++f.header.session_id; },
        [](Forged& f) { ++f.header.stream_id; },
        [](Forged& f) { ++f.header.term_id; },
        [](Forged& f) { f.header.term_offset += 64; },
        [](Forged& f) { f.header.term_offset -= 64; },
        [](Forged& f) { f.header.frame_length = 65; },
        [](Forged& f) { f.header.frame_length = 32, f.length = 48; },
        [](Forged& f) { f.header.frame_length = -64; },
        [](Forged& f) { f.header.frame_length = INT32_MAX; },
        [](Forged& f) { f.header.frame_length = 31, f.length = 32; },
        [](Forged& f) { f.header.frame_length = 0, f.length = 32; },
        [](Forged& f) { f.header.frame_length = 0, f.length = 0; },
        [](Forged& f) { f.length = 60; },
    };
    for (const auto& spoil : faults) {
        CAPTURE(&spoil - faults);
        Answering rig;
        rig.forge(rig.next_header(60), 64);
        REQUIRE(rig.serve([&](Body, const Header& header) { CHECK(rig.is_lent(header)); }) == 1);
        Forged forged{rig.next_header(60)};
        spoil(forged);
        rig.forge(forged.header, forged.length, forged.version);
        rig.turn();
        CHECK(rig.lane->is_idle());
        CHECK(rig.requests->poll(ignore_message, 10) == 0);
    }
}

TEST_CASE("fast path: no frame is lent behind a gap, beyond the window or a term, or of a rejected image") {
    Answering rig;
    const auto fill = [&] {
        for (int i = 0; i < 100 && rig.inserted() + 1024 <= kTermLength; ++i) {
            rig.forge(rig.next_header(1024), 1024);
            rig.serve(ignore_message);
            rig.turn();
        }
    };
    wire::DataHeader header = rig.next_header(1024);
    SUBCASE("gap") {
        header.term_offset += 1024;
        rig.forge(header, 1024);
        rig.turn();
        header.term_offset += 1024;
    }
    std::unique_ptr<Subscription> asleep;
    SUBCASE("window") {
        asleep = rig.client->add_subscription(kUdp, kStream).value();
        rig.run();
        fill();
        REQUIRE(rig.inserted() < kTermLength * 3 / 4);
        header = rig.next_header(1024);
    }
    SUBCASE("term") {
        fill();
        REQUIRE(rig.inserted() + 1024 > kTermLength);
        header = rig.next_header(1024);
    }
    SUBCASE("rejected") {
        REQUIRE(rig.image().reject("not wanted"));
        rig.world.run({rig.driver.get()}, microseconds(300), microseconds(100));
    }
    rig.forge(header, 1024);
    rig.turn();
    CHECK(rig.lane->is_idle());
    CHECK(rig.requests->poll(ignore_message, 10) == 0);
}

TEST_CASE("fast path: a reply stays in the term while the window is closed") {
    Answering rig;
    const auto limit = [&] {
        return rig.counter(layout::counter_type::kSenderLimit, rig.replies->registration_id());
    };
    // The asker reads no reply.
    while (rig.sent() == rig.replies->position()) {
        REQUIRE(rig.asked < 1000);
        rig.ask();
        REQUIRE(rig.serve([&](Body body, const Header&) { REQUIRE(rig.replies->offer(body).is_ok()); }) == 1);
        rig.driver->flush_inline();
        REQUIRE(rig.sent() <= limit());
    }
    CHECK(rig.replies->position() > limit());
    rig.hear();
    rig.run();
    rig.hear();
    CHECK(rig.heard == rig.asked);
}

TEST_CASE("fast path: a message that a handler has not consumed comes again from the log") {
    Answering rig;
    int next = rig.asked;
    rig.ask();
    rig.turn();
    REQUIRE(!rig.lane->is_idle());
    SUBCASE("it aborts") {
        const auto abort = [&](Body, const Header& header) {
            CHECK(rig.is_lent(header));
            return ControlledAction::kAbort;
        };
        CHECK(rig.requests->controlled_poll(abort, 10) == 0);
    }
    SUBCASE("it throws") {
        const auto fail = [&](Body, const Header& header) {
            CHECK(rig.is_lent(header));
            throw std::runtime_error("a handler's own");
        };
        CHECK_THROWS_AS(rig.requests->poll(fail, 10), std::runtime_error);
    }
    SUBCASE("it lies beyond the poll's limit") {
        CHECK(rig.image().bounded_poll(ignore_message, rig.asking->position() - 1, 10) == 0);
    }
    SUBCASE("the subscription was not polled") {
        CHECK(rig.turn() > 0);
    }
    SUBCASE("another thread polled it") {
        int fragments = -1;
        std::thread([&] { fragments = rig.requests->poll(ignore_message, 10); }).join();
        CHECK(fragments == 0);
        rig.turn();
    }
    CHECK(rig.lane->is_idle());
    CHECK(rig.requests->poll([&](Body body, const Header&) { Answering::expect(body, next); }, 10) == 1);
}

TEST_CASE("fast path: a handler may poll, flush and close its driver") {
    Answering rig;
    int next = rig.asked;
    for (int i = 0; i < 100; ++i) {
        rig.ask();
        const auto call_driver = [&](Body body, const Header& header) {
            REQUIRE(rig.is_lent(header));
            rig.driver->flush_inline();
            rig.ask();
            rig.turn();
            Answering::expect(body, next);
        };
        REQUIRE(rig.serve(call_driver) == 1);
        REQUIRE(rig.serve([&](Body body, const Header&) { Answering::expect(body, next); }) == 1);
    }
    rig.ask();
    const auto close = [&](Body body, const Header&) {
        rig.driver->close(rig.world.clock.now());
        CHECK(rig.driver->is_lending());
        Answering::expect(body, next);
    };
    CHECK(rig.serve(close) == 1);
}

TEST_CASE("fast path: a claim leaves when its handler returns") {
    Answering rig;
    rig.ask();
    const auto claim_reply = [&](Body body, const Header&) {
        BufferClaim claim;
        REQUIRE(rig.replies->try_claim(static_cast<std::int32_t>(body.size()), claim).is_ok());
        std::memcpy(claim.data().data(), body.data(), body.size());
        claim.commit();
    };
    REQUIRE(rig.serve(claim_reply) == 1);
    CHECK(rig.hear() == 1);
}

TEST_CASE("fast path: few packets are held where no handler takes them") {
    Answering rig;
    int held = 0;
    for (int i = 0; i < 200; ++i) {
        rig.ask();
        rig.turn();
        held += rig.lane->is_idle() ? 0 : 1;
        rig.turn();
        rig.requests->block_poll([](Body, const BlockInfo&) {}, kTermLength);
        REQUIRE(rig.inserted() == rig.asking->position());
    }
    CHECK(held > 0);
    CHECK(held < 10);
}

TEST_CASE("fast path: a quiet driver sends an offer in its next turn") {
    Answering rig;
    // After the pause the publication rests.
    for (const Duration pause : {microseconds(1), milliseconds(20)}) {
        rig.world.run({rig.peer.get(), rig.driver.get()}, pause, microseconds(100));
        while (rig.turn() > 0) {
        }
        REQUIRE(rig.replies->offer(Answering::message(rig.heard)).is_ok());
        CHECK(rig.turn() > 0);
        CHECK(rig.hear() == 1);
    }
}

TEST_CASE("fast path: a driver may move to another thread while its first one polls the subscription") {
    Answering rig;
    int next = rig.asked;
    for (int i = 0; i < 100; ++i) {
        rig.ask();
        rig.turn();
        std::atomic<bool> is_read{false};
        std::thread poller([&] {
            while (!is_read.load()) {
                rig.driver->poll_inline(rig.world.clock.now());
                std::this_thread::yield();
            }
        });
        const auto answer = [&](Body body, const Header&) {
            CHECK(rig.replies->offer(body).is_ok());
            std::this_thread::yield();
            CHECK(std::ranges::equal(body, Answering::message(next++)));
        };
        while (rig.requests->poll(answer, 1) == 0) {
            std::this_thread::yield();
        }
        is_read.store(true);
        poller.join();
        rig.driver->flush_inline();
        REQUIRE(rig.hear() == 1);
    }
}

}  // namespace fulmar::agent
