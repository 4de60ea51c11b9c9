#include "health/verdict.h"

#include <algorithm>

#include <doctest/doctest.h>

#include "health/application_facts.h"
#include "health/cause_label.h"
#include "health/member_health.h"
#include "health/trouble_list.h"

namespace fulmar::health::test {

TEST_CASE("verdict: a lost quorum is one cause that names the missing members") {
    cluster::MemberHealth health{
        .id = 0, .standing = cluster::Standing::kVoter, .peers = {{1}, {2}}, .voters = 3};
    health.lacks_ring = true;
    Troubles found = troubles_of(health);
    found.insert(found.end(), {{Kind::kAway, "bank"}, {Kind::kInputsRefused}});
    const Verdict verdict = verdict_of(found);
    CHECK(
        line_of(verdict, {}) ==
        "Stopped: member 0 reaches neither a leader nor enough members for an election, since members 1 and 2 cannot "
        "be reached: start what is down, or check the network");
    REQUIRE(verdict.others.size() == 1);
    CHECK(verdict.others.front().kind == Kind::kRingMissing);
}

TEST_CASE("verdict: a member without a leader advises nothing about applications") {
    const Verdict verdict =
        verdict_of({{Kind::kNoLeader, "1"}, {Kind::kHalted, "bank"}, {Kind::kThrows, "book"}});
    CHECK(line_of(verdict, {}).starts_with("Stopped: member 1 knows no leader"));
    CHECK(verdict.others.empty());
}

TEST_CASE("verdict: each consequence points to the trouble that explains it") {
    const Verdict verdict = verdict_of({{Kind::kNoSpareVoter}, {Kind::kInputsRefused}, {Kind::kAway, "bank"},
        {Kind::kUnreachable, "2"}, {Kind::kThrows, "bank"}});
    REQUIRE(verdict.others.size() == 1);
    std::map<Kind, std::size_t> roots;
    for (const Consequence& each : verdict.consequences) {
        roots[each.trouble.kind] = each.root;
    }
    CHECK(roots ==
          std::map<Kind, std::size_t>{{Kind::kNoSpareVoter, 1}, {Kind::kInputsRefused, 0}, {Kind::kAway, 0}});
}

TEST_CASE("verdict: a consequence keeps its root when another trouble is put first") {
    Verdict verdict = verdict_of({{Kind::kNoSpareVoter}, {Kind::kUnreachable, "2"}});
    verdict.lead_with({Kind::kOther});
    CHECK(verdict.cause.value_or(Cause{{Kind::kAway}}).trouble.kind == Kind::kOther);
    CHECK(verdict.others.at(verdict.consequences.at(0).root - 1).kind == Kind::kUnreachable);
}

TEST_CASE("verdict: an application's fault explains why a zone lacks its replica") {
    const auto zone_without = [](const char* application) {
        return Trouble{Kind::kZoneNotReady, "far"}.when("no_replica", true).with("application", application);
    };
    for (const Kind kind : {Kind::kThrows, Kind::kHangs, Kind::kDiverged}) {
        const Verdict verdict = verdict_of({zone_without("bank"), {kind, "bank"}});
        CHECK(verdict.cause.value_or(Cause{}).trouble.kind == kind);
        CHECK(verdict.others.empty());
        CHECK(verdict_of({zone_without("ledger"), {kind, "bank"}}).others.size() == 1);
    }
}

TEST_CASE("verdict: what only endangers the service does not stop it") {
    using sequencer::ApplicationState;
    const auto headline = [](const sequencer::ApplicationFacts& facts) {
        return headline_of(verdict_of(troubles_of(facts)));
    };
    for (const ApplicationState state : {ApplicationState::kAway, ApplicationState::kHeld,
             ApplicationState::kStalled, ApplicationState::kHalted}) {
        CHECK(headline({.name = "a", .state = state, .is_awaited = true}) == "Stopped");
        CHECK(headline({.name = "a", .state = state, .is_optional = true}) == "At risk");
        CHECK(headline({.name = "a", .state = state, .is_awaited = true, .is_optional = true}) == "Stopped");
    }
    CHECK(headline({.name = "a", .state = ApplicationState::kBehind, .is_awaited = true}) == "At risk");
    CHECK(headline({.name = "a", .is_awaited = true, .is_handing_over = true}) == "No problems");

    const Verdict verdict =
        verdict_of({{Kind::kNoSpareVoter}, {Kind::kMemberBehind, "2"}, {Kind::kUnreachable, "2"}});
    CHECK(line_of(verdict, {}).starts_with("At risk: member 2 cannot be reached: start it"));
    CHECK(verdict.others.empty());
}

TEST_CASE("verdict: a limit that a member has reached puts the service at risk, whichever member it is") {
    using cluster::Standing;
    const cluster::MemberHealth sound{.id = 0,
        .standing = Standing::kVoter,
        .has_leader = true,
        .peers = {{1, Standing::kVoter}, {2, Standing::kVoter}},
        .voters = 3,
        .failures_bearable = 1};
    const auto line_after = [&sound](const auto& change) {
        cluster::MemberHealth changed = sound;
        change(changed);
        return line_of(verdict_of(troubles_of(changed)), {});
    };
    CHECK(line_after([](auto&) {}) == "No problems");
    CHECK(line_after([](auto& own) {
        own.sessions_full_at = 7;
    }).starts_with("At risk: member 0 leads and has reached its limit of 7 sessions"));
    CHECK(
        line_after([](auto& own) { own.is_feed_full = true; }).find("`Reads::kInbox`") != std::string::npos);
    CHECK(line_after([](auto& own) {
        own.peers[1].signs = cluster::kSignFeedFull;
    }).starts_with("At risk: member 2's feed has reached the limit"));
    CHECK(line_after([](auto& own) {
        own.peers[0].signs = cluster::kSignNoSpace;
    }).starts_with("At risk: member 1 has no space for a stream's buffer in its shared memory"));
}

TEST_CASE("verdict: a lasting hold is blamed on what explains it") {
    const Verdict verdict = verdict_of({{Kind::kInputsHeld}, {Kind::kHandingOver, "bank"}});
    CHECK(line_of(verdict, {}).starts_with("Stopped: 'bank' is handing over"));
    CHECK(verdict.others.empty());
}

TEST_CASE("verdict: each cause that stops the service has a remedy") {
    for (const KindRow& row : table()) {
        const Verdict verdict = verdict_of({{row.kind, "1"}});
        if (verdict.is_stopped()) {
            CHECK_MESSAGE(line_of(verdict, {}).find(": ", sizeof "Stopped: ") != std::string::npos, row.name);
        }
    }
}

TEST_CASE("verdict: a member's cause reaches the status and the counters, and older readers skip it") {
    const Cause told{
        Trouble{Kind::kThrows, "a b"}.with("index", 7).with("fault", "throws (x=1)").when("skippable", true),
        true, seconds(3)};
    const Troubles listed{{Kind::kThrows, "a b"}, {Kind::kAway, "a b"}};
    std::vector<std::byte> bytes = encode_troubles(listed, 1024);
    CHECK_FALSE(decode_cause(bytes));
    std::ranges::copy(encode_cause(told), std::back_inserter(bytes));
    CHECK(decode_troubles(bytes) == listed);
    CHECK(
        line_of(verdict_of(listed, decode_cause(bytes)), {}) ==
        "Stopped for 3.0 s: 'a b' throws (x=1): pass that event with `fulmar sequencer skip 'a b' 7`, or correct "
        "the build");

    CHECK(cause_in_label("name" + label_of(told, 100) + " - memberId=0") == Cause{told.trouble, true});
    const Cause cut = cause_in_label(label_of(told, 45)).value_or(Cause{});
    CHECK(cut.trouble.figures.contains("skippable"));
    CHECK_FALSE(cut.trouble.figures.contains("fault"));
    CHECK_FALSE(cause_in_label("\tstops\t"));
}

TEST_CASE("verdict: a leader without space endangers the service, and the text says who is affected") {
    const Verdict verdict = verdict_of({Trouble{Kind::kNoSpace, "1"}.when("leads", true)});
    CHECK(headline_of(verdict).starts_with("At risk"));
    CHECK(line_of(verdict, {}).find("open gateways still work") != std::string::npos);
}

TEST_CASE("verdict: a leader that commits nothing under a CPU quota is told to remove that") {
    const Verdict verdict =
        verdict_of({Trouble{Kind::kNoCommits}, Trouble{Kind::kThrottled}.with("percent", 99)});
    CHECK(line_of(verdict, {}).find("remove the CPU quota") != std::string::npos);
    CHECK(line_of(verdict_of({Trouble{Kind::kNoCommits}}), {}).find("quota") == std::string::npos);
}

TEST_CASE("verdict: a remedy goes the reader's way to the cluster, if its verb can") {
    using Commands = std::vector<std::string>;
    Reader reader{.dir = "/shm", .options = Commands{"--cluster", "my prod"}};
    CHECK(words_for({Kind::kSuspended}, reader).commands == Commands{"fulmar cluster resume --dir /shm"});
    reader.powers = Powers::kClusterVerbs;
    CHECK(words_for({Kind::kSuspended}, reader).commands ==
          Commands{"fulmar cluster resume --cluster 'my prod'"});
    CHECK(words_for({Kind::kRingMissing, "0"}, reader).commands == Commands{"fulmar errors --dir /shm"});
    reader.options = Commands{};
    CHECK(words_for(Trouble{Kind::kClaimHigh, "b"}.with("members", "0=a:1"), reader).commands ==
          Commands{"fulmar backup retire b"});
}

TEST_CASE("verdict: a halt is not advised while a replica of the application recovers") {
    Trouble away{Kind::kAway, "bank"};
    CHECK(words_for(away).text.find("sequencer halt bank") != std::string::npos);
    const Words words = words_for(away.with("recovering", "a"));
    CHECK(words.text.ends_with("has no live replica: wait until its replica 'a' has caught up"));
    CHECK(words.commands.empty());
}

}  // namespace fulmar::health::test
