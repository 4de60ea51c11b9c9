// A cluster's log on a member's disk: appended, ended, cut, purged, and found again.
#include <algorithm>

#include "log_rig.h"

namespace cluster_log_tests {

using namespace fulmar;
using namespace fulmar::cluster;
using namespace fulmar::cluster::test;
using Op = port::StorageRequest::Op;

TEST_CASE("log store: a new directory has an empty log, and keeps what is appended") {
    LogRig at;
    REQUIRE(at.start());
    CHECK(at.opening->facts().end == 0);
    CHECK(at.opening->facts().memberships.size() == 1);
    CHECK(at.opening->disk() == kDisk);
    CHECK(at.store->is_still());
    at.lead(1);
    at.offer(300, 1'000);
    REQUIRE(at.source->change(members(5)));
    const std::int64_t end = at.sync();
    const auto update = at.store->update();
    REQUIRE(update);
    CHECK(update->end == end);
    CHECK(update->durable == end);
    REQUIRE(update->terms.size() == 1);
    CHECK(update->terms[0] == raft::TermEntry{1, 0});
    REQUIRE(update->memberships.size() == 1);
    CHECK_FALSE(at.store->update());

    at.power_cut();
    REQUIRE(at.start());
    const raft::LogFacts& facts = at.opening->facts();
    CHECK(facts.end == end);
    CHECK(facts.terms.last_term() == 1);
    REQUIRE(facts.memberships.size() == 2);
    CHECK(facts.memberships[1].position == end);
    CHECK(facts.memberships[1].membership == members(5));
}

TEST_CASE("log store: between two leaders files stay open, and it costs no more than a sync") {
    LogRig at;
    REQUIRE(at.start());
    for (raft::Term term = 1; term < 20; ++term) {
        at.lead(term);
        for (int i = 0; i < 50; ++i) {
            at.offer(at.draws.below(5'000));
        }
        REQUIRE(at.turn_until([&] { return at.store->end() == at.source->position(); }));
        at.storage->counts.clear();
        const std::int64_t end = at.end_source();
        CHECK(at.store->durable() == end);
        CHECK(at.storage->counts[Op::kOpen] == 0);
        CHECK(at.storage->counts[Op::kClose] <= 2);  // of a segment that is full
        // Of a segment and its sidecar, or of two: the one under way and one for what came meanwhile.
        CHECK(at.storage->counts[Op::kSync] <= 8);
    }
    CHECK(at.store->cuts() == 1);  // when it was opened
    const std::int64_t end = at.store->end();
    at.power_cut(false);
    REQUIRE(at.start());
    CHECK(at.opening->facts().end == end);
    CHECK(at.opening->facts().terms.entries().size() == 20);
}

TEST_CASE("log store: a disk that is full or fails is told once, and nothing becomes durable any more") {
    for (const bool is_full : {false, true}) {
        LogRig at(1, is_full ? 1'600 << 10 : 64 << 20);
        REQUIRE(at.start());
        at.lead(1);
        at.offer(300, 100);
        std::int64_t end = at.sync();
        if (!is_full) {
            at.storage->failing = Op::kSync;
        }
        const std::vector<std::byte> message(1'000);
        REQUIRE(at.turn_until([&] {
            end = at.store->error() ? end : at.store->durable();
            (void)at.source->offer(message);
            return at.store->error().has_value();
        }));
        CHECK(at.store->error()->code == (is_full ? ErrorCode::kStorageSpace : ErrorCode::kGeneric));
        at.storage->failing.reset();
        for (int i = 0; i < 1'000; ++i) {
            at.turn();
        }
        CHECK(at.store->durable() == end);
        CHECK_FALSE(at.store->update());
        at.store->close();
        CHECK(at.turn_until([&] { return at.store->is_closed(); }));
        at.stop();
        REQUIRE(at.start());
        CHECK(at.opening->facts().end >= end);
    }
}

TEST_CASE("log store: segments before a snapshot go, and the log is opened from there on") {
    LogRig at;
    REQUIRE(at.start());
    at.lead(1);
    at.offer(1'000, 400);
    const std::int64_t middle = at.end_source();
    at.lead(2);
    at.offer(1'000, 100);
    const std::size_t before = at.disk.list().size();
    at.store->purge(middle);
    const std::int64_t begin = at.store->begin_position();
    CHECK(begin > 0);
    CHECK(begin <= middle);
    const std::int64_t end = at.sync();
    REQUIRE(at.turn_until([&] { return at.disk.list().size() <= before - 4; }));

    at.power_cut();
    CHECK_FALSE(at.start());
    CHECK(at.error().find("fulmar cluster replace") != std::string::npos);
    REQUIRE(at.start({.position = middle, .term = 1, .membership = members(3)}));
    const raft::LogFacts& facts = at.opening->facts();
    CHECK(facts.end == end);
    CHECK(facts.commit == middle);
    REQUIRE(facts.terms.entries().size() == 2);
    CHECK(facts.terms.first() == raft::TermEntry{1, middle});
    CHECK(facts.terms.last() == raft::TermEntry{2, middle});
    CHECK(facts.memberships[0].membership == members(3));
    at.store->truncate(middle);
    at.settle();
    CHECK(at.store->end() == middle);
}

TEST_CASE("log store: a kill during a purge, and a power cut during the next start, leave a whole log") {
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        CAPTURE(seed);
        LogRig at(seed);
        REQUIRE(at.start());
        at.lead(1);
        at.offer(1'000, 150);
        const LogBegin begin{.position = at.sync(), .term = 1, .membership = members(0)};
        at.store->purge(begin.position);
        for (std::uint64_t turns = at.draws.below(6); turns > 0; --turns) {
            at.turn();
        }
        at.turns_left = static_cast<int>(at.draws.below(300));
        try {
            REQUIRE(at.start(begin));
        } catch (const Died&) {
            at.stop();
        }
        at.turns_left = -1;
        at.power_cut();
        const bool is_open = at.start(begin);
        REQUIRE_MESSAGE(is_open, at.error());
        CHECK(at.store->end() == begin.position);
    }
}

TEST_CASE("log store: behind its end a log begins anew, wherever the process dies meanwhile") {
    for (int turns = 1; turns < 200; turns += 3) {
        CAPTURE(turns);
        LogRig at(static_cast<std::uint64_t>(turns));
        REQUIRE(at.start());
        at.lead(1);
        at.offer(1'000, 200);
        (void)at.sync();
        at.stop();
        // A snapshot of a leader's that has gone on for long.
        const LogBegin begin{.position = 700'000, .term = 7, .membership = members(4)};
        at.turns_left = turns;
        try {
            (void)at.start(begin);
        } catch (const Died&) {
        }
        at.turns_left = -1;
        at.power_cut();
        const bool is_open = at.start(begin);
        REQUIRE(is_open);
        CHECK(at.opening->facts().end == 700'000);
        CHECK(at.store->begin_position() == 700'000);
        at.lead(8);
        at.offer(1'000, 200);
        const std::int64_t end = at.sync();
        at.power_cut();
        REQUIRE(at.start(begin));
        CHECK(at.opening->facts().end == end);
        CHECK(at.opening->facts().terms.last() == raft::TermEntry{8, 700'000});
        CHECK(at.disk.list().size() <= 8);
    }
}

TEST_CASE("log store: closed in order it says where it ends, and goes on from there") {
    LogRig at;
    REQUIRE(at.start());
    at.lead(1);
    at.offer(1'000, 10);
    const std::int64_t end = at.source->position();
    at.turn();
    at.store->close();
    REQUIRE(at.turn_until([&] { return at.store->is_closed(); }));
    const std::int64_t closed_at = at.store->end();
    CHECK(closed_at <= end);
    at.power_cut();
    REQUIRE(at.start());
    CHECK(at.opening->notes().empty());
    CHECK(at.opening->facts().end == closed_at);
    at.lead(2);
    at.offer(1'000, 10);
    const std::int64_t later = at.sync();
    at.power_cut();
    REQUIRE(at.start());
    CHECK(at.opening->facts().end == later);
}

TEST_CASE("log store: what does not belong together is refused") {
    LogRig at;
    REQUIRE(at.start());
    auto vote = at.opening->take_vote_file();
    vote->keep(1, {.term = 3, .voted_for = 1});
    REQUIRE(at.turn_until([&] {
        (void)vote->poll();
        return vote->is_idle();
    }));
    at.stop();
    at.options.term_length *= 2;
    CHECK_FALSE(at.start());
    CHECK(at.error().find("term length") != std::string::npos);
    at.options = small_options();
    // The log was deleted, what the member promised was not.
    at.stop();
    REQUIRE(at.disk.remove(archive::kCatalogFileName) == drivers::MemoryDisk::Code::kOk);
    CHECK_FALSE(at.start());
    CHECK(at.error().find("its log is gone") != std::string::npos);

    LogRig other;
    REQUIRE(other.start());
    LogOptions wrong = other.options;
    SUBCASE("another stream") {
        wrong.stream_id = 7;
    }
    SUBCASE("longer frames than the files may have") {
        wrong.mtu = 8192;
    }
    LogSource source(wrong, 0, 1);
    other.store->begin();
    CHECK(other.store->take(source.image()) == 0);
    REQUIRE(other.store->error());
    CHECK(other.store->error()->message.find(wrong.stream_id == 7 ? "stream id" : "log-mtu") !=
          std::string::npos);
}

TEST_CASE("log store: nobody is told to go back to a stored mtu that cannot work") {
    LogRig at;
    at.options.mtu = 1500;
    REQUIRE(at.start());
    at.options = small_options();
    CHECK_FALSE(at.start());
    CHECK(at.error().find("no multiple of 32: first export") != std::string::npos);
    CHECK(at.error().ends_with("then empty the member's directory and start again"));
}

TEST_CASE("log store: in memory, single messages share writes, and none is lost at a term's end") {
    constexpr int kMessages = 2'000;
    LogRig at;
    at.options.durability = raft::Durability::kMemory;
    REQUIRE(at.start());
    at.lead(1);
    at.storage->counts.clear();
    for (int i = 0; i < kMessages; ++i) {
        at.offer(32);
        REQUIRE(at.turn_until([&] { return at.store->end() == at.source->position(); }));
    }
    const std::int64_t end = at.store->end();
    REQUIRE(end > at.options.term_length);
    REQUIRE(at.turn_until([&] { return at.store->written() == end; }));
    CHECK(at.storage->counts[Op::kWrite] < kMessages / 4);
    REQUIRE(at.start());
    CHECK(at.opening->facts().end == end);
}

TEST_CASE("log store: a catch-up gets its window back although nothing of it is committed") {
    const auto kept_in_image = [](std::int32_t session_id) {
        LogRig at;
        at.options.term_length = 1 << 20;
        at.options.segment_length = 1 << 20;
        at.options.memory_lag = 128 * 1024;
        REQUIRE(at.start());
        at.applied = [] { return std::int64_t{0}; };
        at.source = std::make_unique<LogSource>(at.options, 0, session_id);
        at.store->begin();
        REQUIRE(at.source->lead(1, 0));
        at.offer(1'000, 200);
        const std::int64_t end = at.sync();
        return end - at.source->image().position();
    };
    CHECK(kept_in_image(1) == 128 * 1024);  // a leader's live log
    CHECK(kept_in_image(-1) == 32 * 1024);
}

TEST_CASE("log store: a reader that begins within a message is told that its position is wrong") {
    LogRig at;
    REQUIRE(at.start());
    at.lead(1);
    at.offer(1'000);
    const std::int64_t end = at.sync();
    FrameReader reader(at.hub(), {.shape = at.store->shape(), .position = end - 64, .read_length = 4096});
    REQUIRE(at.turn_until([&] {
        (void)reader.poll(at.now, {.until = end, .recorded = end});
        return reader.peek(end).bytes.empty() && reader.error();
    }));
    CHECK(reader.error()->message.find("the position is wrong") != std::string::npos);
}

}  // namespace cluster_log_tests
