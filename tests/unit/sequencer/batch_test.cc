#include "sequencer/order/batch.h"

#include "order_log.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;

TEST_CASE("batch: messages come out as they went in") {
    BatchBuilder builder(1'408);
    const std::string_view texts[] = {"", "a", "12345678", "123456789"};
    for (std::uint16_t i = 0; i < std::uint16_t{std::size(texts)}; ++i) {
        REQUIRE(builder.add(raw(texts[i]), i, 1'000'000 + 7 * i));
    }
    CHECK(builder.cause() == 1'000'000);
    CHECK(is_sound(builder.messages(), builder.count()));
    BatchReader reader(builder.messages());
    for (std::uint16_t i = 0; i < std::uint16_t{std::size(texts)}; ++i) {
        const auto message = reader.next();
        REQUIRE(message);
        CHECK(text_of(message->bytes) == texts[i]);
        CHECK(message->to == i);
        CHECK(message->cause == 7 * i);
    }
    CHECK_FALSE(reader.next());
}

TEST_CASE("batch: it ends where a frame does, or where its causes do not reach") {
    const Bytes message(64);
    BatchBuilder builder(1'408);
    while (builder.add(message, 0, 5)) {
    }
    CHECK(builder.count() == 18);
    CHECK(kBatchHeader + builder.messages().size() <= 1'408);
    builder.clear();
    REQUIRE(builder.add(message, 0, 5));
    CHECK(builder.add(message, 0, 5 + 65'535));
    CHECK_FALSE(builder.add(message, 0, 5 + 65'536));
    CHECK_FALSE(builder.add(message, 0, 4));
    CHECK_FALSE(builder.add(message, 0, 0));
    builder.clear();
    REQUIRE(builder.add(message, 0, 0));
    CHECK_FALSE(builder.add(message, 0, 1));
    builder.clear();
    // One that is longer than a frame goes alone.
    REQUIRE(builder.add(Bytes(5'000), 0, 0));
    CHECK_FALSE(builder.add({}, 0, 0));
    CHECK(is_sound(builder.messages(), 1));
}

TEST_CASE("batch: what is not whole messages is found") {
    BatchBuilder builder(1'408);
    REQUIRE(builder.add(raw("hello"), 0, 0));
    REQUIRE(builder.add(raw("you"), 0, 0));
    const auto good = builder.messages();
    CHECK(is_sound(good, 2));
    CHECK_FALSE(is_sound(good, 1));
    CHECK_FALSE(is_sound(good, 3));
    CHECK_FALSE(is_sound(good, 0));
    CHECK_FALSE(is_sound({}, 0));
    for (std::size_t length = 0; length < good.size(); ++length) {
        CHECK_FALSE(is_sound(good.first(length), 2));
    }
    Bytes flagged(good.begin(), good.end());
    flagged[3] = std::byte{1};
    CHECK_FALSE(is_sound(flagged, 2));
    Bytes longer(good.begin(), good.end());
    longer[0] = std::byte{9};
    CHECK_FALSE(is_sound(longer, 2));
}
