// Restores from a backup in memory: where the log is cut, what each directory gets, and what can go wrong.
#include "base/prng.h"
#include "cluster/command_schema.h"
#include "raft/given_up_disks.h"
#include "restore_rig.h"

using namespace fulmar;
using namespace fulmar::restore_test;

namespace {

constexpr raft::Term kNewTerm = cluster::branch_term(kFirstTerm, kDraw.term);

template <class T>
bool fails_with(const Result<T>& result, std::string_view words) {
    const bool is_so = !result && result.error().message.find(words) != std::string::npos;
    if (!is_so) {
        MESSAGE((result ? std::string("it has succeeded") : result.error().message));
    }
    return is_so;
}

/// A backup whose gateway writes batches of random messages. Some are longer than a frame.
struct Busy : MadeBackup {
    Busy() { append(order.opened("gateway")); }

    void write(int batches) {
        for (; batches > 0; --batches) {
            std::vector<std::string> texts(1 + draws.below(4));
            for (std::string& text : texts) {
                text.resize(draws.below(draws.chance(0.5) ? 9 : 1900), static_cast<char>(draws.next()));
            }
            append(order.batch(1, texts));
            for (std::size_t i = 0; i < texts.size(); ++i) {
                const std::size_t after = texts.size() - 1 - i;
                written[order.index() - after] = {
                    order.time_ns() - static_cast<std::int64_t>(after), texts[i]};
            }
        }
    }
    ApplicationSnapshot keep(sequencer::ApplicationId id, std::uint32_t version = 1) {
        ApplicationSnapshot snapshot = application_snapshot(id, version);
        write(2);
        append_entry(sequencer::kept_entry(stamp(), snapshot.kept));
        return snapshot;
    }
    void release(const Place& before) { append_entry(sequencer::released_entry(stamp(), before)); }
    [[nodiscard]] auto written_between(std::uint64_t after, std::uint64_t last) const {
        return std::map(written.upper_bound(after), written.upper_bound(last));
    }

    base::Prng draws{11};
    std::map<std::uint64_t, Found::Message> written;
};

std::vector<std::uint64_t> snapshot_indexes(const RestorePlan& plan) {
    std::vector<std::uint64_t> indexes;
    for (const ApplicationSnapshot& snapshot : plan.application_snapshots) {
        indexes.push_back(snapshot.kept.place.index);
    }
    return indexes;
}

void damage(MemoryDisk& disk, const std::string& name) {
    Bytes bytes = read_file(disk, name);
    bytes[bytes.size() / 2] ^= std::byte{1};
    write_file(disk, name, bytes);
}

}  // namespace

TEST_CASE("a restore to any index keeps exactly the order up to it, and changed bytes lie in the new term") {
    Busy made;
    for (int piece = 0; piece < 3; ++piece) {
        made.write(18);
        (void)made.member_snapshot();
        made.write(2);
        (void)made.end_piece();
    }
    REQUIRE(made.place().position > kShape.term_length);
    int within_batches = 0;
    for (std::uint64_t index = 1; index <= made.order.index(); index += 1 + made.draws.below(3)) {
        CAPTURE(index);
        MemoryDisk disk;
        REQUIRE(restore_onto(made, {.to = number(index)}, {&disk}));
        const Found found(disk);
        REQUIRE(!found.error);
        CHECK(found.state.order().index() == index);
        CHECK(found.messages == made.written_between(0, index));
        CHECK(found.facts->terms.last() == raft::TermEntry{kNewTerm, found.branches.back().position});
        CHECK(found.branches.back().id == kDraw.history);
        CHECK(found.branches.back().cause == cluster::BranchCause::kRestored);
        CHECK(found.state.claims().branches().back().place.index == index);
        const bool is_within = made.written.contains(index) && made.written.contains(index + 1) &&
                               made.written[index + 1].time_ns == made.written[index].time_ns + 1;
        CHECK(found.terms_after_branch == std::vector<std::int64_t>(is_within ? 1 : 0, kNewTerm));
        within_batches += is_within ? 1 : 0;
    }
    CHECK(within_batches > 10);
}

