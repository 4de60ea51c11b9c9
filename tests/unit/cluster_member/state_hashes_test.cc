/// Who differs from a quorum, by hashes that arrive in any order, late, or never.
#include "cluster_member/health/state_hashes.h"

#include <doctest/doctest.h>

namespace fulmar::cluster {
namespace {

raft::Membership voters(raft::MemberId count) {
    raft::Membership members;
    for (raft::MemberId id = 0; id < count; ++id) {
        members.members.push_back({.id = id, .disk = {1, 1}, .is_voter = true});
    }
    return members;
}

constexpr std::uint64_t kRight = 0xaaaa;
constexpr std::uint64_t kWrong = 0xbbbb;

}  // namespace

TEST_CASE("state hashes: a member that has passed a position finds its hash for a while") {
    PassedHashes passed;
    CHECK_FALSE(passed.find(0));
    for (std::uint64_t i = 1; i <= PassedHashes::kKept + 1; ++i) {
        passed.note(static_cast<std::int64_t>(i) * 64, i);
    }
    CHECK_FALSE(passed.find(64));
    CHECK(passed.find(128) == 2);
    CHECK_FALSE(passed.find(160));
}

TEST_CASE("agreement: a quorum is one of all voters, whoever has told") {
    using Values = std::map<raft::MemberId, int>;
    const auto of = [](raft::MemberId member, const Values& values, raft::MemberId count = 3) {
        return agreement_of(member, values, voters(count));
    };
    CHECK(of(0, {}) == Agreement::kUnknown);
    CHECK(of(0, {{0, 1}}) == Agreement::kUnknown);
    CHECK(of(0, {{0, 1}, {1, 1}}) == Agreement::kShared);
    CHECK(of(0, {{0, 1}, {1, 2}}) == Agreement::kUnknown);
    CHECK(of(0, {{0, 1}, {1, 2}, {2, 2}}) == Agreement::kApart);
    CHECK(of(2, {{0, 1}, {1, 2}, {2, 2}}) == Agreement::kShared);
    CHECK(of(0, {{0, 1}, {1, 2}, {2, 3}}) == Agreement::kNone);
    CHECK(of(0, {{0, 1}, {1, 1}, {2, 2}, {3, 2}}, 4) == Agreement::kNone);
    CHECK(of(0, {{0, 1}, {1, 2}, {2, 3}}, 5) == Agreement::kUnknown);
    CHECK(of(0, {{0, 1}, {1, 2}, {2, 3}, {3, 4}}, 5) == Agreement::kNone);
    CHECK(of(0, {{0, 1}, {7, 1}}) == Agreement::kUnknown);  // 7 is no voter
    CHECK(of(1, {{0, 1}, {2, 1}}) == Agreement::kUnknown);
}

TEST_CASE("state hashes: one that differs from two is apart, and the others are not") {
    for (const raft::MemberId own : {0, 1, 2}) {
        StateHashes hashes(own);
        for (const raft::MemberId member : {0, 1, 2}) {
            hashes.note(member, 100, member == 2 ? kWrong : kRight);
            hashes.judge(voters(3));
        }
        CHECK(hashes.agreement(0, voters(3)) == Agreement::kShared);
        CHECK(hashes.agreement(1, voters(3)) == Agreement::kShared);
        CHECK(hashes.agreement(2, voters(3)) == Agreement::kApart);
        CHECK(hashes.differs_since(own == 2 ? 0 : 2) == 100);
        CHECK(hashes.since() == 100);
    }
}

TEST_CASE("state hashes: a verdict stays until a later position tells otherwise") {
    StateHashes hashes(0);
    hashes.note(0, 100, kWrong);
    hashes.note(1, 100, kRight);
    hashes.note(2, 100, kRight);
    hashes.judge(voters(3));
    REQUIRE(hashes.agreement(0, voters(3)) == Agreement::kApart);
    // One of the others is silent from now on: that proves nothing.
    for (std::int64_t position = 200; position < 10'000; position += 100) {
        hashes.note(0, position, kWrong);
        hashes.note(1, position, kRight);
        hashes.judge(voters(3));
    }
    CHECK(hashes.agreement(0, voters(3)) == Agreement::kApart);
    CHECK(hashes.differs_since(1) == 100);
    CHECK(hashes.since() == 100);
    hashes.note(2, 9'900, kWrong);
    hashes.judge(voters(3));
    CHECK(hashes.agreement(0, voters(3)) == Agreement::kShared);
    CHECK(hashes.since() == 9'900);
}

TEST_CASE("state hashes: who was started anew with the right state is equal again") {
    StateHashes hashes(0);
    hashes.note(0, 100, kRight);
    hashes.note(1, 100, kWrong);
    CHECK(hashes.differs_since(1) == 100);
    hashes.note(1, 100, kRight);
    CHECK_FALSE(hashes.differs_since(1));
    hashes.note(1, 50, kWrong);  // old words
    hashes.note(0, 50, kRight);
    CHECK_FALSE(hashes.differs_since(1));
}

TEST_CASE("state hashes: equal or not, in whatever order they come") {
    StateHashes hashes(0);
    hashes.note(1, 300, kRight);
    hashes.note(1, 200, kRight);
    hashes.note(0, 200, kRight);
    hashes.note(0, 300, kWrong);
    CHECK(hashes.differs_since(1) == 300);
}

}  // namespace fulmar::cluster
