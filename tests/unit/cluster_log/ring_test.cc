// A log with a write-ahead ring: what a commit costs, and what a start makes of the ring.
#include <string>

#include "archive/start_up.h"
#include "cluster_log/ring_format.h"
#include "log_rig.h"
#include "tests/unit/golden.h"

namespace cluster_log_tests {

using namespace fulmar;
using namespace fulmar::cluster;
using namespace fulmar::cluster::test;

namespace {

class RingRig : public LogRig {
  public:
    explicit RingRig(std::uint64_t space = 64 << 20) : LogRig(1, space) {}

    /// Leads, and returns when the ring is in use and the segments hold the term's event durably.
    void lead_with_ring(raft::Term term = 1) {
        lead(term);
        sync();
        store->use_ring();
        REQUIRE(turn_until([&] { return store->has_ring(); }));
    }
    /// Returns the end of each commit.
    std::vector<std::int64_t> commit(int count, std::size_t length = 100) {
        std::vector<std::int64_t> ends;
        for (int i = 0; i < count; ++i) {
            offer(length);
            ends.push_back(sync());
        }
        return ends;
    }

    [[nodiscard]] std::vector<std::byte> content(std::string_view name) {
        const auto opened = disk.open(std::string(name));
        REQUIRE(opened.code == drivers::MemoryDisk::Code::kOk);
        std::vector<std::byte> bytes(disk.length(opened.file));
        (void)disk.read(opened.file, 0, bytes);
        disk.close(opened.file);
        return bytes;
    }
    void put(std::string_view name, std::span<const std::byte> bytes) {
        (void)disk.remove(std::string(name));
        const auto file = disk.create(std::string(name), bytes.size()).file;
        REQUIRE(disk.write(file, 0, bytes) == drivers::MemoryDisk::Code::kOk);
        disk.close(file);
    }
    void spoil_record(std::size_t number) {
        std::vector<std::byte> ring = content(kRingFileName);
        ring.at(number * kRingRecordLength + kRingHeaderLength + 50) ^= std::byte{1};
        put(kRingFileName, ring);
    }
    /// The releases before the ring open a catalog only if this is 3.
    [[nodiscard]] int catalog_format() {
        return base::load_le<std::int32_t>(content(archive::kCatalogFileName).data(), 0) >> 16;
    }
    [[nodiscard]] bool has_file(std::string_view name) const {
        return std::ranges::any_of(disk.list(), [name](const auto& entry) { return entry.name == name; });
    }
    [[nodiscard]] bool is_refused_for(std::string_view words) {
        return !start() && error().find(words) != std::string::npos;
    }
};

}  // namespace

TEST_CASE("log ring: a commit is one flush, and survives a power cut that takes it from the segments") {
    RingRig at;
    REQUIRE(at.start());
    at.lead_with_ring();
    const std::uint64_t before = at.disk.flushes();
    const std::int64_t end = at.commit(5).back();
    CHECK(at.disk.flushes() - before == 5);
    at.power_cut(false);
    REQUIRE(at.start());
    CHECK(at.opening->facts().end == end);
    CHECK(at.opening->notes().back().starts_with("member.ring: took 800 bytes"));
    // The segments have it now.
    at.power_cut(false);
    REQUIRE(at.disk.remove(std::string(kRingFileName)) == drivers::MemoryDisk::Code::kOk);
    REQUIRE(at.start());
    CHECK(at.opening->facts().end == end);
}

TEST_CASE("log ring: it is made only when asked for, and never for a log in memory") {
    for (const bool in_memory : {false, true}) {
        RingRig at;
        at.options.durability = in_memory ? raft::Durability::kMemory : raft::Durability::kQuorum;
        REQUIRE(at.start());
        if (in_memory) {
            at.store->use_ring();
        }
        at.lead(1);
        at.commit(2);
        CHECK_FALSE(at.has_file(kRingFileName));
        CHECK(at.catalog_format() == 3);
    }
}

TEST_CASE("log ring: the segments are synced after the interval, and for a long batch at once") {
    RingRig at;
    REQUIRE(at.start());
    at.lead_with_ring();
    std::int64_t end = 0;
    SUBCASE("interval") {
        end = at.commit(1).back();
        at.now = at.now + at.options.sync_interval;
        int turns = 0;
        at.turn_until([&] { return ++turns == 100; });
    }
    SUBCASE("long batch") {
        at.offer(8'000, 3);
        end = at.sync();
    }
    at.power_cut(false);
    at.put(kRingFileName, std::vector<std::byte>(ring_length(at.options.segment_length)));
    REQUIRE(at.start());
    CHECK(at.opening->facts().end == end);
}

TEST_CASE("log ring: a bad last record is torn, and one that a later record calls durable is damage") {
    RingRig at;
    REQUIRE(at.start());
    at.lead_with_ring();
    const std::vector<std::int64_t> ends = at.commit(3);
    at.power_cut(false);
    SUBCASE("the last") {
        at.spoil_record(2);
        REQUIRE(at.start());
        CHECK(at.opening->facts().end == ends[1]);
    }
    SUBCASE("the one before") {
        at.spoil_record(1);
        CHECK(at.is_refused_for(
            "the cluster's log is damaged: member.ring says that the log was durable up to " +
            std::to_string(ends[1])));
        CHECK(at.is_refused_for("is damaged"));
    }
    SUBCASE("the file is gone") {
        REQUIRE(at.disk.remove(std::string(kRingFileName)) == drivers::MemoryDisk::Code::kOk);
        CHECK(at.is_refused_for("cannot read member.ring"));
    }
    SUBCASE("the file is another member's") {
        RingRig other;
        other.now = other.now + microseconds(1);
        REQUIRE(other.start());
        other.lead_with_ring();
        at.put(kRingFileName, other.content(kRingFileName));
        CHECK(at.is_refused_for("is of another member"));
    }
    SUBCASE("the file is overwritten") {
        at.put(kRingFileName, std::vector(at.content(kRingFileName).size(), std::byte{0x5a}));
        CHECK(at.is_refused_for("member.ring was overwritten"));
    }
    SUBCASE("the file is short") {
        at.put(kRingFileName, std::span<const std::byte>(at.content(kRingFileName)).first(kRingRecordLength));
        CHECK(at.is_refused_for("member.ring has 4096 bytes"));
    }
}

TEST_CASE("log ring: a last record that the disk misreads once is not taken for a torn one") {
    class Misreading final : public port::Storage {
      public:
        explicit Misreading(drivers::MemoryDisk& disk) : inner_(disk, {}) {}
        bool submit(port::StorageRequest& request) override {
            into_ = request.into;
            return inner_.submit(request);
        }
        int poll(std::vector<port::StorageCompletion>& completions, int limit) override {
            const int count = inner_.poll(completions, limit);
            if (count > 0 && !into_.empty() && reads++ == 0) {
                into_[kRingHeaderLength] ^= std::byte{1};
            }
            return count;
        }
        [[nodiscard]] std::size_t under_way() const override { return inner_.under_way(); }

        int reads = 0;

      private:
        drivers::MemoryStorage inner_;
        std::span<std::byte> into_;
    };
    RingRig at;
    REQUIRE(at.start());
    at.lead_with_ring();
    const archive::SegmentShape shape = at.store->shape();
    const std::int64_t begin = at.store->end();
    const std::int64_t end = at.commit(1).back();
    at.power_cut(false);

    Misreading storage(at.disk);
    archive::StorageHub hub(storage);
    RingReading reading(
        hub, shape, archive::Catalog::open(at.content(archive::kCatalogFileName))->ring_generation());
    for (reading.poll(); !reading.is_done(); reading.poll()) {
        (void)hub.poll(1);
    }
    CHECK(storage.reads == 2);
    CHECK(reading.tail_after(begin)->end() == end);
}

TEST_CASE("log ring: a snapshot that lies behind the segments keeps the commands after it") {
    RingRig at;
    REQUIRE(at.start());
    at.lead_with_ring();
    const std::vector<std::int64_t> ends = at.commit(4);
    at.power_cut(false);
    REQUIRE(at.start({.position = ends[1], .term = 1, .membership = members(0)}));
    CHECK(at.opening->facts().end == ends[3]);
    CHECK(at.store->begin_position() == 0);
}

TEST_CASE("log ring: what was cut does not come back") {
    RingRig at;
    REQUIRE(at.start());
    at.lead_with_ring();
    const std::vector<std::int64_t> ends = at.commit(6);
    at.end_source();
    at.store->truncate(ends[0]);
    at.settle();
    REQUIRE(at.turn_until([&] { return at.store->has_ring(); }));
    at.lead(2);
    const std::int64_t end = at.sync();
    at.power_cut(false);
    REQUIRE(at.start());
    CHECK(at.opening->facts().end == end);
    CHECK(at.opening->facts().terms.last_term() == 2);
}

TEST_CASE("log ring: older builds and archives refuse the directory until it is closed") {
    RingRig at;
    REQUIRE(at.start());
    at.lead_with_ring();
    at.commit(1);
    at.power_cut(false);
    CHECK(at.catalog_format() != 3);
    {
        drivers::MemoryStorage storage(at.disk, {});
        archive::StorageHub hub(storage);
        archive::StartUp start_up(hub, {});
        while (!start_up.is_done()) {
            (void)start_up.poll(at.now);
        }
        REQUIRE(start_up.error());
        CHECK(start_up.error()->message.find("member.ring") != std::string::npos);
    }
    REQUIRE(at.start());
    at.lead_with_ring(2);
    const std::int64_t end = at.commit(2).back();
    at.store->close();
    REQUIRE(at.turn_until([&] { return at.store->is_closed(); }));
    CHECK(at.storage->under_way() == 0);
    at.power_cut(false);
    CHECK(at.catalog_format() == 3);
    REQUIRE(at.disk.remove(std::string(kRingFileName)) == drivers::MemoryDisk::Code::kOk);
    REQUIRE(at.start());
    CHECK(at.opening->facts().end == end);
}

TEST_CASE("log ring: without room for it the log goes on, says so, and makes it later") {
    RingRig at(4 << 20);
    REQUIRE(at.start());
    at.lead(1);
    at.put("other", std::vector<std::byte>(at.disk.free_space() - 10'000));
    at.disk.sync_directory();
    at.store->use_ring();
    std::optional<Error> trouble;
    REQUIRE(at.turn_until([&] { return (trouble = at.store->take_ring_trouble()).has_value(); }));
    CHECK(trouble->code == ErrorCode::kStorageSpace);
    at.commit(3);
    CHECK_FALSE(at.has_file(kRingFileName));
    CHECK(at.catalog_format() == 3);

    REQUIRE(at.disk.remove("other") == drivers::MemoryDisk::Code::kOk);
    at.disk.sync_directory();
    at.now = at.now + seconds(10);
    CHECK(at.turn_until([&] { return at.store->has_ring(); }));
}

TEST_CASE("log ring: a close does not wait until it is made") {
    RingRig at;
    at.options.segment_length = 4 << 20;
    REQUIRE(at.start());
    at.store->use_ring();
    REQUIRE(at.turn_until([&] { return at.has_file(kRingFileName); }));
    at.store->close();
    REQUIRE(at.turn_until([&] { return at.store->is_closed(); }));
    CHECK_FALSE(at.has_file(kRingFileName));
    CHECK_FALSE(at.store->take_ring_trouble());
}

TEST_CASE("log ring: a failed sync of the directory ends the log, also if the ring asked for it") {
    RingRig at;
    REQUIRE(at.start());
    at.storage->failing = port::StorageRequest::Op::kSyncDirectory;
    at.store->use_ring();
    REQUIRE(at.turn_until([&] { return at.store->error().has_value(); }));
    CHECK_FALSE(at.store->has_ring());
}

TEST_CASE("log ring: a failed sync makes nothing durable") {
    RingRig at;
    REQUIRE(at.start());
    at.lead_with_ring();
    const std::int64_t durable = at.commit(1).back();
    at.storage->failing = port::StorageRequest::Op::kSync;
    at.offer(100);
    REQUIRE(at.turn_until([&] { return at.store->error().has_value(); }));
    CHECK(at.store->error()->message.find("cannot write member.ring") != std::string::npos);
    CHECK(at.store->durable() == durable);
    at.store->close();
    CHECK(at.turn_until([&] { return at.store->is_closed(); }));
}

TEST_CASE("log ring: the stored sample opens whole") {
    RingRig at;
    at.options.segment_length = 64 * 1024;
    const std::map<std::string, std::size_t> lengths{{"archive.catalog", 1 << 20}, {"member.vote", 8192},
        {"member.ring", 65'536}, {"0-0.rec", 65'536}, {"0-0.crc", 4096}};
    for (const auto& [name, length] : lengths) {
        std::string stored = fulmar::test::read_golden("ring/" + name);
        stored.resize(length);
        at.put(name, std::as_bytes(std::span(stored)));
    }
    const std::vector<std::byte> ring = at.content(kRingFileName);
    CHECK(read_ring_record(std::span(ring).first<kRingRecordLength>()) ==
          RingHeader{.generation = 1001, .position = 352, .durable = 352, .length = 160});
    REQUIRE(at.start());
    CHECK(at.opening->notes().back() == "member.ring: took 5312 bytes that the segments lacked, up to 5664");
    CHECK(at.opening->facts().end == 5664);
    CHECK(at.opening->facts().terms.last_term() == 2);
}

TEST_CASE("log ring: a restart after a lost sync takes the commits from the ring, and not from the cache") {
    RingRig at;
    REQUIRE(at.start());
    at.lead_with_ring();
    const std::int64_t end = at.commit(20, 1000).back();
    at.stop();
    const auto segment = at.disk.open(archive::segment_name(0, 0)).file;
    at.disk.lose_sync(segment, at.draws);
    at.disk.close(segment);
    REQUIRE(at.start());
    at.power_cut(false);
    REQUIRE_MESSAGE(at.start(), at.error());
    CHECK(at.opening->facts().end == end);
}

TEST_CASE("log ring: a start on a disk that still fails never advises to empty the directory") {
    bool has_started = false;
    for (int sound_syncs = 0; !has_started; ++sound_syncs) {
        RingRig at;
        REQUIRE(at.start());
        at.lead_with_ring();
        const std::int64_t end = at.commit(3).back();
        at.stop();
        {
            WatchedStorage storage(at.disk, 1);
            archive::StorageHub hub(storage);
            LogOpening opening(hub, {.options = at.options, .begin = {}, .fresh_disk = kDisk});
            for (; !opening.is_done(); opening.poll(at.now)) {
                if (storage.counts[WatchedStorage::Op::kSync] > sound_syncs) {
                    storage.failing = WatchedStorage::Op::kSync;
                }
                (void)hub.poll(1);
            }
            has_started = !opening.error();
            const std::string said = opening.error().value_or(Error{}).message;
            CHECK_MESSAGE(said.find("empty") == std::string::npos, said);
        }
        REQUIRE(at.start());
        CHECK(at.opening->facts().end == end);
    }
}

}  // namespace cluster_log_tests
