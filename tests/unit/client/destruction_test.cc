// Which handlers run when a client or a subscription is destroyed.
#include <doctest/doctest.h>

#include "client/requested.h"
#include "fake_driver.h"

using namespace fulmar;
using namespace fulmar::client::test;

namespace {

SubscriptionHandlers counting_ends(int& ended, bool is_quiet) {
    SubscriptionHandlers handlers;
    handlers.on_unavailable_image = [&ended](Image&) { ++ended; };
    handlers.quiet_destruction = is_quiet;
    return handlers;
}

}  // namespace

TEST_CASE("destruction: by default it calls the handlers that close() calls") {
    int ended = 0;
    int closed = 0;
    Connected at([&](ClientOptions& options) { options.on_close = [&] { ++closed; }; });
    auto first = at.subscription(counting_ends(ended, false));
    const auto second = at.subscription(counting_ends(ended, false));
    at.image(*first);
    at.image(*second, kSession + 1);
    first.reset();
    CHECK(ended == 1);
    at.client.reset();
    CHECK(ended == 2);
    CHECK(closed == 1);
}

TEST_CASE("destruction: a quiet subscription calls its handler only when it is closed") {
    int ended = 0;
    Connected at;
    auto subscription = at.subscription(counting_ends(ended, true));
    at.image(*subscription);
    SUBCASE("it is destroyed") {
        subscription.reset();
        CHECK(ended == 0);
        CHECK(at.driver.take_command().type == layout::CommandType::kRemoveSubscription);
    }
    SUBCASE("its client is destroyed") {
        at.client.reset();
        CHECK(ended == 0);
        CHECK(subscription->has_no_images());
    }
    SUBCASE("it is closed") {
        subscription->close();
        CHECK(ended == 1);
    }
    SUBCASE("its client is closed") {
        at.client->close();
        CHECK(ended == 1);
    }
}

TEST_CASE("destruction: a quiet client calls no handler at all") {
    int calls = 0;
    Connected at([&](ClientOptions& options) {
        options.quiet_destruction = true;
        options.on_unavailable_image = [&](Image&) { ++calls; };
        options.on_close = [&] { ++calls; };
    });
    auto first = at.subscription(counting_ends(calls, false));
    const auto second = at.subscription();
    at.image(*first);
    at.image(*second, kSession + 1);
    SUBCASE("when it is destroyed") {
        first.reset();
        at.client.reset();
        CHECK(calls == 0);
    }
    SUBCASE("but it does when it is closed") {
        at.client->close();
        CHECK(calls == 3);
    }
}

TEST_CASE("destruction: a requested subscription is quiet, whether it was fetched or not") {
    int ended = 0;
    Connected at;
    auto requested = std::make_unique<client::Requested<Subscription>>();
    REQUIRE(requested->ask(*at.client, kChannel, kStream, counting_ends(ended, false)));
    at.driver.answer_subscription(at.driver.take_command());
    at.driver.announce(at.driver.make_image(kSession), requested->registration_id());
    at.poll();
    const auto check_ends = [&] {
        SUBCASE("destroyed") {
            requested.reset();
            CHECK(ended == 0);
        }
        SUBCASE("replaced") {
            *requested = {};
            CHECK(ended == 1);
        }
    };
    SUBCASE("fetched") {
        REQUIRE(requested->look());
        REQUIRE((*requested)->image_count() == 1);
        check_ends();
    }
    SUBCASE("not fetched") {
        check_ends();
    }
}

TEST_CASE("destruction: the client's handler hears of the images of a library's subscription") {
    int ended = 0;
    Connected at([&](ClientOptions& options) { options.on_unavailable_image = [&](Image&) { ++ended; }; });
    {
        client::Requested<Subscription> requested;
        REQUIRE(requested.ask(*at.client, kChannel, kStream));
        at.driver.answer_subscription(at.driver.take_command());
        at.driver.announce(at.driver.make_image(kSession), requested.registration_id());
        at.poll();
    }
    CHECK(ended == 1);
}
