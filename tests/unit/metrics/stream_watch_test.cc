#include "metrics/stream_watch.h"

#include <deque>
#include <vector>

#include <doctest/doctest.h>

#include "layout/counter_keys.h"

namespace fulmar::metrics::test {
namespace {

namespace types = layout::counter_type;

/// Counters of a driver that change between two looks, a second apart.
struct Driver {
    struct Row {
        std::int32_t type = 0;
        std::int64_t registration = 0;
        std::int64_t value = 0;
        std::int64_t owner = 0;
        std::string label{};
        std::int32_t stream = 1001;
    };

    StreamWatch watch;
    Instant now{seconds(100).ns};

    std::vector<StreamRow> look(const std::vector<Row>& rows) {
        now = now + seconds(1);
        std::deque<decltype(layout::stream_counter_key(0, 0, 0, ""))> keys;
        std::vector<observe::CounterView> counters;
        for (const Row& row : rows) {
            const auto& key = keys.emplace_back(
                layout::stream_counter_key(row.registration, 5, row.stream, "aeron:udp?endpoint=a:1"));
            counters.push_back({.type_id = row.type,
                .value = row.value,
                .registration_id = row.registration,
                .owner_id = row.owner,
                .reference_id = 1,
                .key = key.span(),
                .label = row.label});
        }
        auto found = watch.rows(Look(now, 0, counters));
        sort_by_urgency(found);
        return found;
    }
    /// What is the matter with the one stream there is, after a second look.
    std::string matter(const std::vector<Row>& before, const std::vector<Row>& after) {
        (void)look(before);
        const auto rows = look(after);
        REQUIRE(rows.size() == 1);
        return rows.front().matter;
    }
};

std::vector<Driver::Row> sending(
    std::int64_t written, std::int64_t limit, std::int64_t sent, std::int64_t taken, std::int64_t naks = 0) {
    return {{types::kPublisherPosition, 1, written}, {types::kPublisherLimit, 1, limit},
        {types::kSenderPosition, 1, sent}, {types::kSenderLimit, 1, taken},
        {types::kSenderNaksReceived, 1, naks}};
}

std::vector<Driver::Row> receiving(
    std::int64_t highest, std::int64_t whole, std::int64_t one, std::int64_t other, std::int64_t naks = 0) {
    return {{types::kReceiverHwm, 1, highest}, {types::kReceiverPosition, 1, whole},
        {types::kSubscriberPosition, 2, one, 7}, {types::kSubscriberPosition, 3, other, 8},
        {types::kReceiverNaksSent, 1, naks},
        {types::kClientHeartbeat, 8, 0, 8, "client-heartbeat: id=8 name=risk version=1"}};
}

}  // namespace

TEST_CASE("stream watch: rate and backlog are told from two looks") {
    Driver driver;
    CHECK(driver.look(sending(1000, 9000, 1000, 9000)).front().bytes_per_s == 0);
    const auto rows = driver.look(sending(5000, 9000, 4000, 9000));
    REQUIRE(rows.size() == 1);
    CHECK(rows[0].channel == "aeron:udp?endpoint=a:1");
    CHECK(rows[0].stream == 1001);
    CHECK(rows[0].bytes_per_s == 4000);
    CHECK(rows[0].backlog == 1000);
    CHECK(rows[0].matter.empty());
}

TEST_CASE("stream watch: it says in words what a publication waits for") {
    Driver driver;
    CHECK(driver.matter(sending(0, 0, 0, 0), sending(0, 0, 0, 0)) == "nobody has subscribed to it");
    CHECK(driver.matter(sending(5000, 9000, 4000, 4000), sending(6000, 9000, 4000, 4000)) ==
          "it waits for its slowest receiver");
    CHECK(driver.matter(sending(9000, 9000, 8000, 9000), sending(9000, 9000, 8500, 9000)) ==
          "its publisher has to wait: subscribers are slower");
    CHECK(driver.matter(sending(1000, 9000, 1000, 9000, 1), sending(2000, 9000, 2000, 9000, 4)) ==
          "receivers ask for lost data");
}

TEST_CASE("stream watch: it names the subscriber that holds a stream up") {
    Driver driver;
    CHECK(driver.matter(receiving(900, 900, 900, 100), receiving(999, 999, 999, 100)) ==
          "risk has stopped reading");
    CHECK(driver.matter(receiving(900, 900, 100, 900), receiving(999, 999, 100, 999)) ==
          "client 7 has stopped reading");
    // One that is only behind a little goes on by itself.
    CHECK(driver.matter(receiving(900, 900, 900, 100), receiving(999, 999, 999, 900)).empty());
}

TEST_CASE("stream watch: a message that came just before a look blames nobody") {
    CHECK(Driver().matter(receiving(900, 900, 900, 900), receiving(999, 999, 999, 900)).empty());
    CHECK(Driver().matter(receiving(900, 900, 900, 900), receiving(999, 900, 900, 900)).empty());
    CHECK(Driver().matter(receiving(900, 900, 900, 100), receiving(999, 999, 999, 200)) ==
          "risk reads too slowly");
}

TEST_CASE("stream watch: an IPC publisher with a full window waits for its subscriber") {
    const std::vector<Driver::Row> full{{types::kPublisherPosition, 1, 900}, {types::kPublisherLimit, 1, 900},
        {types::kSubscriberPosition, 2, 100, 7}};
    Driver driver;
    (void)driver.look(full);
    const auto rows = driver.look(full);
    REQUIRE(rows.size() == 2);
    CHECK(rows[0].backlog == 800);
    CHECK(rows[0].delay == seconds(1));
    CHECK(rows[1].matter == "its publisher has to wait: subscribers are slower");
    CHECK(rows[1].waits_for == "client 7");
}

TEST_CASE("stream watch: losses are told, and worse when nothing comes behind them") {
    Driver driver;
    CHECK(driver.matter(receiving(900, 500, 500, 500, 1), receiving(990, 500, 500, 500, 3)) ==
          "it waits for lost data");
    CHECK(driver.matter(receiving(900, 900, 900, 900, 1), receiving(990, 990, 990, 990, 3)) ==
          "data is lost on its way and is being resent");
}

TEST_CASE("stream watch: what few streams have comes before what many have") {
    std::vector<Driver::Row> before;
    std::vector<Driver::Row> after;
    for (std::int32_t stream = 1; stream <= 5; ++stream) {
        const bool is_lossy = stream == 4;
        const bool is_well = stream == 2;
        for (auto* rows : {&before, &after}) {
            const std::int64_t written = is_lossy || is_well ? (rows == &after ? 2000 : 1000) : 0;
            for (Driver::Row row : sending(written, written == 0 ? 0 : 9000, written, 9000, written)) {
                row.stream = stream;
                if (row.type != types::kSenderNaksReceived || is_lossy) {
                    rows->push_back(row);
                }
            }
        }
    }
    Driver driver;
    (void)driver.look(before);
    std::vector<std::int32_t> order;
    for (const StreamRow& row : driver.look(after)) {
        order.push_back(row.stream);
    }
    CHECK(order == std::vector{4, 1, 3, 5, 2});
}

}  // namespace fulmar::metrics::test
