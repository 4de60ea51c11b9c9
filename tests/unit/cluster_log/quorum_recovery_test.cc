// The log of a member that goes on alone, wherever its log ends and whenever the process dies meanwhile.
#include "cluster_log/quorum_recovery.h"

#include <functional>
#include <vector>

#include "cluster/history_entries.h"
#include "log_rig.h"
#include "raft/given_up_disks.h"
#include "wire/frame.h"

namespace cluster_log_tests {

using namespace fulmar;
using namespace fulmar::cluster;
using namespace fulmar::cluster::test;

namespace {

constexpr raft::DiskId kReplaced{1, 9};
constexpr raft::DiskId kFirst{1, 1};
constexpr raft::DiskId kSecond{1, 2};
constexpr RecoveryDraw kDraw{.term = 77, .history = {5, 6}};
const raft::Membership members_before{{{0, kFirst, true}, {1, kDisk, true}, {2, kReplaced, true}}};
const raft::Membership three_members{{{0, kFirst, true}, {1, kDisk, true}, {2, kSecond, true}}};

/// A member's log whose last leader had term 3. It ends `left` bytes before the end of a term's buffer.
std::int64_t write_log(LogRig& at, std::int64_t left, Level level = kNewestLevel) {
    REQUIRE(at.start());
    at.lead(3);
    if (level != Level::kFirst) {
        REQUIRE(at.source->offer(
            encode_history_entry(3, {level, {.id = {1, 2}, .position = at.source->position()}})));
    }
    REQUIRE(at.source->change(members_before));
    REQUIRE(at.source->change(three_members));
    const auto room = [&] { return at.options.term_length - at.source->position() % at.options.term_length; };
    while (room() > left + 1'000) {
        at.offer(300);
    }
    at.offer(static_cast<std::size_t>(room() - left - wire::kDataHeaderLength));
    CHECK(room() == (left > 0 ? left : at.options.term_length));
    (void)at.sync();
    const std::int64_t end = at.end_source();
    REQUIRE(at.start());
    return end;
}

/// Returns why not.
std::optional<Error> recover(LogRig& at) {
    LogBranching recovery(std::move(at.store), plan_recovery(*at.opening, kDraw, 2'000));
    const bool is_done = at.turn_until([&] {
        recovery.poll(at.now);
        return recovery.is_done();
    });
    REQUIRE(is_done);
    return recovery.error();
}

void check_recovered(const LogOpening& opening, std::int64_t old_end) {
    const raft::LogFacts& facts = opening.facts();
    const Lineage& lineage = opening.history().lineage();
    REQUIRE(lineage.history.branches.size() == 2);
    CHECK(lineage.history.branches.back() ==
          Branch{kDraw.history, BranchCause::kRecovered, old_end, 2'000'000'000});
    CHECK(lineage.used_until == facts.end);
    const raft::Term term = 3 + kRecoveryTermStep + 77;
    REQUIRE(facts.terms.last() == raft::TermEntry{term, old_end});
    const raft::Membership& last = facts.memberships.back().membership;
    CHECK(last.voters() == 1);
    CHECK(last.is_voter(1, kDisk));
    CHECK(last.names_disks());
    for (const raft::DiskId& disk : {kFirst, kSecond, kReplaced}) {
        CHECK(raft::is_given_up(last, disk));
    }
    CHECK_FALSE(raft::is_given_up(last, kDisk));
    CHECK_FALSE(raft::is_given_up(last, {}));
    CHECK(facts.memberships.back().position == facts.end);
}

}  // namespace

TEST_CASE("quorum recovery: a member goes on alone, wherever in a term its log ends") {
    for (std::int64_t left = 0; left < 512; left += wire::kFrameAlignment) {
        CAPTURE(left);
        LogRig at(static_cast<std::uint64_t>(left + 1));
        const std::int64_t old_end = write_log(at, left);
        REQUIRE_FALSE(recover(at));
        at.power_cut();
        REQUIRE(at.start());
        check_recovered(*at.opening, old_end);
        at.lead(4 + kRecoveryTermStep + 77);
        at.offer(300, 10);
        const std::int64_t end = at.sync();
        at.power_cut();
        REQUIRE(at.start());
        CHECK(at.opening->facts().end == end);
    }
}

TEST_CASE("quorum recovery: a process that dies leaves the old log or the new one, and either can go on") {
    int old_ones = 0;
    int new_ones = 0;
    for (int turns = 1; turns < 120; ++turns) {
        CAPTURE(turns);
        LogRig at(static_cast<std::uint64_t>(turns));
        const std::int64_t old_end = write_log(at, 64);
        at.turns_left = turns;
        try {
            (void)recover(at);
        } catch (const Died&) {
        }
        at.turns_left = -1;
        at.power_cut();
        REQUIRE(at.start());
        if (at.opening->facts().end == old_end) {
            ++old_ones;
            REQUIRE_FALSE(recover(at));
            REQUIRE(at.start());
        } else {
            ++new_ones;
        }
        check_recovered(*at.opening, old_end);
    }
    CHECK(old_ones > 2);
    CHECK(new_ones > 2);
}

TEST_CASE("quorum recovery: nothing changes where the member leads alone already, or is none") {
    LogRig at;
    (void)write_log(at, 10'240);
    REQUIRE_FALSE(recover(at));
    REQUIRE(at.start());
    const std::int64_t end = at.store->end();
    const auto again = recover(at);
    REQUIRE(again);
    CHECK(again->message.find("only voter already") != std::string::npos);
    REQUIRE(at.start());
    CHECK(at.store->end() == end);

    const std::vector<raft::MembershipEntry> known{{100, three_members}};
    CHECK_FALSE(surviving_membership(known, {.disk = kReplaced, .state = {}}, 3));
    auto next = surviving_membership(known, {.disk = kFirst, .state = {}}, 3);
    REQUIRE(next);
    CHECK_FALSE(surviving_membership({{200, *next}}, {.disk = kSecond, .state = {}}, 3));
}

TEST_CASE(
    "quorum recovery: kept members stay as learners, and only other members with lasting disks are kept") {
    using Ids = std::vector<raft::MemberId>;
    const std::vector<raft::MembershipEntry> known{{50, members_before}, {100, three_members}};
    const Promise promise{.disk = kDisk, .state = {}};
    const raft::Membership next = surviving_membership(known, promise, 3, Ids{2}).value();
    CHECK(next.voters() == 1);
    CHECK(next.is_voter(1, kDisk));
    CHECK(next.admits(2, kSecond));
    CHECK_FALSE(raft::is_given_up(next, kSecond));
    CHECK(raft::is_given_up(next, kReplaced));
    CHECK(raft::is_given_up(next, kFirst));

    for (const Ids& wrong : {Ids{1}, Ids{7}, Ids{2, 2}}) {
        CHECK_FALSE(surviving_membership(known, promise, 3, wrong));
    }
    const Promise in_memory{.disk = kDisk, .state = {}, .owner = 1};
    CHECK_FALSE(surviving_membership(known, in_memory, 3, Ids{2}));
    CHECK_FALSE(check_level_keeps(Level::kFirst, Ids{2}));
    CHECK(check_level_keeps(Level::kHistory, Ids{2}));
}

TEST_CASE("quorum recovery: a log of level 1 gets no history, and one of a newer level is left alone") {
    LogRig first;
    const std::int64_t first_end = write_log(first, 10'240, Level::kFirst);
    REQUIRE_FALSE(recover(first));
    REQUIRE(first.start());
    CHECK(first.opening->facts().end > first_end);
    CHECK(first.opening->history().lineage().history.level == Level::kFirst);

    LogRig newer;
    const std::int64_t newer_end = write_log(newer, 10'240, Level{99});
    const auto refused = recover(newer);
    REQUIRE(refused);
    CHECK(refused->message.find("install the newer version") != std::string::npos);
    REQUIRE(newer.start());
    CHECK(newer.opening->facts().end == newer_end);
}

TEST_CASE(
    "quorum recovery: in memory a member is known by its id, and may be recovered any number of times") {
    Promise promise{.disk = kDisk, .state = {.term = 3}, .owner = 1};
    raft::Membership last = three_members;
    for (std::uint64_t life = 10; life < 110; ++life) {
        std::erase_if(last.members, std::not_fn(raft::stands_for_given_up));
        for (raft::MemberId id = 0; id < 3; ++id) {
            last.members.push_back({id, {life, static_cast<std::uint64_t>(id)}, true});
        }
        last = surviving_membership({{100, last}}, promise, 3).value();
        CHECK(last.is_voter(1, kDisk));
        CHECK(raft::is_given_up(last, {life, 0}));
        CHECK(raft::is_given_up(last, {life, 2}));
    }
    CHECK(last.members.size() < 20);

    const raft::Term branch = branch_term(3, 0);
    CHECK_FALSE(surviving_membership({{100, last}}, promise, branch));  // It has not run since.
    promise.state.term = branch;
    CHECK(surviving_membership({{100, last}}, promise, branch));
    promise.owner = 0;
    CHECK_FALSE(surviving_membership({{100, last}}, promise, branch));
}

}  // namespace cluster_log_tests
