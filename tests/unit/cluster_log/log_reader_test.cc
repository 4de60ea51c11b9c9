// The committed log, read out of memory and files.
#include "cluster_log/log_reader.h"

#include "cluster/log_messages.h"
#include "log_rig.h"
#include "tests/unit/allocations.h"

namespace cluster_log_tests {

using namespace fulmar;
using namespace fulmar::cluster;
using namespace fulmar::cluster::test;
using fulmar::test::allocations;

namespace {

/// What a leader wrote, and what a reader has of it.
struct Messages {
    void offer(LogRig& at, std::size_t length) {
        std::vector<std::byte> message(length);
        for (std::byte& byte : message) {
            byte = static_cast<std::byte>(at.draws.below(256));
        }
        REQUIRE(at.turn_until([&] { return at.source->offer(message); }));
        written.push_back(std::move(message));
        ends.push_back(at.source->position());
    }
    bool on_message(std::span<const std::byte> message, std::int64_t position) {
        REQUIRE(read < written.size());
        REQUIRE(std::equal(message.begin(), message.end(), written[read].begin(), written[read].end()));
        REQUIRE(position == ends[read]);
        ++read;
        return true;
    }

    std::vector<std::vector<std::byte>> written;
    std::vector<std::int64_t> ends;
    std::size_t read = 0;
};

}  // namespace

TEST_CASE("log reader: it reads from the files what the image has given back, and then from memory") {
    for (std::uint64_t seed = 1; seed <= 30; ++seed) {
        CAPTURE(seed);
        LogRig at(seed);
        Messages messages;
        REQUIRE(at.start());
        at.lead(1);
        LogReader reader(at.hub(), *at.store, at.source->position());
        for (int i = 0; i < 300; ++i) {
            messages.offer(at, at.draws.below(at.draws.chance(0.1) ? 8'000 : 300));
        }
        bool has_read_files = false;
        const auto read = [&] {
            at.turn();
            const std::size_t before = messages.read;
            const int taken = reader.poll(at.now, at.store->end(), &at.source->image(), 10,
                [&](std::span<const std::byte> message, std::int64_t position) {
                    return !at.draws.chance(0.2) && messages.on_message(message, position);
                });
            REQUIRE(taken <= 10);
            REQUIRE(messages.read == before + static_cast<std::size_t>(taken));
            has_read_files = has_read_files || reader.reads_files();
            REQUIRE_FALSE(reader.error());
            return messages.read == messages.written.size();
        };
        REQUIRE(at.turn_until(read));
        CHECK(has_read_files);
        CHECK(reader.position() == at.source->position());
        // From here on it keeps up, and the image waits for it.
        at.applied = [&] { return reader.position(); };
        for (int i = 0; i < 200; ++i) {
            messages.offer(at, at.draws.below(at.draws.chance(0.1) ? 8'000 : 300));
            REQUIRE(at.turn_until(read));
            CHECK_FALSE(reader.reads_files());
        }
        REQUIRE(at.turn_until([&] { return reader.close(); }));
    }
}

TEST_CASE("log reader: from memory a message comes where it lies, and nothing is allocated") {
    LogRig at;
    REQUIRE(at.start());
    at.lead(1);
    LogReader reader(at.hub(), *at.store, 0);
    at.applied = [&] { return reader.position(); };
    std::size_t bytes = 0;
    const auto* const log = at.source->memory().data();
    const auto on_message = [&](std::span<const std::byte> message, std::int64_t) {
        CHECK(message.data() >= log);
        CHECK(message.data() < log + at.source->memory().size());
        bytes += message.size();
        return true;
    };
    for (int round = 0; round < 100; ++round) {
        at.offer(500, 10);
        REQUIRE(at.turn_until([&] { return at.store->end() == at.source->position(); }));
        const std::size_t before = allocations;
        (void)reader.poll(at.now, at.store->end(), &at.source->image(), 100, on_message);
        CHECK(allocations == before);
        CHECK(reader.position() == at.store->end());
    }
    CHECK(bytes > 100 * 10 * 500);
}

TEST_CASE("log reader: what is committed is read from the files while the rest of them is cut") {
    int cut_while_reading = 0;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        CAPTURE(seed);
        LogRig at(seed);
        Messages messages;
        REQUIRE(at.start());
        at.lead(1);
        const std::int64_t begin = at.source->position();
        for (int i = 0; i < 200; ++i) {
            messages.offer(at, at.draws.below(2'000));
        }
        REQUIRE(at.turn_until([&] { return at.store->end() == at.source->position(); }));
        (void)at.end_source();
        const std::size_t committed = 20 + at.draws.below(150);
        LogReader reader(at.hub(), *at.store, begin);
        const std::size_t cut_at = at.draws.below(committed);
        raft::Term term = 1;
        REQUIRE(at.turn_until([&] {
            at.turn();
            if (term == 1 && messages.read >= cut_at && at.store->is_still()) {
                cut_while_reading += reader.reads_files() ? 1 : 0;
                at.store->truncate(messages.ends[committed - 1]);
                ++term;
            } else if (term == 2 && at.store->is_still()) {
                at.lead(++term);  // other bytes where there were some before
                at.offer(1'000, 10);
            }
            (void)reader.poll(at.now, messages.ends[committed - 1], nullptr, 3,
                [&](std::span<const std::byte> message, std::int64_t position) {
                    return messages.on_message(message, position);
                });
            REQUIRE_FALSE(reader.error());
            return messages.read == committed && term == 3;
        }));
        const std::int64_t end = at.sync();
        std::size_t more = 0;
        REQUIRE(at.turn_until([&] {
            more += static_cast<std::size_t>(reader.poll(
                at.now, end, nullptr, 3, [](std::span<const std::byte>, std::int64_t) { return true; }));
            REQUIRE_FALSE(reader.error());
            return reader.position() == end;
        }));
        CHECK(more == 11);
        REQUIRE(at.turn_until([&] { return reader.close(); }));
    }
    CHECK(cut_while_reading > 50);
}

TEST_CASE("log reader: what it has read ahead comes at once, unless the log was cut since") {
    LogRig at;
    Messages messages;
    REQUIRE(at.start());
    at.lead(1);
    LogReader reader(at.hub(), *at.store, at.source->position());
    for (int i = 0; i < 4; ++i) {
        messages.offer(at, 100);
    }
    (void)at.sync();
    const std::int64_t end = at.end_source();
    for (int i = 0; i < 200; ++i) {
        at.turn();
        reader.read_ahead(at.now, end);
    }
    const auto read = [&](std::int64_t limit) {
        return reader.poll(
            at.now, limit, nullptr, 10, [&](std::span<const std::byte> message, std::int64_t position) {
                return messages.on_message(message, position);
            });
    };
    CHECK(read(messages.ends[1]) == 2);

    // Another leader's bytes take the place of the last two.
    at.store->truncate(messages.ends[1]);
    at.settle();
    at.lead(2);
    (void)at.sync();
    std::size_t length = 0;
    REQUIRE(at.turn_until([&] {
        return reader.poll(at.now, at.store->end(), nullptr, 1,
                   [&](std::span<const std::byte> message, std::int64_t) {
                       length = message.size();
                       return true;
                   }) > 0;
    }));
    CHECK(length == sbe::encoded_length<NewLeadershipTermEvent>);
    REQUIRE(at.turn_until([&] { return reader.close(); }));
}

}  // namespace cluster_log_tests
