#include <doctest/doctest.h>

#include "backup/verification.h"
#include "backup_rig.h"

namespace fulmar::backup::test {
namespace {

std::vector<Damage> damage_in(BackupRig& rig) {
    Verification verification(*rig.hub, rig.catalog);
    rig.run(verification);
    return verification.damage();
}

}  // namespace

TEST_CASE("the head that a restart finds is durable, so the members may be told of it") {
    for (int turns = 0; turns < 30; ++turns) {
        BackupRig rig;
        (void)rig.chain->append(rig.store_piece(2), 0);
        for (int turn = 0; turn < turns; ++turn) {
            rig.chain->poll({});
            rig.hub->poll(1);
        }
        rig.restart();
        CHECK(rig.disk.unsynced_names() == 0);
    }
}

TEST_CASE("a manifest counts only after a sync of its name has succeeded") {
    struct FailsOnce final : port::Storage {
        explicit FailsOnce(drivers::MemoryDisk& disk) : inner(disk, {}) {}
        bool submit(port::StorageRequest& request) override {
            if (request.op == port::StorageRequest::Op::kSyncDirectory && !std::exchange(has_failed, true)) {
                request.op = port::StorageRequest::Op::kSync;  // of no file
            }
            return inner.submit(request);
        }
        int poll(std::vector<port::StorageCompletion>& done, int limit) override {
            return inner.poll(done, limit);
        }
        [[nodiscard]] std::size_t under_way() const override { return inner.under_way(); }

        drivers::MemoryStorage inner;
        bool has_failed = false;
    };
    BackupRig rig;
    FailsOnce storage(rig.disk);
    archive::StorageHub hub(storage);
    ChainWriter chain(hub, rig.catalog, ChainWriter::Role::kRun);
    chain.set_facts(rig.facts);
    const auto ticket = chain.append(rig.store_piece(2), 0);
    for (Instant now; !chain.is_written(ticket); now = now + kRetryDelay) {
        REQUIRE(now < Instant{} + seconds(1000));
        chain.poll(now);
        hub.poll(1);
    }
    CHECK(storage.has_failed);
    CHECK(rig.disk.unsynced_names() == 0);
}

TEST_CASE("a power cut at any moment leaves a sound chain with every manifest that was written") {
    for (std::uint64_t turns = 0; turns < 60; ++turns) {
        BackupRig rig(UINT64_MAX, turns);
        rig.piece(2);
        const auto ticket = rig.chain->append(rig.store_piece(4), 0);
        for (std::uint64_t turn = 0; turn < turns; ++turn) {
            rig.chain->poll({});
            rig.hub->poll(1);
        }
        const bool was_written = rig.chain->is_written(ticket);
        rig.restart(true);
        REQUIRE(rig.catalog.head().number >= (was_written ? 2 : 1));
        if (rig.catalog.head().number == 1) {
            rig.piece(4);  // Its file is there already.
        }
        rig.piece(6);
        rig.restart(true);
        REQUIRE(rig.catalog.end() == after_index(6));
        REQUIRE(damage_in(rig).empty());
    }
}

TEST_CASE("a changed byte in a manifest is blamed on that manifest") {
    BackupRig rig;
    for (const std::uint64_t index : {1U, 2U, 3U, 4U}) {
        rig.piece(index);
    }
    const std::string name = manifest_name(2);
    Bytes bytes = rig.read(name);
    for (std::size_t at = 0; at < bytes.size(); at += 3) {
        bytes[at] ^= std::byte{1};
        rig.write(name, bytes);
        const auto load = rig.load();
        REQUIRE(load->faulty_name() == name);
        REQUIRE(load->catalog().end() == after_index(1));
        bytes[at] ^= std::byte{1};
    }
}

TEST_CASE("a manifest that is missing, moved or of another backup is named") {
    BackupRig rig;
    BackupRig other;
    other.facts.branches.front().id.low += 1;
    for (const std::uint64_t index : {1U, 2U, 3U}) {
        rig.piece(index);
        other.piece(index);
    }
    const std::string name = manifest_name(2);
    const auto fault = [&] { return rig.load()->error().value().message; };
    rig.write(name, other.read(name));
    CHECK(fault().starts_with(name + " does not belong to this backup, since it is of history"));
    rig.write(name, rig.read(manifest_name(3)));
    CHECK(fault().starts_with(name + " is out of place"));
    (void)rig.disk.remove(name);
    CHECK(fault().starts_with(name + " is missing"));
}

TEST_CASE("a piece must hold what its manifest says, even where all hashes fit") {
    BackupRig rig;
    Bytes log;
    add_frame(log, tick(2));
    rig.append(rig.store(Piece{.end = after_index(1), .term = 1}, log));
    CHECK(damage_in(rig).at(0).text.find("does not hold the log that") != std::string::npos);
}

TEST_CASE("a second backup in the directory is noticed without a lock") {
    BackupRig rig;
    rig.piece(1);
    Catalog stale = rig.catalog;
    ChainWriter second(*rig.hub, stale, ChainWriter::Role::kRun);
    (void)second.append(rig.store_piece(3), 0);
    rig.piece(2);
    for (; !second.error(); rig.hub->poll(8)) {
        REQUIRE(!second.is_idle());
        second.poll({});
    }
    CHECK(second.error().value().message.starts_with("another process has written " + manifest_name(2)));
    CHECK(rig.load()->catalog().end() == after_index(2));
}

TEST_CASE("a file that is abandoned or does not fit leaves nothing") {
    BackupRig rig(1000);
    NewFile abandoned(*rig.hub, "a.new", 500, NewFile::IfExists::kKeep);
    CHECK(abandoned.append(Bytes(100)));
    abandoned.abandon();
    rig.run(abandoned);
    CHECK(!abandoned.error());
    const Bytes bytes(2000);
    NewFile too_long(*rig.hub, "b.new", 500, NewFile::IfExists::kKeep);
    too_long.complete("b", bytes);
    rig.run(too_long);
    CHECK(too_long.error().value().code == ErrorCode::kStorageSpace);
    CHECK(rig.disk.list().empty());
}

}  // namespace fulmar::backup::test