TEST_CASE("a restore to a time keeps the last index that is not later") {
    Busy made;
    made.write(6);
    (void)made.member_snapshot();
    (void)made.end_piece();
    made.write(6);
    (void)made.end_piece();
    for (const auto& [index, message] : made.written) {
        CHECK(plan_of(made, {.to = time_of(message.time_ns)})->cut.place.index == index);
        CHECK(plan_of(made, {.to = time_of(message.time_ns - 1)})->cut.place.index == index - 1);
    }
    CHECK(fails_with(plan_of(made, {.to = time_of(kFirstTime - 1)}), "nothing had happened"));
    CHECK(
        fails_with(plan_of(made, {.to = time_of(made.order.time_ns() + 1)}), "cannot be restored to 2027-"));
}

TEST_CASE("the members get equal logs and disks of their own, and the old disks are given up") {
    Busy made;
    made.write(40);
    (void)made.end_piece();
    std::array<MemoryDisk, 3> disks;
    REQUIRE(restore_onto(made, {.to = kEnd}, {&disks[0], &disks[1], &disks[2]}));
    const Found first(disks[0]);
    for (raft::MemberId id = 0; id < 3; ++id) {
        const Found found(disks[static_cast<std::size_t>(id)]);
        CHECK(found.log == first.log);
        const raft::Membership& members = found.facts->memberships.back().membership;
        CHECK(members.voters() == 3);
        CHECK(members.names_disks());
        CHECK(members.is_voter(id, found.own_disk));
        CHECK(raft::is_given_up(members, kOldDisk));
    }
    CHECK(first.messages == made.written);
}

TEST_CASE("a restore uses the newest snapshots up to its index, and keeps the log that they need") {
    Busy made;
    made.add_application(1, "engine");
    made.write(5);
    const Place early = made.place();
    (void)made.member_snapshot();
    const ApplicationSnapshot oldest = made.keep(1);
    const Place middle = made.place();
    const std::string middle_name = made.member_snapshot();
    const ApplicationSnapshot older = made.keep(1);
    made.release(middle);
    // It lies after an entry without an index, and the log lists it only later.
    made.append(sequencer::retired_entry(made.stamp(), "nobody"));
    const ApplicationSnapshot newest = made.application_snapshot(1);
    made.write(3);
    made.append_entry(sequencer::kept_entry(made.stamp(), newest.kept));
    (void)made.end_piece();
    const std::uint64_t index = newest.kept.place.index;
    RestoreRequest request{.to = number(index)};

    SUBCASE("the log lists them after the new history begins") {
        MemoryDisk disk;
        REQUIRE(restore_onto(made, request, {&disk}));
        const Found found(disk);
        CHECK(found.log_begin == middle.position);
        CHECK(found.messages == made.written_between(middle.index, index));
        CHECK(found.state.claims().find("engine")->snapshots == std::vector{older.kept, newest.kept});
        CHECK(found.state.claims().released() == middle);
        CHECK(read_file(disk, newest.kept.file_name()) == read_file(made.disk, newest.file.name));
        CHECK(!has_file(disk, oldest.kept.file_name()));
    }
    SUBCASE("one after the index is not used") {
        CHECK(snapshot_indexes(*plan_of(made, {.to = number(index - 1)})).back() == older.kept.place.index);
    }
    SUBCASE("one that was withdrawn later is not used, and the log reaches back to the one before") {
        made.write(1);
        (void)made.end_piece({SnapshotKey::of(newest.kept), SnapshotKey::of(older.kept)});
        const auto plan = plan_of(made, request);
        CHECK(snapshot_indexes(*plan) == std::vector{oldest.kept.place.index});
        CHECK(plan->begin == early);
    }
    SUBCASE("a damaged one is named, and can be skipped") {
        damage(made.disk, newest.file.name);
        MemoryDisk disk;
        CHECK(fails_with(restore_onto(made, request, {&disk}), "--skip " + newest.file.name));
        request.skipped = {newest.file.name};
        REQUIRE(restore_onto(made, request, {&disk}));
        CHECK(Found(disk).state.claims().find("engine")->snapshots == std::vector{older.kept});
        request.skipped = {"other"};
        CHECK(fails_with(plan_of(made, request), "no snapshot named 'other'"));
    }
    SUBCASE("so can a member's") {
        damage(made.disk, middle_name);
        CHECK(fails_with(plan_of(made, request), "--skip " + middle_name));
        request.skipped = {middle_name};
        CHECK(plan_of(made, request)->begin == early);
    }
    SUBCASE("the operator may keep more of the log") {
        request.from = number(1);
        CHECK(plan_of(made, request)->begin.position == 0);
    }
}

