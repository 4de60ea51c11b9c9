// The committed log as feeds of several members, and readers that follow it whatever becomes of them.
#include <array>

#include "client/requested.h"
#include "cluster/used_log.h"
#include "tests/scenario/feed_stage.h"

using namespace fulmar;
using namespace fulmar::scenario;

namespace {

constexpr std::uint64_t kMany = 20'000;  ///< messages, of ten megabytes
constexpr std::int32_t kShortTerm = 256 * 1024;
constexpr std::uint64_t kOverShortTerm = 600;  ///< messages

void require_all_read(FeedStage& stage, FeedAudience& audience, std::uint64_t messages) {
    const bool was_read = stage.run_until([&] { return audience.read >= messages; }, seconds(20));
    CHECK(was_read);
    CHECK(audience.read == messages);
    CHECK(audience.wrong == 0);
    CHECK_FALSE(audience.reader->error());
    for (const auto& member : stage.member_list) {
        CHECK(member->errors == std::vector<std::string>{});
        CHECK_MESSAGE(!member->feed->error(), (member->feed->error() ? member->feed->error()->message : ""));
        CHECK_MESSAGE(!member->log().store->error(),
            (member->log().store->error() ? member->log().store->error()->message : ""));
        MESSAGE("member: log " << member->log().store->end() << ", written " << member->log().store->written()
                               << ", feed " << member->feed->position() << ", begun "
                               << member->feed->begins());
    }
    const sequencer::FeedReader::Counts& counts = audience.reader->counts();
    MESSAGE("at " << stage.now().ns / 1'000 << " us: replays " << counts.replays << ", left behind "
                  << counts.left_behind << ", joins " << counts.joins << ", longest pause "
                  << audience.longest_pause.ns / 1'000 << " us, lost packets "
                  << stage.counts[sim::Count::lost]);
}

/// A reader with the first member's driver, which has read so many messages.
FeedAudience& read_beside_first(FeedStage& stage, std::uint64_t messages) {
    FeedAudience& audience = stage.listen_at(0);
    stage.run_for(milliseconds(50));
    stage.write(messages);
    require_all_read(stage, audience, messages);
    return audience;
}

/// Runs for so long. Returns for how much of it the first member's feed stood still behind its log, but for
/// pauses of less than 5 ms.
Duration outage_of_feed(FeedStage& stage, Duration length) {
    FeedMember& member = stage.member(0);
    Duration outage{};
    Instant moved_at = stage.now();
    std::int64_t position = member.feed->position();
    const auto look = [&] {
        const std::int64_t reached = member.feed->position();
        if (std::exchange(position, reached) < reached || reached == member.log().store->end()) {
            const Duration pause = stage.now() - std::exchange(moved_at, stage.now());
            outage = outage + (pause > milliseconds(5) ? pause : Duration{});
        }
        return false;
    };
    (void)stage.run_until(look, length);
    return outage + (stage.now() - moved_at);
}

/// Writes a multiple of ten messages at a pace that each feed keeps.
void write_slowly(FeedStage& stage, std::uint64_t messages) {
    for (std::uint64_t i = 0; i < messages; i += 10) {
        stage.write(10);
        stage.run_for(microseconds(500));
    }
    stage.run_for(milliseconds(10));
}

/// Bytes that each machine has sent.
class Senders final : public sim::PacketObserver {
  public:
    void on_sent(
        int host, const port::Endpoint&, const port::Endpoint&, std::span<const std::byte> bytes) override {
        sent[static_cast<std::size_t>(host)] += bytes.size();
    }
    void on_arrived(int, port::PacketQueue&, std::span<const std::byte>) override {}

    std::array<std::uint64_t, 4> sent{};
};

}  // namespace

TEST_CASE("feed: a reader gets the whole log, once and in order") {
    FeedStage stage(2);
    FeedAudience& audience = stage.listen();
    stage.run_for(milliseconds(20));
    stage.write(kMany);
    require_all_read(stage, audience, kMany);
    CHECK(audience.reader->is_live());
}

