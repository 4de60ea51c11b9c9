// Tests when a snapshot without state counts.
#include "cluster_bridge/empty_snapshots.h"

#include <array>

#include <doctest/doctest.h>

namespace fulmar::bridge::test {
namespace {

constexpr std::int64_t kInterval = 10;
constexpr std::int64_t kRoom = 1000;

constexpr std::uint8_t kContent = cluster::kJudgesEmptySnapshots;
constexpr std::uint8_t kNeedy = kContent | cluster::kNeedsEmptySnapshots;
constexpr std::uint8_t kOlder = 0;

cluster::PeerHealth peer(raft::MemberId id, std::uint8_t state) {
    return {.id = id,
        .standing = cluster::Standing::kVoter,
        .answers = true,
        .has_container = true,
        .layer_state = state};
}

bool takes_automatic(EmptySnapshots& rule) {
    return rule.judge(true, false).empty();
}

bool takes_commanded(EmptySnapshots& rule) {
    return rule.judge(true, true).empty();
}

}  // namespace

TEST_CASE("empty snapshots: by default they count from half of the disk on, until one has state") {
    EmptySnapshots rule(std::nullopt);
    rule.on_disk(0, 500, kRoom, kInterval);
    CHECK_FALSE(takes_automatic(rule));
    CHECK_FALSE(rule.is_risky());
    rule.on_disk(0, 501, kRoom, kInterval);
    CHECK(takes_automatic(rule));
    CHECK(rule.is_risky());
    rule.on_disk(500, 20, kRoom, kInterval);
    CHECK(rule.is_needed());
    CHECK(rule.judge(false, false).empty());
    CHECK_FALSE(rule.is_needed());
    CHECK_FALSE(takes_automatic(rule));
}

TEST_CASE("empty snapshots: a small disk keeps room for the snapshots that free it") {
    EmptySnapshots rule(std::nullopt);
    rule.on_disk(0, 10, 40, kInterval);
    CHECK_FALSE(rule.is_needed());
    rule.on_disk(0, 10, 39, kInterval);
    CHECK(rule.is_needed());
}

TEST_CASE("empty snapshots: a shortage that has cost no log leaves no trace") {
    EmptySnapshots rule(std::nullopt);
    rule.on_disk(0, 100, 100, kInterval);
    CHECK(takes_automatic(rule));
    rule.on_disk(0, 100, kRoom, kInterval);
    CHECK_FALSE(takes_automatic(rule));
}

TEST_CASE("empty snapshots: an empty start is a loss only beside a member that has kept its state") {
    EmptySnapshots kept(false);
    EmptySnapshots empty(std::nullopt);
    empty.on_loaded(true);
    empty.on_peers(std::array{peer(1, EmptySnapshots(std::nullopt).signs())});
    CHECK((empty.signs() & cluster::kHasLostState) == 0);
    empty.on_peers(std::array{peer(1, kept.signs())});
    CHECK((empty.signs() & cluster::kHasLostState) != 0);
    cluster::PeerHealth learner = peer(1, kept.signs());
    learner.standing = cluster::Standing::kPermanentLearner;
    empty.on_peers(std::array{learner});
    CHECK_FALSE(empty.has_lost_state());
    kept.on_loaded(true);
    empty.on_peers(std::array{peer(1, kept.signs())});
    CHECK((empty.signs() & cluster::kHasLostState) == 0);
}

TEST_CASE("empty snapshots: a shortage counts when it has lasted") {
    EmptySnapshots rule(std::nullopt);
    rule.note_room(kRoom);
    for (int second = 0; second < 6; ++second) {
        rule.on_disk(0, 100, 100, kInterval);
        CHECK_FALSE(rule.is_needed());
        rule.note_room(100);
    }
    rule.on_disk(0, 100, 100, kInterval);
    CHECK(rule.is_needed());
}

TEST_CASE("empty snapshots: a spare that is used counts as an automatic one") {
    EmptySnapshots rule(std::nullopt);
    CHECK_FALSE(takes_automatic(rule));
    rule.on_spare_used();
    CHECK(rule.is_risky());
    rule.on_disk(100, 20, kRoom, kInterval);
    CHECK(rule.is_needed());
}

TEST_CASE("empty snapshots: the log is bounded on a large disk, and without automatic snapshots") {
    EmptySnapshots rule(std::nullopt);
    rule.on_disk(0, EmptySnapshots::kLogMax, INT64_MAX, 0);
    CHECK_FALSE(rule.is_needed());
    rule.on_disk(0, EmptySnapshots::kLogMax + 1, INT64_MAX, 0);
    CHECK(rule.is_needed());
}

TEST_CASE("empty snapshots: another member's need is followed, and is not passed on") {
    EmptySnapshots rule(std::nullopt);
    rule.on_peers(std::array{peer(1, kNeedy), peer(2, kContent)});
    CHECK((rule.emptiness() == cluster::Emptiness::kCounts));
    CHECK_FALSE(rule.is_needed());
    rule.on_peers(std::array{peer(1, kContent), peer(2, kContent)});
    CHECK_FALSE(takes_automatic(rule));
}

TEST_CASE("empty snapshots: of the members that are away, only an older one lets them count") {
    EmptySnapshots rule(std::nullopt);
    rule.on_peers(std::array{peer(1, kNeedy)});
    rule.on_peers(std::array{cluster::PeerHealth{.id = 1}});
    CHECK_FALSE(takes_automatic(rule));
    CHECK(rule.take_notice().empty());
    rule.on_peers(std::array{peer(2, kOlder)});
    rule.on_peers(std::array{cluster::PeerHealth{.id = 2}});
    CHECK(takes_automatic(rule));
    CHECK(rule.take_notice().find("member 2 runs an older release") != std::string::npos);
    CHECK(takes_automatic(rule));
    CHECK(rule.take_notice().empty());
}

TEST_CASE("empty snapshots: a stranger, a removed member and a forgotten one need nothing") {
    cluster::PeerHealth stranger = peer(1, kOlder);
    stranger.has_container = false;
    cluster::PeerHealth removed = peer(1, kOlder);
    removed.standing = cluster::Standing::kRemoved;
    for (const cluster::PeerHealth& next : {stranger, removed, peer(2, kContent)}) {
        EmptySnapshots rule(std::nullopt);
        rule.on_peers(std::array{peer(1, kOlder)});
        rule.on_peers(std::array{next});
        CHECK_FALSE(takes_automatic(rule));
    }
}

TEST_CASE("empty snapshots: a commanded one counts by default, and the next automatic one does not") {
    EmptySnapshots rule(std::nullopt);
    CHECK(takes_commanded(rule));
    CHECK(rule.is_risky());
    CHECK_FALSE(takes_automatic(rule));
}

TEST_CASE("empty snapshots: the setting wins over disks and commands") {
    EmptySnapshots never(false);
    never.on_disk(0, kRoom, kRoom, kInterval);
    never.on_peers(std::array{peer(1, kNeedy)});
    CHECK_FALSE(takes_automatic(never));
    CHECK_FALSE(takes_commanded(never));
    CHECK_FALSE(never.is_needed());
    EmptySnapshots always(true);
    CHECK(takes_automatic(always));
    CHECK_FALSE(always.is_risky());
}

}  // namespace fulmar::bridge::test