TEST_CASE("the restored log has a claim for each backup that the old members knew") {
    MadeBackup made;
    const auto report = [&](const std::string& name) {
        made.append_entry(cluster::encode_backup_claims(std::array{cluster::BackupClaim{name}}));
    };
    made.append(made.order.tick());
    (void)made.end_piece();
    report("former");
    report("nightly");
    constexpr std::string_view kFormer = "former";
    made.append_entry(sequencer::encoded<cluster::BackupRetired>(
        kFormer.size(), [&](auto& entry) { entry.template data<"name">(kFormer); }));
    (void)made.end_piece();
    // The first cut lies before the backup began.
    for (const Bound& to : {number(1), kEnd}) {
        MemoryDisk disk;
        REQUIRE(restore_onto(made, {.to = to}, {&disk}));
        const Found found(disk);
        std::vector<cluster::BackupClaim> claims;
        PieceMessages messages(found.log_begin, found.log);
        while (const auto message = messages.next()) {
            if (message->begin > found.branches.back().position) {
                std::ranges::copy(cluster::decode_backup_claims(message->bytes), std::back_inserter(claims));
            }
        }
        CHECK(claims == std::vector<cluster::BackupClaim>{{"nightly", 0, kDraw.time_ns}});
    }
}

TEST_CASE("each version that had a snapshot keeps one") {
    Busy made;
    made.add_application(1, "engine");
    const Place before = made.place();
    (void)made.member_snapshot();
    const ApplicationSnapshot first = made.keep(1, 1);
    (void)made.member_snapshot();
    const ApplicationSnapshot second = made.keep(1, 2);
    (void)made.end_piece();
    const auto plan = plan_of(made, {.to = kEnd, .from = kEnd});
    CHECK(plan->begin == before);
    CHECK(snapshot_indexes(*plan) == std::vector{first.kept.place.index, second.kept.place.index});
}

TEST_CASE("after a gap, a required application needs a snapshot, and others get a warning") {
    Busy made;
    made.append(made.order.opened("legacy", sequencer::SourceKind::kGroup));
    made.add_application(1, "engine");
    made.add_application(2, "viewer", false);
    (void)made.end_piece();
    const std::uint64_t before_gap = made.order.index();
    made.write(3);
    made.end_with_gap();
    (void)made.member_snapshot();
    made.write(3);
    const std::uint64_t early = made.order.index();
    made.write(1);
    (void)made.keep(1);
    (void)made.end_piece();

    CHECK(plan_of(made, {.to = number(before_gap)})->warnings.empty());
    CHECK(fails_with(plan_of(made, {.to = number(before_gap + 1)}), "or from the beginning to index 4"));
    CHECK(fails_with(plan_of(made, {.to = number(early)}), "--without engine"));
    CHECK(plan_of(made, {.to = number(early), .without = {"engine"}})->warnings.size() == 3);
    const auto plan = plan_of(made, {.to = kEnd});
    REQUIRE(plan->warnings.size() == 2);
    CHECK(plan->warnings[0].starts_with("'viewer' has no usable snapshot"));
    CHECK(plan->warnings[1].starts_with("'legacy' has never registered with the members"));
    CHECK(fails_with(plan_of(made, {.to = number(made.order.index() + 1)}), "`fulmar backup list`"));
    CHECK(fails_with(plan_of(made, {.to = number(UINT64_MAX)}), "`fulmar backup list`"));
    CHECK(fails_with(plan_of(made, {.to = number(0)}), "nothing had happened"));
}

TEST_CASE("a restore warns of a snapshot that may have been withdrawn in a later gap") {
    using sequencer::DropCause;
    for (const DropCause cause : {DropCause::kThinned, DropCause::kWithdrawn}) {
        Busy made;
        made.add_application(1, "engine");
        (void)made.keep(1);
        const ApplicationSnapshot dropped = made.keep(1);
        (void)made.end_piece();
        const RestoreRequest request{.to = number(made.order.index())};
        made.append_entry(sequencer::dropped_entry(made.stamp(), dropped.kept, cause));
        made.end_with_gap();
        const std::string after_gap = made.member_snapshot();
        const std::vector<std::string> warnings = plan_of(made, request)->warnings;
        REQUIRE(warnings.size() == (cause == DropCause::kWithdrawn ? 1 : 0));
        CHECK((warnings.empty() || warnings[0].ends_with("--skip " + dropped.file.name)));
        damage(made.disk, after_gap);
        const std::vector<std::string> unknown = plan_of(made, request)->warnings;
        REQUIRE(unknown.size() == 2);
        CHECK(unknown[0].starts_with("a snapshot that is used here may have been withdrawn"));
        CHECK(unknown[1].starts_with("limits on gateways"));
    }
}

