// The driver tells a member how many readers ask for its feed.
#include <memory>
#include <string>
#include <vector>

#include "config/aliases.h"
#include "sleep_world.h"

namespace fulmar::agent {
namespace {

/// A sleeping conductor looks every 10 ms.
constexpr Duration kAskersShown = milliseconds(11);

std::string asked_channel() {
    return "aeron:udp?control=10.77.0.1:40200|control-mode=dynamic";
}
std::string of_service() {
    return "|alias=" + std::string(config::kServiceAlias);
}

/// A member's feed of session 7 on one driver, and a reader's program on each of two drivers.
struct AskedFeed {
    explicit AskedFeed(SleepWorld::Threading threading = SleepWorld::Threading::kShared)
        : near(site.add_driver(threading)),
          member(site.add_program(near)),
          local(site.add_program(near)),
          remote(site.add_program(site.add_driver(threading))) {}

    std::unique_ptr<ExclusivePublication> publish(const std::string& channel, std::int32_t stream = kStream) {
        return member.client->add_exclusive_publication(channel, stream).value();
    }
    void begin() {
        feed = publish(asked_channel() + "|session-id=7|linger=0" + of_service());
        (void)until_askers(0);
    }
    /// Both kinds of readers want another session.
    std::unique_ptr<Subscription> receive() {
        return remote.client
            ->add_subscription(asked_channel() + "|endpoint=10.77.0.2:40201|session-id=8", kStream)
            .value();
    }
    std::unique_ptr<Subscription> spy(std::int32_t stream = kStream) {
        return local.client->add_subscription("aeron-spy:" + asked_channel() + "|session-id=8", stream)
            .value();
    }
    Duration until_askers(std::int32_t count) {
        return site.run_until([&] { return feed->askers() == count; });
    }

    SleepWorld site;
    DriverCore& near;
    SleepWorld::Program& member;
    SleepWorld::Program& local;
    SleepWorld::Program& remote;
    std::unique_ptr<ExclusivePublication> feed;
};

TEST_CASE("askers: receivers and spies count while they are there, whichever session they want") {
    AskedFeed asked;
    asked.begin();
    auto receiver = asked.receive();
    (void)asked.until_askers(1);
    auto spy = asked.spy();
    (void)asked.until_askers(2);
    CHECK_FALSE(spy->is_connected());
    receiver.reset();
    (void)asked.until_askers(1);
    spy.reset();
    (void)asked.until_askers(0);
}

TEST_CASE("askers: subscribers of another stream, of another channel or by IPC do not count") {
    AskedFeed asked;
    asked.begin();
    const auto other_stream = asked.spy(kStream + 1);
    const auto other_channel = asked.local.client->add_subscription("aeron-spy:" + kUdp, kStream).value();
    const auto by_ipc = asked.local.client->add_subscription(kIpc, kStream).value();
    asked.site.run_for(kAskersShown * 2);
    CHECK(asked.feed->askers() == 0);
}

TEST_CASE("askers: only a dynamic publication of a service has a count") {
    AskedFeed asked;
    const auto plain = asked.publish(asked_channel());
    const auto unicast = asked.publish(kUdp + of_service());
    const auto spy = asked.spy();
    asked.site.run_for(kAskersShown * 2);
    CHECK(plain->askers() == -1);
    CHECK(unicast->askers() == -1);
}

TEST_CASE("askers: a stand-in counts subscribers of any session, and none gets an image of it") {
    AskedFeed asked;
    asked.feed = asked.publish(
        asked_channel() + "|session-id=" + std::to_string(config::kStandInSessionId) + of_service());
    const auto receiver =
        asked.remote.client->add_subscription(asked_channel() + "|endpoint=10.77.0.2:40201", kStream).value();
    const auto spy = asked.local.client->add_subscription("aeron-spy:" + asked_channel(), kStream).value();
    (void)asked.until_askers(2);
    asked.site.run_for(milliseconds(300));
    CHECK(receiver->has_no_images());
    CHECK(spy->has_no_images());

    const auto stand_in = std::move(asked.feed);
    asked.feed = asked.publish(asked_channel() + "|session-id=7" + of_service());
    const Duration wait =
        asked.site.run_until([&] { return receiver->is_connected() && spy->is_connected(); });
    CHECK(wait.ns <= kAskersShown.ns);
}

TEST_CASE("askers: a feed drops a tethered spy that reads nothing, unless the spy is the member's") {
    for (const bool is_members : {false, true}) {
        CAPTURE(is_members);
        AskedFeed asked;
        asked.feed = asked.publish(asked_channel() + "|term-length=64k|fc=free|ssc=true" + of_service() +
                                   "|untethered-window-limit-timeout=40ms|untethered-linger-timeout=0");
        const auto spy_of = [&](const SleepWorld::Program& program) {
            return program.client->add_subscription("aeron-spy:" + asked_channel() + "|tether=true", kStream)
                .value();
        };
        const auto reading = spy_of(asked.local);
        const auto stalled = spy_of(is_members ? asked.member : asked.local);
        (void)asked.site.run_until([&] { return reading->is_connected() && stalled->is_connected(); });
        const std::vector<std::byte> message(1000);
        int received = 0;
        for (int round = 0; round < 300; ++round) {
            (void)asked.feed->offer(message);
            asked.site.run_for(milliseconds(1));
            received += reading->poll([](std::span<const std::byte>, const Header&) {}, 10);
        }
        // A term holds about 60 of these messages.
        CHECK((received > 100) == !is_members);
    }
}

TEST_CASE("askers: a sleeping driver shows a reader at its next look, however many streams it has") {
    using enum SleepWorld::Threading;
    for (const SleepWorld::Threading threading : {kInline, kShared, kDedicated}) {
        AskedFeed asked(threading);
        auto earlier_feed = asked.publish(asked_channel() + "|session-id=6|linger=0" + of_service());
        std::vector<std::unique_ptr<ExclusivePublication>> others;
        for (std::int32_t stream = 1; stream <= 60; ++stream) {
            others.push_back(asked.publish(kUdp, stream));
        }
        asked.begin();
        earlier_feed.reset();
        for (int round = 0; round < 8; ++round) {
            asked.site.run_for(microseconds(23'700 + 1'300 * round));
            auto reader = round % 2 == 0 ? asked.receive() : asked.spy();
            CHECK(asked.until_askers(1).ns <= kAskersShown.ns);
            reader.reset();
            (void)asked.until_askers(0);
        }
    }
}

}  // namespace
}  // namespace fulmar::agent
