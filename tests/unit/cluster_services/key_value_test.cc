#include "cluster_services/key_value.h"

#include <doctest/doctest.h>

#include "base/prng.h"
#include "cluster_services/builtin.h"

namespace cluster_services_tests {

using namespace fulmar;
using kv::Operation;
using kv::Request;
using kv::Status;

namespace {

/// All that a key-value service wants of a cluster is to be heard.
struct Answer final : ClusterServiceContext, QueryAnswer {
    [[nodiscard]] std::int64_t time_ns() const override { return 0; }
    void reply(std::span<const std::byte> given) override { bytes.assign(given.begin(), given.end()); }
    void write(std::span<const std::byte> given) override { reply(given); }
    bool send(std::int64_t, std::span<const std::byte>) override { return false; }
    bool close_session(std::int64_t) override { return false; }
    void schedule_timer(std::int64_t, std::int64_t) override {}
    bool cancel_timer(std::int64_t) override { return false; }

    /// As `0 value`: the status is a number.
    [[nodiscard]] std::string text() const {
        const auto decoded = kv::decode_reply(bytes);
        REQUIRE(decoded);
        return std::to_string(static_cast<int>(decoded->status)) + " " + std::string(decoded->value);
    }
    std::vector<std::byte> bytes;
};

struct Store {
    std::string send(std::span<const std::byte> bytes) {
        service->on_message({.session = {}, .bytes = bytes}, answer);
        return answer.text();
    }
    std::string operator()(const Request& request) { return send(kv::encode(request, buffer)); }
    std::string read(const Request& request) {
        service->query(kv::encode(request, buffer), answer);
        return answer.text();
    }

    std::unique_ptr<ClusterService> service = *cluster_services::make_builtin_service("kv");
    Answer answer;
    std::vector<std::byte> buffer;
};

struct Kept final : SnapshotWriter {
    void write(std::span<const std::byte> record) override {
        records.emplace_back(record.begin(), record.end());
    }
    std::vector<std::vector<std::byte>> records;
};

}  // namespace

TEST_CASE("key value: each operation, with and without a value") {
    Store store;
    CHECK(store({.operation = Operation::kGet, .key = "a"}) == "1 ");
    CHECK(store({.operation = Operation::kDelete, .key = "a"}) == "1 ");
    CHECK(store({.operation = Operation::kPut, .key = "a", .value = "one"}) == "0 ");
    CHECK(store({.operation = Operation::kGet, .key = "a"}) == "0 one");
    CHECK(store({.operation = Operation::kPut, .key = "a", .value = "two"}) == "0 ");
    CHECK(store.read({.operation = Operation::kGet, .key = "a"}) == "0 two");
    CHECK(store.read({.operation = Operation::kDelete, .key = "a"}) == "4 ");
    CHECK(store({.operation = Operation::kDelete, .key = "a"}) == "0 ");
    CHECK(store.read({.operation = Operation::kGet, .key = "a"}) == "1 ");
}

TEST_CASE("key value: compare and set tells a missing value from an empty one") {
    Store store;
    const auto swap = [&](std::optional<std::string_view> expected, std::string_view value) {
        return store(
            {.operation = Operation::kCompareAndSet, .key = "a", .value = value, .expected = expected});
    };
    CHECK(swap("", "one") == "1 ");
    CHECK(swap(std::nullopt, "") == "0 ");
    CHECK(swap(std::nullopt, "one") == "2 ");
    CHECK(swap("", "one") == "0 ");
    CHECK(swap("two", "three") == "2 one");
    CHECK(swap("one", "two") == "0 ");
    CHECK(store.read({.key = "a"}) == "0 two");
}

TEST_CASE("key value: numbers are added to as long as they are numbers of 64 bits") {
    Store store;
    const auto add = [&](std::int64_t amount) {
        return store({.operation = Operation::kAdd, .key = "n", .amount = amount});
    };
    CHECK(add(-5) == "0 -5");
    CHECK(add(7) == "0 2");
    const std::string most = std::to_string(std::numeric_limits<std::int64_t>::max());
    CHECK(add(std::numeric_limits<std::int64_t>::max() - 2) == "0 " + most);
    CHECK(add(1) == "3 " + most);
    for (const std::string_view none : {"", "1x", " 1", "9223372036854775808"}) {
        (void)store({.operation = Operation::kPut, .key = "n", .value = none});
        CHECK(add(1) == "3 " + std::string(none));
    }
}

TEST_CASE("key value: what cannot be read or is too long changes nothing") {
    Store store;
    const std::string key(kv::kKeyMax + 1, 'k');
    const std::string value(kv::kValueMax + 1, 'v');
    CHECK(store({.operation = Operation::kPut, .key = key}) == "4 ");
    CHECK(store({.operation = Operation::kPut, .key = "a", .value = value}) == "4 ");
    CHECK(store({.operation = Operation{9}, .key = "a"}) == "4 ");
    CHECK(store.send({}) == "4 ");
    CHECK(store.read({.key = "a"}) == "1 ");
    // The longest that may be has room in a snapshot.
    CHECK(store({.operation = Operation::kPut,
              .key = std::string_view(key).substr(1),
              .value = std::string_view(value).substr(1)}) == "0 ");
    Kept kept;
    CHECK(store.service->take_snapshot(kept, 1));
    CHECK(kept.records.at(0).size() <= SnapshotWriter::kRecordMax);
}

TEST_CASE("key value: a snapshot taken in steps makes an equal store") {
    base::Prng draws(11);
    Store store;
    for (int i = 0; i < 500; ++i) {
        const std::string key = std::to_string(draws.below(300));
        const std::string value(draws.below(20), 'v');
        (void)store({.operation = draws.chance(0.2) ? Operation::kDelete : Operation::kPut,
            .key = key,
            .value = value});
    }
    Kept kept;
    int steps = 1;
    while (!store.service->take_snapshot(kept, 100)) {
        ++steps;
    }
    CHECK(steps > 50);
    Store restored;
    for (const auto& record : kept.records) {
        REQUIRE(restored.service->load_snapshot(record));
    }
    for (int i = 0; i < 300; ++i) {
        const std::string key = std::to_string(i);
        CHECK(store.read({.key = key}) == restored.read({.key = key}));
    }
    Kept again;
    CHECK(restored.service->take_snapshot(again, 1 << 20));
    CHECK(again.records == kept.records);

    CHECK_FALSE(restored.service->load_snapshot(kept.records[0]));
    CHECK_FALSE(restored.service->load_snapshot({}));
}

}  // namespace cluster_services_tests