TEST_CASE("a restore keeps the latest limits that the backup has") {
    Busy made;
    const auto limit = [&made](std::string_view name, std::string_view application, std::int64_t rate) {
        made.append_entry(sequencer::limited_entry(made.stamp(), name, application, rate));
    };
    limit("kept", "", 5);
    limit("lowered", "", 9);
    limit("lifted", "", 7);
    const RestoreRequest request{.to = number(made.order.index())};
    limit("lowered", "", 1);
    limit("removed", "", 3);
    limit("lifted", "", sequencer::kNoLimit);
    (void)made.end_piece();
    SUBCASE("the log has them all") {}
    SUBCASE("a member's snapshot has some") {
        (void)made.member_snapshot();
    }
    limit("removed", "", sequencer::kNoLimit);
    limit("tenant", "bank", 0);
    const std::string last = made.end_piece();

    MemoryDisk disk;
    REQUIRE(restore_onto(made, request, {&disk}));
    const sequencer::Claims::Limits latest{{{"kept", ""}, 5}, {{"lowered", ""}, 1}, {{"tenant", "bank"}, 0}};
    CHECK(Found(disk).state.claims().limits() == latest);
    CHECK(plan_of(made, request)->warnings.empty());
    CHECK(plan_of(made, {.to = kEnd})->later_limits.empty());

    damage(made.disk, last);
    CHECK(plan_of(made, request)->warnings.at(0).starts_with("limits on gateways may be older"));
    CHECK(plan_of(made, request)->later_limits.at({"lowered", ""}) == 1);
}

TEST_CASE("an entry without an index belongs to the index after it") {
    Busy made;
    made.add_application(1, "engine");
    made.append_entry(sequencer::retired_entry(made.stamp(), "engine"));
    (void)made.end_piece();
    for (const bool is_retired : {false, true}) {
        MemoryDisk disk;
        REQUIRE(restore_onto(made, {.to = number(made.order.index() - (is_retired ? 0 : 1))}, {&disk}));
        CHECK(Found(disk).state.claims().is_retired("engine") == is_retired);
    }
}

TEST_CASE("a changed or missing piece stops a restore only if the restore needs it") {
    Busy made;
    made.write(3);
    (void)made.end_piece();
    const std::uint64_t sound = made.order.index();
    made.write(3);
    const std::string name = made.end_piece();
    MemoryDisk disk;
    damage(made.disk, name);
    CHECK(fails_with(restore_onto(made, {.to = number(sound + 1)}, {&disk}), name + " has been changed"));
    REQUIRE(made.disk.remove(name) == MemoryDisk::Code::kOk);
    CHECK(fails_with(restore_onto(made, {.to = kEnd}, {&disk}), name + " is missing"));
    CHECK(disk.list().empty());
    CHECK(restore_onto(made, {.to = number(sound)}, {&disk}));
}

TEST_CASE("no directory is touched if one of them is not empty or has no room") {
    Busy made;
    made.write(3);
    (void)made.end_piece();
    MemoryDisk empty;
    MemoryDisk used;
    write_file(used, "member.vote", Bytes(1));
    MemoryDisk small(kShape.segment_length);
    CHECK(fails_with(restore_onto(made, {.to = kEnd}, {&empty, &used}), "into dir1: it is not empty"));
    CHECK(fails_with(restore_onto(made, {.to = kEnd}, {&empty, &small}), "into dir1: its disk has room for"));
    CHECK(empty.list().empty());
    CHECK(used.list().size() == 1);
}

