#include "cluster/session_table.h"

#include <doctest/doctest.h>

#include "base/prng.h"

namespace cluster_tests {

using namespace fulmar;
using namespace fulmar::cluster;
using Verdict = SessionTable::Verdict;

namespace {

constexpr SessionId kSession = 7;

SessionTable::Opening opening(SessionId id = kSession) {
    return {.id = id, .position = 320, .response_channel = "aeron:ipc", .principal = {}};
}

std::vector<std::byte> number_bytes(std::uint64_t number) {
    return {static_cast<std::byte>(number), static_cast<std::byte>(number >> 8)};
}
std::vector<std::byte> copy_of(std::span<const std::byte> bytes) {
    return {bytes.begin(), bytes.end()};
}

struct OpenTable {
    explicit OpenTable(const SessionTable::Limits& limits = {}) : table(limits) {
        REQUIRE(table.open(opening(), 0));
    }
    Verdict apply(std::uint64_t sequence, std::uint64_t acknowledged = 0) {
        const Verdict verdict = table.judge(kSession, sequence, acknowledged, 1).verdict;
        if (verdict == Verdict::kApply) {
            table.reply(kSession, sequence, number_bytes(sequence));
        }
        return verdict;
    }
    SessionTable table;
};

}  // namespace

TEST_CASE("session table: a command is applied once, and a repetition gets its reply") {
    OpenTable at;
    CHECK(at.apply(1) == Verdict::kApply);
    CHECK(at.apply(2) == Verdict::kApply);
    CHECK(at.apply(1) == Verdict::kRepeated);
    const auto again = at.table.judge(kSession, 2, 0, 1);
    REQUIRE(again.verdict == Verdict::kRepeated);
    CHECK(copy_of(again.reply) == number_bytes(2));
    CHECK(at.apply(4) == Verdict::kAhead);
    CHECK(at.apply(3) == Verdict::kApply);
    CHECK(at.apply(4, 2) == Verdict::kApply);
    CHECK(at.apply(2, 2) == Verdict::kForgotten);
    CHECK(at.apply(3, 2) == Verdict::kRepeated);
    CHECK(at.table.find(kSession)->replies.size() == 2);
}

TEST_CASE("session table: what a client says of its replies is not believed beyond what was applied") {
    OpenTable at;
    CHECK(at.apply(1, 1'000) == Verdict::kApply);
    CHECK(at.apply(2, ~std::uint64_t{0}) == Verdict::kApply);
    CHECK(at.table.find(kSession)->acknowledged == 1);
    CHECK(at.apply(0) == Verdict::kForgotten);
    CHECK(at.apply(~std::uint64_t{0}) == Verdict::kAhead);
}

TEST_CASE("session table: a window of replies and their bytes bound a session") {
    OpenTable at({.sessions_max = 2, .reply_bytes_max = 3'000});
    for (std::uint64_t sequence = 1; sequence <= SessionTable::kWindow; ++sequence) {
        REQUIRE(at.apply(sequence) == Verdict::kApply);
    }
    CHECK(at.apply(SessionTable::kWindow + 1) == Verdict::kFull);
    CHECK(at.apply(SessionTable::kWindow + 1, 1) == Verdict::kApply);
    at.table.reply(kSession, SessionTable::kWindow + 2, std::vector<std::byte>(4'000));
    CHECK(at.apply(SessionTable::kWindow + 3, 100) == Verdict::kFull);
    CHECK(at.apply(SessionTable::kWindow + 3, SessionTable::kWindow + 2) == Verdict::kApply);

    CHECK(at.table.open(opening(8), 0));
    CHECK_FALSE(at.table.open(opening(8), 0));
    CHECK_FALSE(at.table.open(opening(9), 0));
}

TEST_CASE("session table: a session that is gone leaves the answer unknown") {
    OpenTable at;
    CHECK(at.apply(1) == Verdict::kApply);
    CHECK(at.table.close(kSession));
    CHECK_FALSE(at.table.close(kSession));
    CHECK(at.apply(1) == Verdict::kUnknown);
    at.table.reply(kSession, 2, {});
    CHECK(at.table.size() == 0);
    CHECK(at.table.touch(kSession, 5) == nullptr);
}

TEST_CASE("session table: silence is measured by the log's time") {
    SessionTable table({});
    for (const SessionId id : {1, 2, 3}) {
        REQUIRE(table.open(opening(id), 100));
    }
    CHECK(table.touch(2, 500) != nullptr);
    CHECK(table.touch(2, 400) != nullptr);  // time that goes back counts for nothing
    CHECK(table.judge(3, 1, 0, 300).verdict == Verdict::kApply);
    CHECK(table.find(1)->active_ns == 100);
    CHECK(table.find(2)->active_ns == 500);
    CHECK(table.find(3)->active_ns == 300);
}

TEST_CASE("session table: what a snapshot restores judges alike") {
    base::Prng draws(3);
    OpenTable at;
    std::uint64_t acknowledged = 0;
    for (std::uint64_t sequence = 1; sequence <= 300; ++sequence) {
        acknowledged += draws.chance(0.5) && acknowledged < sequence - 1 ? 1 : 0;
        REQUIRE(at.apply(sequence, acknowledged) == Verdict::kApply);
    }
    SessionTable restored({});
    REQUIRE(restored.restore(*at.table.find_from(0)));
    CHECK(at.table.find_from(kSession + 1) == nullptr);
    CHECK_FALSE(restored.restore(*at.table.find(kSession)));
    for (int i = 0; i < 1'000; ++i) {
        const auto sequence = draws.below(310);
        const auto one = at.table.judge(kSession, sequence, 0, 1);
        const auto other = restored.judge(kSession, sequence, 0, 1);
        REQUIRE(one.verdict == other.verdict);
        REQUIRE(copy_of(one.reply) == copy_of(other.reply));
        REQUIRE((one.verdict != Verdict::kRepeated || copy_of(one.reply) == number_bytes(sequence)));
    }
    SessionTable::Session broken = *at.table.find(kSession);
    broken.opening.id = 8;
    broken.replies.pop();
    CHECK_FALSE(restored.restore(broken));
    broken.acknowledged += 1;
    CHECK(restored.restore(broken));
}

}  // namespace cluster_tests
