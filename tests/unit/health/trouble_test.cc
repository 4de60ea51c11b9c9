#include "health/trouble.h"

#include <algorithm>
#include <array>

#include <doctest/doctest.h>

#include "config/advice_text.h"
#include "health/member_health.h"
#include "health/trouble_list.h"

namespace fulmar::health::test {

TEST_CASE("troubles: none hides another, and a command names the member's directory") {
    cluster::MemberHealth health{.id = 0,
        .standing = cluster::Standing::kVoter,
        .has_leader = true,
        .leaving = 2,
        .failures_bearable = 1};
    health.lacks_ring = health.may_found_alone = true;
    health.backups = {
        {"east", 10, cluster::BackupClaimState::kHalf}, {"west", 0, cluster::BackupClaimState::kLost}};
    const Troubles found = troubles_of(health);
    REQUIRE(found.size() == 5);
    CHECK(words_for(found[0], {"/my dir"}).commands ==
          std::vector<std::string>{"fulmar cluster promote 2 --dir '/my dir'"});
    CHECK(std::ranges::is_permutation(decode_troubles(encode_troubles(found, 1024)), found));
}

TEST_CASE("troubles: a removed member still tells of its disk, and how to recover") {
    cluster::MemberHealth health{.id = 0, .standing = cluster::Standing::kRemoved};
    health.needs_recovery = health.is_disk_low = true;
    CHECK(std::ranges::equal(troubles_of(health),
        std::array{Kind::kNeedsRecovery, Kind::kRemoved, Kind::kDiskLow}, {}, &Trouble::kind));
}

TEST_CASE("troubles: a cluster that needs all its voters is sound while it has them") {
    using cluster::Standing;
    cluster::MemberHealth health{
        .id = 0, .standing = Standing::kVoter, .has_leader = true, .voters = 3, .failures_bearable = 0};
    health.peers = {{1, Standing::kVoter}, {2, Standing::kVoter}};
    CHECK(troubles_of(health).empty());
    health.peers[1].standing = Standing::kCatchingUp;
    CHECK(troubles_of(health).at(0).kind == Kind::kNoSpareVoter);
}

TEST_CASE("troubles: a verb does not advise itself") {
    CHECK(
        words_for({Kind::kMembersDiffer}, {.dir = "/d", .verb = "cluster status"}).text == "members differ");
    CHECK(words_for({Kind::kMembersDiffer}, {.dir = "/d", .verb = "sequencer status"}).commands.size() == 1);
}

TEST_CASE("troubles: an older member's command gets its directory and its machine") {
    CHECK(words_for(Trouble{}.with("text", "try `fulmar cluster promote 1`"), {"/d", " over there"}).text ==
          "try `fulmar cluster promote 1 --dir /d`; run that over there");
}

TEST_CASE("troubles: a user's text stays text") {
    const Words words =
        words_for(Trouble{Kind::kSnapshotsFailing, "{it}"}.with("reason", "<cluster shutdown> [[a|b]]\n"));
    CHECK(
        words.text ==
        "the last snapshot of '{it}' has failed, and the leader will ask again: <cluster shutdown> [[a|b]]\\x0a");
    CHECK(words.commands.empty());
}

TEST_CASE("troubles: a full list keeps the most severe, and counts the rest") {
    Troubles all(100, Trouble{Kind::kHalted, "engine"});
    all.push_back({Kind::kDiskLow, "1"});
    const Troubles told = decode_troubles(encode_troubles(all, 200));
    CHECK(told.front() == all.back());
    CHECK(words_for(told.back())
              .text.starts_with(std::to_string(all.size() - told.size() + 1) + " more troubles"));
}

TEST_CASE("troubles: a later member's kind is named, and a damaged list is no good news") {
    std::vector<std::byte> bytes = encode_troubles({{Kind::kHalted, ""}}, 200);
    *std::ranges::find(bytes, std::byte{'h'}) = std::byte{'s'};
    CHECK(words_for(decode_troubles(bytes).at(0)).text.starts_with("the member reports 'salted'"));
    CHECK(decode_troubles(std::span(bytes).first(bytes.size() - 1)).at(0).kind == Kind::kOther);
}

TEST_CASE("troubles: a command has the login that the members ask for, or needs none") {
    Trouble trouble = Trouble{Kind::kClaimLost, "tape"}.with("members", "0=a:1");
    const std::string command = "fulmar backup retire tape --members 0=a:1 --credentials-file ";
    const std::string in_output = config::with_login(words_for(trouble).text);
    CHECK(in_output.ends_with(command + "ADMIN-LOGIN-FILE`"));
    trouble.when("login", true);
    CHECK(words_for(trouble).text == in_output);
    CHECK(words_for(trouble).commands.empty());
    CHECK(words_for(trouble, {.login = "/mine"}).commands.at(0) == command + "/mine");
    CHECK(words_for(trouble.when("sequencer", true), {"/d"}).commands.at(0) ==
          "fulmar sequencer retire tape --dir /d");
}

}  // namespace fulmar::health::test