TEST_CASE("a disk that fills at any time leaves a directory that is refused, and can be restored again") {
    Busy made;
    made.add_application(1, "engine");
    (void)made.member_snapshot();
    (void)made.keep(1);
    made.write(35);
    (void)made.end_piece();
    int failures = 0;
    for (int full_at = 0;; full_at += 1 + full_at / 8) {
        CAPTURE(full_at);
        MemoryDisk disk(2 * room_for(*plan_of(made, {.to = kEnd})));
        const Status restored = restore_onto(made, {.to = kEnd}, {&disk}, 1'000'000, kDraw, [&](int turn) {
            if (turn >= full_at && disk.free_space() > 0 && has_file(disk, cluster::kUnfinishedRestoreName)) {
                write_file(disk, "filler" + std::to_string(turn), Bytes(disk.free_space()));
            }
        });
        if (restored) {
            CHECK(Found(disk).messages == made.written);
            break;
        }
        ++failures;
        CHECK(fails_with(restored, "into dir0: its disk is full"));
        CHECK(Found(disk).error);
        REQUIRE(restore_onto(made, {.to = kEnd}, {&disk}));
        CHECK(Found(disk).messages == made.written);
    }
    CHECK(failures > 5);
}

TEST_CASE(
    "after a power cut at any time, a directory is empty, refused or complete, and can be restored again") {
    Busy made;
    made.add_application(1, "engine");
    (void)made.member_snapshot();
    const ApplicationSnapshot snapshot = made.keep(1);
    made.write(35);
    (void)made.end_piece();
    int refusals = 0;
    for (int turns = 0;; turns += 1 + turns / 40) {
        CAPTURE(turns);
        MemoryDisk disk;
        const bool has_ended = restore_onto(made, {.to = kEnd}, {&disk}, turns).has_value();
        disk.power_cut({.torn = true}, made.draws);
        if (has_file(disk, cluster::kUnfinishedRestoreName) || disk.list().empty()) {
            REQUIRE(!has_ended);
            refusals += disk.list().empty() ? 0 : 1;
            CHECK((disk.list().empty() || Found(disk).error));
            REQUIRE(restore_onto(made, {.to = kEnd}, {&disk}));
        }
        CHECK(Found(disk).messages == made.written);
        CHECK(read_file(disk, snapshot.kept.file_name()) == read_file(made.disk, snapshot.file.name));
        if (has_ended) {
            break;
        }
    }
    CHECK(refusals > 10);
}

TEST_CASE("a restore into the batch that an earlier restore has shortened branches where that one did") {
    Busy made;
    made.append(made.order.batch(1, {"a", "b", "c"}));
    (void)made.end_piece();
    MemoryDisk first_disk;
    REQUIRE(restore_onto(made, {.to = number(3)}, {&first_disk}));
    const Found first(first_disk);
    MadeBackup again;
    again.facts.branches = first.branches;
    again.adopt(first.log, {first.facts->end, 3, first.state.order().time_ns()});
    for (const std::uint64_t index : {2U, 3U}) {
        MemoryDisk disk;
        REQUIRE(
            restore_onto(again, {.to = number(index)}, {&disk}, 1'000'000, {.term = 1, .history = {8, 8}}));
        const Found found(disk);
        CHECK(found.state.order().index() == index);
        REQUIRE(found.branches.size() == 2);
        CHECK(found.branches.back().position == first.branches.back().position);
        CHECK(found.terms_after_branch == std::vector{found.facts->terms.last_term()});
    }
}

TEST_CASE("a plain cluster is restored to the last message that ends by a position or a time") {
    MadeBackup made(false);
    std::vector<std::int64_t> ends;
    for (std::int64_t i = 0; i < 4; ++i) {
        made.append(sequencer::encoded<cluster::Command>(
            0, [&](auto& command) { command.template set<"timestamp">(kFirstTime + 10 * i); }));
        ends.push_back(made.place().position);
    }
    (void)made.end_piece();
    CHECK(plan_of(made, {.to = number(static_cast<std::uint64_t>(ends[1]))})->cut.place.position == ends[1]);
    CHECK(plan_of(made, {.to = number(static_cast<std::uint64_t>(ends[2] - 1))})->cut.place ==
          Place{ends[1], 0, kFirstTime + 10});
    CHECK(fails_with(plan_of(made, {.to = number(static_cast<std::uint64_t>(ends[3] + 1))}), "to position"));
    CutSearch search(made.facts, time_of(kFirstTime + 29), 0);
    const Bytes piece = read_file(made.disk, made.catalog.pieces().front().file.name);
    for (PieceMessages messages(0, piece); !search.is_found();) {
        REQUIRE(search.take(*messages.next()));
    }
    CHECK(search.cut().place.position == ends[2]);
}
