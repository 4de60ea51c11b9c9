#include <doctest/doctest.h>

#include "archive/checksum.h"
#include "backup/backup_reader.h"
#include "backup/member_snapshot_scan.h"
#include "backup_rig.h"
#include "cluster/log_messages.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/order/keeping_entries.h"
#include "sequencer/state/order_records_schema.h"

namespace fulmar::backup::test {
namespace {

Status scan_message(PieceScan& scan, const Bytes& message) {
    const std::int64_t at = scan.piece().end.position;
    return scan.take({at, at + kTickLength, message});
}

std::vector<std::uint64_t> read_indexes(BackupRig& rig, BackupReader& reader) {
    std::vector<std::uint64_t> indexes;
    for (; !reader.is_done(); rig.hub->poll(8)) {
        reader.poll();
        while (const auto message = reader.next()) {
            indexes.push_back(sbe::Decoder<sequencer::Tick>::decode(message->bytes)->get<"index">());
        }
    }
    return indexes;
}

/// A member's snapshot at position 4096 of term 3, whose order is at index 77.
Bytes member_snapshot_bytes() {
    Bytes file;
    const auto put = [&](auto value) {
        file.resize(file.size() + sizeof value);
        base::store_le(file.data(), file.size() - sizeof value, value);
    };
    put(std::uint64_t{0x74617473'5f6d6c66});
    put(std::uint32_t{1});
    put(std::uint32_t{8});
    for (const std::int64_t value : {4096, 3, 0}) {
        put(value);
    }
    const Bytes record = sequencer::encoded<sequencer::member_snapshot::SnapshotOrder>(0, [](auto& order) {
        order.template set<"index">(std::uint64_t{77}).template set<"timestamp">(std::int64_t{88});
    });
    put(static_cast<std::uint32_t>(record.size()));
    file.insert(file.end(), record.begin(), record.end());
    put(std::uint32_t{0});
    put(archive::crc32c(file));
    return file;
}

}  // namespace

TEST_CASE("fragments make one message, and the padding before it belongs to it") {
    Bytes log;
    add_frame(log, Bytes(64), 0, wire::FrameType::kPad);
    add_frame(log, Bytes(32, std::byte{1}), wire::flag::kBegin);
    add_frame(log, Bytes(5, std::byte{2}), wire::flag::kEnd);
    PieceMessages messages(1000, log);
    const LogMessage message = messages.next().value();
    CHECK(message.begin == 1000);
    CHECK(message.end == 1000 + std::ssize(log));
    CHECK(message.bytes.size() == 37);
    CHECK(message.bytes.back() == std::byte{2});
    CHECK(!messages.next());
    CHECK(!messages.error());
    for (std::size_t length = 1; length < log.size(); ++length) {
        PieceMessages cut(0, std::span(log).first(length));
        REQUIRE(!cut.next());
        REQUIRE(cut.error());
    }
    PieceMessages headless(0, std::span(log).last(64));
    CHECK(!headless.next());
    CHECK(headless.error().value().message == "the log holds a fragment out of place at position 0");
}

TEST_CASE("a message of another term or with another index does not continue the log") {
    PieceScan scan(after_index(4), 1, true);
    CHECK(scan_message(scan, tick(5, 2)).error().message == "position 256 has term 2 after term 1");
    CHECK(scan_message(scan, tick(6)).error().message == "position 256 has index 6 after index 4");
    CHECK(scan.piece().end == after_index(4));
    const Bytes new_term = sequencer::encoded<cluster::NewLeadershipTermEvent>(
        0, [](auto& event) { event.template set<"leadershipTermId">(std::int64_t{2}); });
    CHECK(scan_message(scan, new_term));
    CHECK(!scan_message(scan, new_term));
    CHECK(scan_message(scan, tick(5, 2)));
    CHECK(scan.piece().term == 2);
}

TEST_CASE("ticks are no news, and a withdrawal is recorded") {
    using sequencer::DropCause;
    PieceScan scan({}, 1, true);
    CHECK(scan_message(scan, tick(1)));
    CHECK(scan_message(scan, sequencer::released_entry({1, kSecond}, {})));
    CHECK(!scan.first_news_ns());
    const sequencer::KeptSnapshot kept{3, 2, after_index(1)};
    CHECK(scan_message(scan, sequencer::dropped_entry({1, kSecond}, kept, DropCause::kThinned)));
    CHECK(scan_message(scan, sequencer::dropped_entry({1, kSecond}, kept, DropCause::kWithdrawn)));
    CHECK(scan.first_news_ns() == kSecond);
    CHECK(scan.piece().withdrawn == std::vector<SnapshotKey>{{3, 2, 1}});
}

TEST_CASE("a reader stops at its limit, at a gap, and before a changed piece") {
    BackupRig rig;
    rig.piece(2);
    rig.piece(4);
    rig.append(Gap{after_index(4), after_index(6)});
    rig.piece(8);
    using Indexes = std::vector<std::uint64_t>;
    BackupReader part(*rig.hub, rig.catalog, kTickLength, 3 * kTickLength);
    CHECK(read_indexes(rig, part) == Indexes{2, 3});
    BackupReader all(*rig.hub, rig.catalog, 0);
    CHECK(read_indexes(rig, all) == Indexes{1, 2, 3, 4});
    CHECK(!all.error());
    CHECK(BackupReader(*rig.hub, rig.catalog, 5 * kTickLength).error());

    const std::string name = rig.catalog.pieces()[1].file.name;
    Bytes bytes = rig.read(name);
    bytes.back() ^= std::byte{1};
    rig.write(name, bytes);
    BackupReader damaged(*rig.hub, rig.catalog, 0);
    CHECK(read_indexes(rig, damaged) == Indexes{1, 2});
    CHECK(damaged.error().value().message.starts_with(name + " has been changed"));
}

TEST_CASE("a member's snapshot is accepted only whole and unchanged") {
    const auto scan_of = [](std::span<const std::byte> bytes) {
        MemberSnapshotScan scan(true);
        scan.add(bytes.first(bytes.size() / 3));
        scan.add(bytes.subspan(bytes.size() / 3));
        return scan.result();
    };
    Bytes file = member_snapshot_bytes();
    CHECK(scan_of(file).value() == MemberSnapshot{{}, {4096, 77, 88}, 3});
    for (std::size_t at = 0; at < file.size(); ++at) {
        REQUIRE(!scan_of(std::span(file).first(at)));
        file[at] ^= std::byte{4};
        REQUIRE(!scan_of(file));
        file[at] ^= std::byte{4};
    }
    file.emplace_back();
    CHECK(!scan_of(file));
}

}  // namespace fulmar::backup::test
