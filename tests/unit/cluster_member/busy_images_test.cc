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

/// A subscription with one image for each client. A client's session id is its number.
class Crowd {
  public:
    Crowd() {
        subscription_ = at_.subscription({{}, [this](Image& image) { images_.forget(image); }});
        for (int client = 0; client < kClients; ++client) {
            made_.push_back(at_.image(*subscription_, client));
        }
    }

    void send(int client) {
        const auto index = static_cast<std::size_t>(client);
        ends_[index] = put_message(made_[index].log, ends_[index], "hello", client);
    }
    void leave(int client) {
        at_.driver.end(made_[static_cast<std::size_t>(client)], subscription_->registration_id());
        at_.poll();
    }
    /// Returns the clients that were heard, once for each message.
    std::vector<int> poll(int rounds, int limit = 10) {
        std::vector<int> heard;
        auto handler = [&heard](std::span<const std::byte>, const Header& header) {
            heard.push_back(header.session_id());
            return ControlledAction::kContinue;
        };
        for (int round = 0; round < rounds; ++round) {
            images_.poll(*subscription_, handler, limit);
        }
        return heard;
    }

  private:
    Connected at_;
    cluster::BusyImages images_;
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
