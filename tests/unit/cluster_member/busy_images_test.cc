#include "cluster_member/busy_images.h"

#include <doctest/doctest.h>

#include "tests/unit/client/fake_driver.h"
#include "tests/unit/client/frames.h"

using namespace fulmar;
using namespace fulmar::client::test;

namespace {

constexpr int kClients = 200;
/// BusyImages looks at 64 quiet images in a round.
constexpr int kRoundsForAll = (kClients + 63) / 64;

/// After so many rounds without a message, every image whose writer posts is resting.
constexpr int kRoundsToRest = 1100;

enum class Writers : std::uint8_t { kSilent, kPosting };

/// A subscription with one image for each client. A client's session id is its number.
class Crowd {
  public:
    explicit Crowd(Writers writers = Writers::kSilent) : writers_(writers) {
        subscription_ = at_.subscription(
            {[this](Image& image) { images_.add(image); }, [this](Image& image) { images_.forget(image); }});
        for (int client = 0; client < kClients; ++client) {
            made_.push_back(at_.image(*subscription_, client));
            if (writers == Writers::kPosting) {
                made_.back().log.set_rings_bell();
            }
        }
    }

    void write(int client) {
        const auto index = static_cast<std::size_t>(client);
        ends_[index] = put_message(made_[index].log, ends_[index], "hello", client);
    }
    void send(int client) {
        write(client);
        const FakeDriver::MadeImage& image = made_[static_cast<std::size_t>(client)];
        if (writers_ == Writers::kPosting && image.log.is_resting()) {
            image.log.set_resting(false);
            at_.driver.cnc.arrivals().post(image.id);
        }
    }
    void leave(int client) {
        at_.driver.end(made_[static_cast<std::size_t>(client)], subscription_->registration_id());
        at_.poll();
    }
    /// Returns the clients that were heard, once for each message.
    std::vector<int> poll(int rounds, int limit = 10) {
        std::vector<int> heard;
        auto handler = [&](const Image&, std::span<const std::byte>, const Header& header) {
            if (!has_room) {
                return ControlledAction::kAbort;
            }
            heard.push_back(header.session_id());
            return ControlledAction::kContinue;
        };
        for (int round = 0; round < rounds; ++round) {
            images_.poll(handler, limit);
        }
        return heard;
    }
    [[nodiscard]] bool is_resting(int client) const {
        return made_[static_cast<std::size_t>(client)].log.is_resting();
    }
    [[nodiscard]] bool is_sweeping() const { return images_.is_sweeping(); }
    [[nodiscard]] Instant next_due() const { return images_.next_due(Instant{}); }

    bool has_room = true;

  private:
    Writers writers_;
    Connected at_;
    cluster::BusyImages images_{at_.client->arrivals()};
    std::unique_ptr<Subscription> subscription_;
    std::vector<FakeDriver::MadeImage> made_;
    std::vector<std::int64_t> ends_ = std::vector<std::int64_t>(kClients);
};

}  // namespace

TEST_CASE("busy images: a quiet client is heard within one turn through all, and then in every round") {
    Crowd crowd;
    for (int client = 0; client < kClients; client += 7) {
        crowd.send(client);
        CHECK(crowd.poll(kRoundsForAll) == std::vector{client});
        for (int round = 0; round < kRoundsForAll; ++round) {
            crowd.send(client);
            CHECK(crowd.poll(1) == std::vector{client});
        }
    }
}

TEST_CASE("busy images: a client that floods keeps no quiet one waiting") {
    Crowd crowd;
    for (int i = 0; i < 500; ++i) {
        crowd.send(3);
    }
    REQUIRE_FALSE(crowd.poll(kRoundsForAll).empty());
    crowd.send(150);
    // The flood ends a round's look at the quiet images once, when the turn comes to it.
    CHECK(std::ranges::count(crowd.poll(kRoundsForAll + 1), 150) == 1);
}

