#include "sequencer/leader/control/hand_over_vote.h"

#include <deque>

#include <doctest/doctest.h>

namespace fulmar::sequencer::test {
namespace {

/// Live standbys of version 1, which is about to hand over after index 7.
struct Voting {
    static constexpr RuleChange kBegun{ChangeKind::kBegun, 1, 2, 7, 640, 640};

    explicit Voting(std::string_view names) {
        for (const char name : names) {
            said.push_back({.name = "bank",
                .replica = {name},
                .instance = said.size() + 1,
                .application = 1,
                .version = 1,
                .role = ReplicaRole::kStandby,
                .is_live = true});
            facts.running.push_back(&said.back());
            (void)heard.take(said.back(), {});
        }
    }
    [[nodiscard]] HandOverVote begin() const { return {facts, heard, kBegun, {}}; }
    [[nodiscard]] ReplicaHeartbeat voting(std::size_t replica, std::uint64_t state_hash) const {
        ReplicaHeartbeat with_vote = said[replica];
        with_vote.build.vote = {kBegun.logged_at, state_hash};
        return with_vote;
    }

    ClaimedApplication application{.id = 1};
    SwitchFacts facts{application};
    std::deque<ReplicaHeartbeat> said;
    RegisteredReplicas heard;
};

}  // namespace

TEST_CASE("hand-over vote: no state is admitted until the missing votes cannot change the result") {
    const Voting at("abcd");
    HandOverVote vote = at.begin();
    vote.take(at.voting(1, 30), {});
    vote.take(at.voting(0, 99), {});
    vote.take(at.voting(2, 99), {});
    CHECK_FALSE(vote.admits(30));
    CHECK_FALSE(vote.admits(99));
    CHECK(vote.awaited() == "'d'");
    CHECK(vote.tie().empty());
    SUBCASE("the last one has a third state") {
        vote.take(at.voting(3, 5), {});
        CHECK(vote.admits(99));
        CHECK(vote.tie().empty());
    }
    SUBCASE("it makes a tie") {
        vote.take(at.voting(3, 30), {});
        CHECK_FALSE(vote.admits(99));
        CHECK(vote.tie().find("'a' and 'c' against 'b' and 'd'") != std::string::npos);
    }
    CHECK_FALSE(vote.admits(30));
}

TEST_CASE("hand-over vote: two of three need not wait for the third") {
    const Voting at("abc");
    HandOverVote vote = at.begin();
    vote.take(at.voting(0, 99), {});
    vote.take(at.voting(2, 99), {});
    CHECK(vote.admits(99));
}

TEST_CASE(
    "hand-over vote: only replicas of the active version vote, if they are live or parked at the place") {
    Voting at("abcde");
    at.said[1].version = 9;
    at.said[2].is_live = false;
    at.said[3].diverged_at = 3;
    at.said[4].build.parked = Place{512, 5, 0};
    SUBCASE("one replica is a majority") {
        at.said[0].is_live = false;
        at.said[0].build.parked = Place{704, 7, 0};
        HandOverVote vote = at.begin();
        vote.take(at.voting(2, 30), {});
        CHECK_FALSE(vote.admits(30));
        vote.take(at.voting(0, 99), {});
        CHECK(vote.admits(99));
    }
    SUBCASE("without voters any state is admitted") {
        at.said[0].version = 9;
        CHECK(at.begin().admits(30));
    }
}

TEST_CASE("hand-over vote: a writer that catches up is awaited, and causes no refusal") {
    Voting at("abc");
    at.application.versions.push_back({.version = 1});
    at.said[2].role = at.said[1].role = ReplicaRole::kWriter;
    at.said[2].build.versions = {2, 2};
    at.facts.waiting.push_back(&at.said[2]);
    at.facts.running.pop_back();
    at.said[1].is_live = false;
    CHECK(awaited_writer(at.facts) == &at.said[1]);
    CHECK(choose_way(at.facts, 2).has_value());
    SUBCASE("nobody is live until it has caught up") {
        at.said[0].is_live = at.said[2].is_live = false;
        CHECK(choose_way(at.facts, 2).error().message.ends_with("switch again when 'b' has caught up"));
        at.said[1].is_live = true;
    }
    SUBCASE("it has diverged") {
        at.said[1].diverged_at = 3;
    }
    SUBCASE("it is silent, and then forgotten") {
        at.facts.running.pop_back();
        at.facts.silent.push_back(&at.said[1]);
        CHECK(awaited_writer(at.facts) == &at.said[1]);
        at.said[0].is_live = at.said[2].is_live = false;
        CHECK(choose_way(at.facts, 2).error().message.ends_with("start one, and let it catch up"));
        at.said[0].is_live = true;
        at.facts.silent.clear();
    }
    SUBCASE("another writer is live") {
        at.said[0].role = ReplicaRole::kWriter;
    }
    CHECK(awaited_writer(at.facts) == nullptr);
    CHECK(choose_way(at.facts, 2).has_value());
}

TEST_CASE("hand-over vote: a silent voter is awaited as long again as the first one has needed") {
    Voting at("ab");
    HandOverVote vote = at.begin();
    at.facts.running.clear();
    const Instant first = Instant{} + seconds(20);
    vote.review(at.facts, at.heard, first);
    vote.take(at.voting(0, 30), first);
    vote.review(at.facts, at.heard, first + seconds(19));
    CHECK_FALSE(vote.admits(30));
    vote.review(at.facts, at.heard, first + seconds(20));
    CHECK(vote.admits(30));
}

TEST_CASE("hand-over vote: a writer that catches up joins the voters if they are all standbys") {
    Voting at("sw");
    at.said[1].role = ReplicaRole::kWriter;
    at.said[1].is_live = false;
    bool joins = false;
    SUBCASE("it is sound") {
        joins = true;
    }
    SUBCASE("it has diverged") {
        at.said[1].diverged_at = 3;
    }
    SUBCASE("another writer votes") {
        at.said[0].role = ReplicaRole::kWriter;
    }
    HandOverVote vote = at.begin();
    vote.take(at.voting(0, 30), {});
    vote.review(at.facts, at.heard, {});
    CHECK(vote.admits(30) == !joins);
    CHECK(vote.awaited() == (joins ? "'w'" : ""));
    vote.take(at.voting(1, 99), {});
    CHECK(vote.is_tied() == joins);
}

TEST_CASE("hand-over vote: a state is confirmed by a writer together with another replica") {
    Voting at("wab");
    at.said[0].role = ReplicaRole::kWriter;
    const auto is_confirmed = [&at](std::initializer_list<std::uint64_t> hashes) {
        HandOverVote vote = at.begin();
        for (std::size_t replica = 0; const std::uint64_t hash : hashes) {
            vote.take(at.voting(replica++, hash), {});
        }
        return vote.is_confirmed();
    };
    CHECK(is_confirmed({99, 99, 30}));
    CHECK_FALSE(is_confirmed({99, 30, 30}));
    at.facts.running.resize(1);
    CHECK_FALSE(is_confirmed({99}));
}

}  // namespace fulmar::sequencer::test