TEST_CASE("feed: a message comes again unchanged after its handler has thrown, also one in fragments") {
    FeedStage stage(2);
    FeedAudience& audience = stage.listen();
    stage.run_for(milliseconds(20));
    audience.throws = true;
    stage.write(300);
    require_all_read(stage, audience, 300);
}

TEST_CASE("feed: who comes late gets the beginning by a replay, and goes over to the feed") {
    FeedStage stage(2);
    stage.write(kMany);
    REQUIRE(stage.run_until(
        [&] { return stage.member(0).has_written() && stage.member(1).has_written(); }, seconds(10)));
    FeedAudience& audience = stage.listen();
    stage.write(kMany);
    require_all_read(stage, audience, 2 * kMany);
    stage.write(10);
    require_all_read(stage, audience, 2 * kMany + 10);
    // A replay may have overtaken the feeds, and the reader joins them when they have caught up.
    CHECK(stage.run_until([&] { return audience.reader->is_live(); }, milliseconds(50)));
    CHECK(audience.reader->counts().replays >= 1);
    CHECK(stage.run_until(
        [&] { return stage.member(0).replays->size() + stage.member(1).replays->size() == 0; }, seconds(2)));
}

TEST_CASE("feed: with losses, one member stopped for 100 ms and the other one killed, nothing is missing") {
    FeedStage stage(2);
    for (int member = 0; member < 2; ++member) {
        stage.net().set_faults(member, 2, {.loss = 0.01, .reorder = 0.01});
    }
    FeedAudience& audience = stage.listen();
    stage.run_for(milliseconds(1'500));  // by then both members know of the reader
    stage.write(6 * kMany);
    REQUIRE(stage.run_until([&] { return audience.read > kMany; }, seconds(5)));
    audience.longest_pause = {};
    const std::uint64_t before = audience.read;
    stage.pause(0, milliseconds(100));
    stage.run_for(milliseconds(100));
    // The other one carries the reader.
    CHECK(audience.read > before + kMany);
    CHECK(audience.longest_pause < milliseconds(10));
    REQUIRE(stage.run_until([&] { return audience.read > 3 * kMany; }, seconds(5)));
    stage.kill(1);
    require_all_read(stage, audience, 6 * kMany);
    CHECK(audience.reader->counts().left_behind == 0);
}

TEST_CASE("feed: a reader that stood still comes back by a replay, and holds nobody up meanwhile") {
    FeedStage stage(2);
    FeedAudience& audience = stage.listen();
    stage.run_for(milliseconds(20));
    stage.write(1'000);
    require_all_read(stage, audience, 1'000);
    stage.pause(2, milliseconds(100));
    stage.write(kMany);
    REQUIRE(stage.run_until(
        [&] { return stage.member(0).has_written() && stage.member(1).has_written(); }, milliseconds(90)));
    CHECK(audience.read < 2'000);
    CHECK(stage.member(0).feed->position() == stage.member(0).log().store->end());
    require_all_read(stage, audience, kMany + 1'000);
    stage.write(10);
    require_all_read(stage, audience, kMany + 1'010);
    CHECK(audience.reader->is_live());
}

TEST_CASE("feed: while the log waits for a leader, nobody gives up what is live because of a dead reader") {
    constexpr std::uint64_t kSome = 10'000;  // of more bytes than the dead one's image has room for
    FeedStage stage(3);
    FeedAudience& audience = stage.listen();
    FeedAudience& dead = stage.listen();
    stage.run_for(milliseconds(20));
    stage.write(kSome);
    dead.messages_max = 0;
    require_all_read(stage, audience, kSome);
    CHECK(audience.reader->counts().left_behind == 0);
    stage.run_for(milliseconds(140));
    stage.write(kSome);
    require_all_read(stage, audience, 2 * kSome);
    CHECK(audience.reader->counts().left_behind == 0);
    CHECK(audience.longest_pause < milliseconds(145));
}

TEST_CASE("feed: a reader becomes live when only one of its three members is left") {
    for (std::size_t left = 0; left < 3; ++left) {
        FeedStage stage(3);
        stage.run_for(milliseconds(20));
        stage.kill((left + 1) % 3);
        stage.kill((left + 2) % 3);
        stage.member(left).leader = static_cast<raft::MemberId>(left);
        stage.write(10);
        FeedAudience& audience = stage.listen();
        require_all_read(stage, audience, 10);
        CHECK(stage.run_until([&] { return audience.reader->is_live(); }, seconds(3)));
    }
}

TEST_CASE("feed: a reader that was left behind finds a member that lives") {
    for (std::size_t dead = 0; dead < 3; ++dead) {
        FeedStage stage(3);
        FeedAudience& audience = stage.listen();
        stage.run_for(milliseconds(20));
        stage.write(1'000);
        require_all_read(stage, audience, 1'000);
        stage.pause(3, milliseconds(100));
        stage.write(kMany);
        stage.run_for(milliseconds(90));
        stage.kill(dead);
        require_all_read(stage, audience, kMany + 1'000);
        CHECK(audience.longest_pause < milliseconds(300));
    }
}

TEST_CASE("feed: who spares or prefers the leader chooses its feeds anew with each leader") {
    constexpr std::uint64_t kSome = 5'000;
    constexpr std::uint64_t kSomeBytes = 1'000'000;
    FeedStage stage(3);
    Senders senders;
    stage.net().set_observer(&senders);
    SUBCASE("spares") {}
    SUBCASE("prefers") {
        stage.prefers_leader = true;
    }
    FeedAudience& audience = stage.listen(0, !stage.prefers_leader);
    stage.run_for(milliseconds(20));
    std::uint64_t written = 0;
    for (const int leader : {1, 2, 0}) {
        for (const auto& member : stage.member_list) {
            member->leader = leader;
        }
        written += kSome;
        stage.write(kSome);  // by this the reader learns who leads
        require_all_read(stage, audience, written);
        stage.run_for(milliseconds(300));  // The reader tells the member that it leaves.
        senders.sent = {};
        written += kSome;
        stage.write(kSome);
        require_all_read(stage, audience, written);
        const auto sends = [&](int member) {
            return senders.sent[static_cast<std::size_t>(member)] > kSomeBytes;
        };
        CHECK(sends(leader) == stage.prefers_leader);
        CHECK(std::ranges::count_if(std::array{0, 1, 2}, sends) == 2);
    }
    CHECK(audience.reader->counts().left_behind == 0);
    stage.net().set_observer(nullptr);
}

TEST_CASE(
    "feed: a reader with a member's driver reads that member's memory, and the network carries nothing") {
    FeedStage stage(3);
    Senders senders;
    stage.net().set_observer(&senders);
    stage.write(1'000);
    stage.run_for(milliseconds(50));
    FeedAudience& audience = stage.listen_at(1);  // the beginning comes by a replay
    require_all_read(stage, audience, 1'000);
    stage.run_for(seconds(1));
    senders.sent = {};
    stage.write(kMany);
    require_all_read(stage, audience, 1'000 + kMany);
    constexpr std::uint64_t kNothing = 100'000;  // heartbeats, and what members ask each other
    for (const std::uint64_t sent : senders.sent) {
        CHECK(sent < kNothing);
    }
    CHECK(audience.reader->counts().left_behind == 0);
    CHECK(audience.reader->is_live());
    stage.net().set_observer(nullptr);
}

TEST_CASE("feed: a reader of a member's memory that stands still is cut off, and comes back") {
    FeedStage stage(3);
    FeedAudience& audience = read_beside_first(stage, 1'000);
    audience.is_held = true;
    stage.write(4 * kMany);  // forty megabytes, of which a log holds twelve
    REQUIRE(stage.run_until([&] { return stage.member(0).has_written(); }, seconds(2)));
    stage.run_for(milliseconds(500));
    CHECK(audience.read == 1'000);
    CHECK(stage.member(0).feed->position() == stage.member(0).log().store->end());
    audience.is_held = false;
    require_all_read(stage, audience, 1'000 + 4 * kMany);
    stage.run_for(seconds(2));
    stage.write(10);
    require_all_read(stage, audience, 1'010 + 4 * kMany);
}

TEST_CASE("feed: a reader that stands still holds the feed up once, and for 50 ms at most") {
    // A real driver's timer is far slower than the feed's timeout, too.
    FeedStage stage(1, 4 * 1024 * 1024, seconds(5), milliseconds(300));
    FeedAudience& audience = read_beside_first(stage, 1'000);
    stage.run_for(milliseconds(500));
    audience.is_held = true;
    constexpr std::uint64_t kWindow = 4'600;  // messages of a little more than half a term
    stage.write(kWindow);
    const Duration outage = outage_of_feed(stage, milliseconds(2'000));
    CHECK(outage > Duration{});
    CHECK(outage <= milliseconds(50));
    stage.write(kWindow);
    CHECK(outage_of_feed(stage, milliseconds(200)) < milliseconds(5));
    audience.is_held = false;
    require_all_read(stage, audience, 1'000 + 2 * kWindow);
}

TEST_CASE("feed: a reader that stands still near the end does not keep a feed from beginning again") {
    FeedStage stage(1, kShortTerm, seconds(5));
    FeedAudience& audience = read_beside_first(stage, 100);
    FeedMember& member = stage.member(0);
    audience.is_held = true;
    stage.write(10);
    stage.run_for(milliseconds(300));
    member.commit_max = member.log().store->end();
    stage.write(1'000);
    stage.run_for(milliseconds(50));
    member.commit_max = INT64_MAX;  // so far ahead that the feed begins again
    CHECK(stage.run_until([&] { return member.feed->begins() == 2; }, milliseconds(100)));
    audience.is_held = false;
    require_all_read(stage, audience, 1'110);
}

TEST_CASE("feed: a reader of a member's memory goes on by the network where that member stands still") {
    FeedStage stage(3);
    FeedAudience& audience = read_beside_first(stage, 1'000);
    stage.pause_member(0, seconds(10));
    stage.write(kMany);
    require_all_read(stage, audience, 1'000 + kMany);
}

TEST_CASE(
    "feed: a reader of a member's memory leaves a member that falls behind, until that has come along") {
    FeedStage stage(3);
    std::uint64_t written = 1'000;
    FeedAudience& audience = read_beside_first(stage, written);
    FeedMember& member = stage.member(0);
    member.commit_max = member.log().store->end();
    const auto write_for = [&](Duration length) {
        audience.longest_pause = {};
        for (const Instant end = stage.now() + length; stage.now() < end; stage.run_for(milliseconds(10))) {
            stage.write(10);
            written += 10;
        }
    };
    write_for(seconds(4));  // by then it has given the member up
    write_for(seconds(8));
    CHECK(audience.longest_pause < milliseconds(50));
    require_all_read(stage, audience, written);
    member.commit_max = INT64_MAX;
    write_for(seconds(2));
    require_all_read(stage, audience, written);
}

TEST_CASE("feed: it ends where the log is committed, and begins anew when it is far behind") {
    FeedStage stage(1, kShortTerm);
    FeedAudience& audience = stage.listen();
    FeedMember& member = stage.member(0);
    member.commit_max = 0;
    stage.write(1'000);
    stage.run_for(milliseconds(50));
    CHECK(member.has_written());
    CHECK(member.feed->position() == 0);
    CHECK(audience.read == 0);

    // All at once: more than a quarter of a term, and the feed has had time to begin.
    stage.run_for(milliseconds(300));
    REQUIRE(member.log().store->end() > kShortTerm / 4);
    member.commit_max = INT64_MAX;
    require_all_read(stage, audience, 1'000);
    CHECK(member.feed->begins() == 2);
    stage.write(1'000);
    require_all_read(stage, audience, 2'000);
}

TEST_CASE("feed: it ends after a term without a reader, and begins at the log's end when one comes") {
    FeedStage stage(1, kShortTerm);
    FeedMember& member = stage.member(0);
    stage.run_for(milliseconds(20));
    write_slowly(stage, kOverShortTerm / 2);
    CHECK_FALSE(member.feed->is_dormant());
    write_slowly(stage, kOverShortTerm / 2);
    REQUIRE(member.feed->is_dormant());
    CHECK(member.feed->position() == -1);

    std::size_t machine = 1;
    SUBCASE("over the network") {}
    SUBCASE("on the member's driver") {
        machine = 0;
    }
    FeedAudience& audience = stage.listen_at(machine);
    REQUIRE(stage.run_until([&] { return member.feed->begins() == 2; }, milliseconds(10)));
    CHECK(member.feed->position() == member.log().store->end());
    write_slowly(stage, 2 * kOverShortTerm);
    require_all_read(stage, audience, 3 * kOverShortTerm);
    CHECK(audience.reader->is_live());
    CHECK(member.feed->begins() == 2);

    stage.dismiss(audience);
    stage.run_for(milliseconds(100));  // Its driver tells the member.
    write_slowly(stage, kOverShortTerm);
    CHECK(member.feed->is_dormant());
}

TEST_CASE("feed: a dormant feed joins a merged image whose other feed is behind it") {
    FeedStage stage(3, kShortTerm);
    const auto elect = [&](raft::MemberId leader) {
        for (const auto& member : stage.member_list) {
            member->leader = leader;
        }
    };
    elect(0);
    FeedAudience& audience = stage.listen(0, true);
    stage.run_for(milliseconds(20));
    write_slowly(stage, 10);
    stage.run_for(milliseconds(300));  // The reader has left the leader's feed.
    write_slowly(stage, kOverShortTerm);
    REQUIRE(stage.member(0).feed->is_dormant());

    // The reader learns of the next leader from the last message that the followers publish.
    elect(1);
    stage.member(0).wanted += 100;
    stage.run_for(milliseconds(10));
    stage.write(1);
    REQUIRE(stage.run_until([&] { return stage.member(0).feed->begins() == 2; }, milliseconds(10)));
    stage.member(0).wanted += 1;  // The reader sees a gap, and asks member 0 for it too.
    stage.run_for(milliseconds(10));
    CHECK(audience.read == kOverShortTerm + 11);
    stage.member(2).wanted += 101;
    require_all_read(stage, audience, kOverShortTerm + 112);
    CHECK(audience.reader->counts().left_behind == 0);
}

TEST_CASE("feed: one that begins anew because it is far behind does not forget its readers") {
    FeedStage stage(1, kShortTerm, seconds(10));
    FeedMember& member = stage.member(0);
    FeedAudience& audience = stage.listen();
    stage.run_for(milliseconds(1'500));  // By then the reader's driver asks only once a second.
    audience.is_held = true;
    member.commit_max = member.log().store->end();
    write_slowly(stage, kOverShortTerm);
    member.commit_max = INT64_MAX;
    REQUIRE(stage.run_until([&] { return member.feed->begins() == 2; }, milliseconds(100)));
    write_slowly(stage, kOverShortTerm);
    CHECK_FALSE(member.feed->is_dormant());
    CHECK(member.feed->begins() == 2);
    audience.is_held = false;
    require_all_read(stage, audience, 2 * kOverShortTerm);
}

TEST_CASE("feed: one that is far behind and has no reader does not begin anew") {
    FeedStage stage(1, kShortTerm);
    FeedMember& member = stage.member(0);
    stage.run_for(milliseconds(300));
    member.commit_max = member.log().store->end();
    write_slowly(stage, kOverShortTerm);
    member.commit_max = INT64_MAX;
    stage.run_for(milliseconds(100));
    CHECK(member.feed->is_dormant());
    CHECK(member.feed->begins() == 1);
}

TEST_CASE("feed: a plain subscription that names no session wakes a dormant feed, and gets new messages") {
    FeedStage stage(1, kShortTerm);
    FeedAudience& host = stage.listen();
    host.is_held = true;  // Only its client is used.
    stage.run_for(milliseconds(20));
    write_slowly(stage, kOverShortTerm);
    REQUIRE(stage.member(0).feed->is_dormant());
    client::Requested<Subscription> plain;
    const std::string channel = "aeron:udp?control-mode=dynamic|endpoint=" + endpoint_of(1, 0) +
                                "|control=" + stage.member(0).options().members[0].feed;
    REQUIRE(plain.ask(host.client(), channel, sequencer::kFeedStreamId));
    stage.run_for(milliseconds(20));
    REQUIRE(plain.look());
    REQUIRE(plain.get() != nullptr);
    stage.write(1);
    stage.run_for(milliseconds(5));
    std::vector<std::byte> got;
    const auto keep = [&](std::span<const std::byte> bytes, const Header&) {
        got.insert(got.end(), bytes.begin(), bytes.end());
    };
    CHECK(plain->poll(keep, 10) == 1);
    CHECK(got == scripted(kOverShortTerm));
}

TEST_CASE("feed: a log that begins later is told, when no member has more") {
    FeedStage stage(2);
    stage.write(kMany);
    REQUIRE(stage.run_until(
        [&] { return stage.member(0).has_written() && stage.member(1).has_written(); }, seconds(10)));
    for (const auto& member : stage.member_list) {
        member->log().store->purge(member->log().store->end());
    }
    FeedAudience& audience = stage.listen();
    CHECK(
        stage.run_until([&] { return audience.reader != nullptr && audience.reader->error(); }, seconds(10)));
    CHECK(
        audience.reader->error()->message.find("no member has the log from position 0") != std::string::npos);
    CHECK(audience.read == 0);
}

TEST_CASE("feed: a reader that follows a recovery takes no frame that the lost history has left it") {
    FeedStage stage(2, kShortTerm, seconds(5));
    FeedMember& lost = stage.member(0);
    FeedMember& recovered = stage.member(1);
    lost.takes_requests = recovered.publishes = false;
    lost.wanted = 20;
    recovered.wanted = 10;
    stage.run_for(milliseconds(50));

    // The reader is at the log's start, and five live messages from beyond the cut wait for it.
    std::size_t machine = 2;
    SUBCASE("in an image from the network") {}
    SUBCASE("in a member's memory") {
        machine = 0;
    }
    FeedAudience& audience = stage.listen_at(machine);
    audience.messages_max = 0;
    stage.run_for(milliseconds(50));
    lost.wanted += 5;
    stage.run_for(milliseconds(10));
    REQUIRE(lost.feed->position() == lost.log().store->end());
    lost.publishes = false;

    (void)recovered.log().end_source();
    recovered.log().lead(1 + cluster::kRecoveryTermStep);
    recovered.wanted = 40;
    audience.messages_max = 1;
    require_all_read(stage, audience, 40);
}

TEST_CASE("feed: a replay that nobody reads ends") {
    FeedStage stage(1);
    stage.write(kMany);
    FeedAudience& audience = stage.listen();
    audience.messages_max = 0;
    REQUIRE(stage.run_until(
        [&] { return stage.member(0).replays != nullptr && stage.member(0).replays->size() > 0; },
        seconds(5)));
    stage.pause(1, seconds(5));
    CHECK(stage.run_until([&] { return stage.member(0).replays->size() == 0; }, milliseconds(2'500)));
}

TEST_CASE("feed: a replay begins although the stream takes long to set up") {
    FeedStage stage(3, kShortTerm, seconds(5));
    for (int member = 0; member < 3; ++member) {
        stage.net().set_faults(member, 3, {.distance = milliseconds(300)});
        stage.net().set_faults(3, member, {.distance = milliseconds(300)});
    }
    stage.write(1'000);
    stage.run_for(milliseconds(100));
    FeedAudience& audience = stage.listen();
    require_all_read(stage, audience, 1'000);
}

TEST_CASE("feed: readers that start together open one replay each, although streams are slow to set up") {
    constexpr std::size_t kReaders = 9;
    FeedStage stage(3, kShortTerm, seconds(5));
    for (int member = 0; member < 3; ++member) {
        stage.net().set_faults(member, 3, {.distance = milliseconds(100)});
        stage.net().set_faults(3, member, {.distance = milliseconds(100)});
    }
    stage.member(0).publishes = stage.member(1).publishes = stage.member(2).publishes = false;
    stage.write(4);
    stage.run_for(milliseconds(50));
    // The feeds start after these messages, so every reader needs a replay.
    stage.member(0).publishes = stage.member(1).publishes = stage.member(2).publishes = true;
    stage.run_for(milliseconds(50));
    std::vector<FeedAudience*> audiences;
    for (; audiences.size() < kReaders; ++stage.reader_seed) {
        audiences.push_back(&stage.listen());
        stage.run_for(milliseconds(1));
    }
    std::size_t replays_max = 0;
    const auto are_live = [&] {
        std::size_t replays = 0;
        for (const auto& member : stage.member_list) {
            replays += member->replays->size();
        }
        replays_max = std::max(replays_max, replays);
        return std::ranges::all_of(
            audiences, [](const FeedAudience* each) { return each->read == 4 && each->reader->is_live(); });
    };
    REQUIRE(stage.run_until(are_live, seconds(10)));
    CHECK(replays_max == kReaders);
    for (const FeedAudience* audience : audiences) {
        CHECK(audience->reader->counts().replays == 1);
        CHECK(audience->wrong == 0);
    }
}

TEST_CASE("feed: a request that cannot be sent yet does not time out") {
    FeedStage stage(3, kShortTerm, seconds(5));
    stage.write(4);
    for (std::size_t member = 0; member < 3; ++member) {
        stage.member(member).publishes = false;
        stage.pause_member(member, milliseconds(1'500));  // it does not listen until then
    }
    FeedAudience& audience = stage.listen();
    require_all_read(stage, audience, 4);
    CHECK(audience.reader->counts().replays == 1);
}

TEST_CASE("feed: a replay at the end of a quiet log is kept while no live feed arrives") {
    FeedStage stage(1, kShortTerm, seconds(5));
    stage.member(0).publishes = false;
    FeedAudience& audience = stage.listen();
    for (std::uint64_t ticks = 1; ticks <= 4; ++ticks) {
        stage.write(1);
        require_all_read(stage, audience, ticks);
        stage.run_for(sequencer::FeedTiming::kTick);
    }
    CHECK(audience.reader->counts().replays == 1);
}

TEST_CASE("feed: a reader asks its driver for sparse logs for its replays") {
    FeedStage stage(1, kShortTerm, seconds(5));
    stage.member(0).publishes = false;
    stage.write(1);
    FeedAudience& audience = stage.listen();
    require_all_read(stage, audience, 1);
    std::vector<std::string> images;
    audience.client().counters().for_each([&](const observe::CounterView& counter) {
        if (counter.type_id == layout::counter_type::kReceiverPosition) {
            images.emplace_back(counter.label);
        }
    });
    REQUIRE(images.size() == 1);
    CHECK(images.front().find("sparse=true") != std::string::npos);
}
