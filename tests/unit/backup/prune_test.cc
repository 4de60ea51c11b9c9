#include "backup/prune.h"

#include <doctest/doctest.h>

#include "backup/verification.h"
#include "backup_rig.h"

namespace fulmar::backup::test {
namespace {

constexpr PruneLimits kAsMuchAsPossible{.length_max = 0};

/// Members' snapshots are at 10, 20 and 30, and those of application 1 at 15 and 25. The log ends at 35.
void fill(BackupRig& rig) {
    rig.add_application(1);
    for (std::uint64_t index = 5; index <= 35; index += 5) {
        rig.piece(index);
        if (index % 10 == 0) {
            rig.member_snapshot(index);
        } else if (index == 15 || index == 25) {
            rig.application_snapshot(1, index);
        }
    }
}

std::uint64_t restorable_from(const BackupRig& rig, const PruneLimits& limits) {
    return plan_prune(rig.catalog, limits).restorable_from.value().index;
}

}  // namespace

TEST_CASE("pruning keeps the member's snapshot before the application's") {
    BackupRig rig;
    fill(rig);
    const PrunePlan plan = plan_prune(rig.catalog, kAsMuchAsPossible);
    CHECK(plan.pruning.value().end == after_index(20));
    CHECK(plan.restorable_from == after_index(25));
    CHECK(plan.held_by == "app1");
    CHECK(restorable_from(rig, {.keep_from_ns = 14 * kSecond}) == 0);
    CHECK(restorable_from(rig, {.keep_from_ns = 24 * kSecond}) == 15);
    CHECK(restorable_from(rig, {.keep_from_ns = 25 * kSecond}) == 25);
    CHECK(restorable_from(rig, {.length_max = plan_prune(rig.catalog, {}).length_left - 1}) == 15);
}

TEST_CASE("what holds the log depends on the applications") {
    BackupRig rig;
    fill(rig);
    std::uint64_t expected = 0;
    Piece last = std::get<Piece>(rig.store_piece(40));
    SUBCASE("a withdrawn snapshot does not count") {
        last.withdrawn = {{1, 0, 25}};
        expected = 15;
    }
    SUBCASE("one without a snapshot needs its first index") {
        rig.add_application(2, 12);
        expected = 15;
    }
    SUBCASE("one that takes no snapshots keeps its only start") {
        rig.add_application(2, 12);
        rig.facts.applications.back().takes_snapshots = false;
        expected = 15;
    }
    SUBCASE("an observer that takes no snapshots holds nothing") {
        rig.add_application(2);
        rig.facts.applications.back().takes_snapshots = rig.facts.applications.back().is_required = false;
        expected = 25;
    }
    SUBCASE("a retired one holds nothing after its retirement") {
        rig.facts.applications.clear();
        rig.facts.listed_at = after_index(28).position;
        expected = 30;
    }
    rig.append(last);
    CHECK(restorable_from(rig, kAsMuchAsPossible) == expected);
}

TEST_CASE("the application that holds the oldest log is named") {
    BackupRig rig;
    fill(rig);
    rig.add_application(2);
    rig.piece(40);
    CHECK(plan_prune(rig.catalog, kAsMuchAsPossible).held_by == "app2");
}

TEST_CASE("the log before a gap stays until the application has a snapshot after it") {
    BackupRig rig;
    fill(rig);
    rig.member_snapshot(50);
    rig.append(Gap{after_index(35), after_index(50)});
    rig.piece(55);
    CHECK(rig.catalog.stretches().at(1).lacking.size() == 1);
    CHECK(restorable_from(rig, kAsMuchAsPossible) == 25);
    rig.application_snapshot(1, 52);
    CHECK(restorable_from(rig, {.keep_from_ns = 34 * kSecond}) == 25);
    CHECK(restorable_from(rig, {.keep_from_ns = 35 * kSecond}) == 52);
}

TEST_CASE("snapshots stay as long as their log does") {
    BackupRig rig;
    rig.piece(5);
    rig.member_snapshot(10);
    rig.member_snapshot(20);
    rig.piece(15);
    rig.piece(25);
    CHECK(restorable_from(rig, kAsMuchAsPossible) == 10);
    rig.member_snapshot(25);
    rig.piece(30);
    CHECK(restorable_from(rig, kAsMuchAsPossible) == 25);
}

TEST_CASE("prune and run take turns in one chain") {
    BackupRig rig;
    fill(rig);
    Catalog of_prune = rig.catalog;
    Prune prune(*rig.hub, of_prune, plan_prune(of_prune, kAsMuchAsPossible), {}, 0);
    rig.piece(36);
    rig.run(prune);
    CHECK(!prune.error());
    rig.piece(37);
    const Catalog::Link head = rig.catalog.head();
    CHECK(rig.catalog.pieces().front().begin == after_index(20));
    rig.restart();
    CHECK(rig.catalog.head().hash == head.hash);
    CHECK(rig.catalog.stretches().at(0).restorable_from == after_index(25));
}

TEST_CASE("a power cut during a pruning leaves a sound backup, and the next pruning ends the work") {
    for (std::uint64_t turns = 0; turns < 80; turns += 4) {
        BackupRig rig(UINT64_MAX, turns);
        fill(rig);
        Prune broken(*rig.hub, rig.catalog, plan_prune(rig.catalog, kAsMuchAsPossible), {}, 0);
        for (std::uint64_t turn = 0; turn < turns; ++turn) {
            broken.poll();
            rig.hub->poll(1);
        }
        rig.restart(true);
        Prune again(
            *rig.hub, rig.catalog, plan_prune(rig.catalog, kAsMuchAsPossible), rig.load()->pruned_names(), 0);
        rig.run(again);
        rig.restart();
        Verification verification(*rig.hub, rig.catalog);
        rig.run(verification);
        REQUIRE(verification.damage().empty());
        REQUIRE(verification.strays(rig.disk.list()).empty());
        REQUIRE(rig.load()->pruned_names().empty());
        REQUIRE(rig.catalog.pieces().front().begin == after_index(20));
    }
}

TEST_CASE("nothing is pruned if the rest would depend on a snapshot that is changed or missing") {
    BackupRig rig;
    fill(rig);
    std::string name;
    SUBCASE("the members' at the cut") {
        name = rig.catalog.member_snapshots().at(1).file.name;
        (void)rig.disk.remove(name);
    }
    SUBCASE("the application's after it") {
        name = rig.catalog.application_snapshots().at(1).file.name;
        rig.write(name, tick(26));
    }
    const std::size_t files = rig.disk.list().size();
    Prune prune(*rig.hub, rig.catalog, plan_prune(rig.catalog, kAsMuchAsPossible), {}, 0);
    rig.run(prune);
    CHECK(prune.error().value().message.find(name) != std::string::npos);
    CHECK(rig.disk.list().size() == files);
}

TEST_CASE("a pruned snapshot is not wanted again, and is no leftover if it was copied again") {
    BackupRig rig;
    fill(rig);
    CHECK(rig.catalog.pruned_until() == 0);
    const PrunePlan plan = plan_prune(rig.catalog, kAsMuchAsPossible);
    const std::string name = rig.catalog.application_snapshots().front().file.name;
    rig.append(plan.pruning.value());  // The process has died before its first removal.
    CHECK(rig.catalog.pruned_until() == after_index(20).position);
    CHECK(std::ranges::count(rig.load()->pruned_names(), name) == 1);
    rig.application_snapshot(1, 15);
    CHECK(std::ranges::count(rig.load()->pruned_names(), name) == 0);
}

TEST_CASE("pruned files that are still there can be read, and are verified") {
    BackupRig rig;
    fill(rig);
    const auto pieces = rig.catalog.pieces();
    rig.append(plan_prune(rig.catalog, kAsMuchAsPossible).pruning.value());
    const auto damaged_files = [&](CatalogLoad& load) {
        Verification verification(*rig.hub, load.catalog());
        rig.run(verification);
        return verification.damage().size();
    };
    std::uint64_t begin = 0;
    std::size_t damaged = 0;
    std::uint64_t changed = 0;
    SUBCASE("all of them") {}
    SUBCASE("one is changed") {
        rig.write(pieces[1].file.name, tick(1));
        damaged = 1;
    }
    SUBCASE("some are removed") {
        (void)rig.disk.remove(pieces[0].file.name);
        (void)rig.disk.remove(pieces[2].file.name);
        begin = 5;
    }
    SUBCASE("a manifest is changed") {
        rig.write(manifest_name(1), rig.read(manifest_name(2)));
        begin = 5;
        changed = 1;
    }
    const auto load = rig.load({.keeps_pruned = true});
    REQUIRE(!load->error());
    CHECK(load->catalog().pieces().front().begin == after_index(begin));
    CHECK(load->catalog().head().hash == rig.catalog.head().hash);
    CHECK(load->changed_pruned() == changed);
    CHECK(damaged_files(*load) == damaged);
    CHECK(rig.load()->catalog().pieces().front().begin == after_index(20));
}

TEST_CASE("a pruning that cannot be read is named, and not the manifests that it has removed") {
    BackupRig rig;
    fill(rig);
    Prune prune(*rig.hub, rig.catalog, plan_prune(rig.catalog, kAsMuchAsPossible), {}, 0);
    rig.run(prune);
    const std::string name = manifest_name(rig.catalog.head().number);
    rig.write(name, Bytes(10));
    CHECK(rig.load()->faulty_name() == name);
}

TEST_CASE("what follows a missing manifest can be read on request") {
    BackupRig rig;
    fill(rig);
    (void)rig.disk.remove(manifest_name(2));
    CHECK(rig.load()->catalog().end() == after_index(5));
    const auto load = rig.load({.first_manifest = 3});
    REQUIRE(!load->error());
    CHECK(load->catalog().stretches().at(0).restorable_from == after_index(15));
    CHECK(load->catalog().end() == after_index(35));
}

TEST_CASE("on a full disk, prune spends the reserve") {
    BackupRig rig(1 << 20);
    fill(rig);
    rig.write("filler", Bytes(rig.disk.free_space() - kReserveLength));
    const auto prune_with = [&](const char* rest) {
        rig.write(rest, Bytes(kReserveLength));
        Prune prune(*rig.hub, rig.catalog, plan_prune(rig.catalog, kAsMuchAsPossible), {}, 0);
        rig.run(prune);
        (void)rig.disk.remove(rest);
        rig.disk.sync_directory();
        return prune.error();
    };
    CHECK(prune_with("other").value().code == ErrorCode::kStorageSpace);
    CHECK(rig.load()->catalog().pieces().front().begin == Place{});
    CHECK(!prune_with(kReserveName));
    CHECK(rig.load()->catalog().pieces().front().begin == after_index(20));
}

}  // namespace fulmar::backup::test