TEST_CASE("busy images: more clients than the list holds are all heard, also when some leave") {
    Crowd crowd;
    for (int client = 0; client < kClients; ++client) {
        crowd.send(client);
    }
    CHECK(crowd.poll(kRoundsForAll, kClients).size() == kClients);
    std::vector<int> staying;
    for (int client = 0; client < kClients; ++client) {
        if (client % 2 == 1) {
            crowd.leave(client);
        } else {
            crowd.send(client);
            staying.push_back(client);
        }
    }
    std::vector<int> heard = crowd.poll(kRoundsForAll, kClients);
    std::ranges::sort(heard);
    CHECK(heard == staying);
}

TEST_CASE("busy images: a member sleeps only when no image is left to a sweep") {
    Crowd crowd(Writers::kPosting);
    CHECK(crowd.next_due() == Instant{});
    (void)crowd.poll(kRoundsToRest);
    CHECK(crowd.next_due() == Instant::never());

    Crowd silent;
    (void)silent.poll(kRoundsToRest);
    CHECK(silent.next_due() > Instant{});
    CHECK(silent.next_due() <= Instant{} + milliseconds(1));
}

TEST_CASE("busy images: the sweep goes on while a writer does not post") {
    Crowd crowd;
    CHECK(crowd.poll(kRoundsToRest).empty());
    CHECK(crowd.is_sweeping());
}

TEST_CASE("busy images: a posted message is heard in the next round, without a sweep") {
    Crowd crowd(Writers::kPosting);
    for (int client = 0; client < kClients; client += 7) {
        CHECK(crowd.poll(kRoundsToRest).empty());
        crowd.send(client);
        CHECK(crowd.poll(1) == std::vector{client});
        CHECK_FALSE(crowd.is_sweeping());
    }
}

TEST_CASE("busy images: an image rests soon after a single message, and later after several") {
    Crowd crowd(Writers::kPosting);
    REQUIRE(crowd.poll(kRoundsToRest).empty());
    crowd.send(5);
    crowd.send(6);
    REQUIRE(crowd.poll(1).size() == 2);
    crowd.send(6);
    REQUIRE(crowd.poll(40).size() == 1);
    CHECK(crowd.is_resting(5));
    CHECK_FALSE(crowd.is_resting(6));
}

TEST_CASE("busy images: a sweep finds the messages whose posts were overwritten") {
    Crowd crowd(Writers::kPosting);
    REQUIRE(crowd.poll(kRoundsToRest).empty());
    for (int client = 0; client < kClients; ++client) {
        crowd.send(client);
    }
    CHECK(crowd.poll(kRoundsForAll, kClients).size() == kClients);
    // Most of these images did not fit into the busy list, and they are not marked as resting yet.
    for (int client = 0; client < kClients; ++client) {
        crowd.send(client);
    }
    CHECK(crowd.poll(kRoundsForAll, kClients).size() == kClients);
    CHECK(crowd.poll(kRoundsToRest).empty());
    CHECK_FALSE(crowd.is_sweeping());
}

TEST_CASE("busy images: an image does not rest while its message waits for room") {
    Crowd crowd(Writers::kPosting);
    REQUIRE(crowd.poll(kRoundsToRest).empty());
    crowd.has_room = false;
    crowd.send(5);
    REQUIRE(crowd.poll(2 * kRoundsToRest).empty());
    crowd.has_room = true;
    CHECK(crowd.poll(1) == std::vector{5});
}

TEST_CASE("busy images: a message is heard although its writer died before the post") {
    Crowd crowd(Writers::kPosting);
    REQUIRE(crowd.poll(kRoundsToRest).empty());
    crowd.write(5);
    CHECK(crowd.poll(kClients) == std::vector{5});
}

TEST_CASE("busy images: an IPC publication posts its first message into a resting log") {
    Connected at;
    (void)at.driver.take_commands();
    const auto id = at.client->async_add_exclusive_publication("aeron:ipc", kStream).value();
    const layout::LogBuffer log = at.driver.answer_publication(at.driver.take_command()).log;
    at.poll();
    const auto publication = at.client->find_exclusive_publication(id).value();
    log.set_resting(true);
    const std::array<std::byte, 8> message{};
    REQUIRE(publication->offer(message));
    REQUIRE(publication->offer(message));

    std::vector<std::int64_t> posted;
    layout::Arrivals::Reader reader(at.client->arrivals());
    CHECK(reader.read([&](std::int64_t log_id) { posted.push_back(log_id); }));
    CHECK(posted == std::vector{id});
}
