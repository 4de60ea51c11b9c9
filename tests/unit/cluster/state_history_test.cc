// The level, the history and the backups' claims in the replicated state, and which logs belong together.
#include "base/bytes.h"
#include "cluster/history_entries.h"
#include "cluster/history_scan.h"
#include "cluster/snapshot_schema.h"
#include "state_log.h"

namespace cluster_tests {

using namespace fulmar;
using namespace fulmar::cluster;
using namespace fulmar::cluster::test;

namespace history_test {
namespace {

const raft::Membership one_voter{{{0, {1, 1}, true}}};

std::int64_t end_of(const Log& log) {
    return log.entries().empty() ? 0 : log.entries().back().position;
}

const Entry& begin(
    Log& log, std::uint64_t id, BranchCause cause, std::int64_t at, Level level = kNewestLevel) {
    const auto bytes = encode_history_entry(1, {level, {{0, id}, cause, at, log.time_ns}});
    return log.add({bytes.begin(), bytes.end()});
}

const Entry& rise(Log& log, Level level) {
    std::vector<std::byte> buffer(sbe::encoded_length<LevelRises>);
    sbe::Encoder<LevelRises>(buffer)
        .set<"timestamp">(log.time_ns)
        .set<"level">(static_cast<std::uint16_t>(level));
    return log.add(std::move(buffer));
}

const Entry& reach(Log& log, const std::string& name, std::int64_t position) {
    const BackupClaim claim{name, position, log.time_ns, {std::byte{7}}};
    return log.add(encode_backup_claims({&claim, 1}));
}

const Entry& retire(Log& log, std::string_view name) {
    std::vector<std::byte> buffer(256);
    sbe::Encoder<BackupRetired> entry(buffer);
    entry.set<"timestamp">(log.time_ns).data<"name">(name);
    buffer.resize(entry.finish()->size());
    return log.add(std::move(buffer));
}

/// Returns why the last entry is refused.
std::string refusal_of(const Log& log) {
    Member member({});
    for (const Entry& entry : log.entries()) {
        if (const Status applied = member.machine.apply(entry.message, entry.position); !applied) {
            CHECK(&entry == &log.entries().back());
            return applied.error().message;
        }
    }
    return "";
}

struct Written final : SnapshotWriter {
    explicit Written(StateMachine& machine) {
        for (bool is_whole = false; !is_whole;) {
            REQUIRE(machine.take_snapshot(*this, 1, is_whole));
        }
    }
    void write(std::span<const std::byte> record) override {
        records.emplace_back(record.begin(), record.end());
    }
    std::vector<std::vector<std::byte>> records;
};

Lineage lineage(std::vector<Branch> branches, std::int64_t used_until) {
    return {{branches.empty() ? Level::kFirst : Level::kHistory, std::move(branches)}, used_until};
}

TEST_CASE("history: a log is unused until it holds more than leaders' first events") {
    Log log;
    Member member({});
    member(log.term(1));
    member(log.term(2));
    CHECK(member.machine.is_unused());
    member(begin(log, 9, BranchCause::kCreated, end_of(log)));
    const std::int64_t used = end_of(log);
    member(log.term(3));
    member(log.term(4));
    CHECK(member.machine.used_until() == used);
    CHECK(member.machine.history().level == kNewestLevel);
    CHECK(member.machine.history().id() == HistoryId{0, 9});
}

TEST_CASE("history: what a restore writes before its membership belongs to neither history") {
    Log log;
    Member member({});
    member(log.term(1));
    member(log.open(1));
    const std::int64_t cut = end_of(log);
    member(log.term(1 + kRecoveryTermStep));
    member(log.message(1, "the head of a batch"));
    CHECK(member.machine.used_until() == cut);
    member(begin(log, 9, BranchCause::kRestored, cut));
    member(log.membership(one_voter));
    CHECK(member.machine.used_until() == end_of(log));
}

TEST_CASE("history: only a restore ends sessions and backups' claims") {
    Log log;
    Member member({});
    member(log.open(1));
    member(log.open(2));
    CHECK(member(begin(log, 1, BranchCause::kUpgraded, end_of(log))).empty());
    member(reach(log, "nightly", 64));
    CHECK(member(begin(log, 2, BranchCause::kRecovered, end_of(log))).empty());
    CHECK(member.machine.backups().size() == 1);
    const std::string told = member(begin(log, 3, BranchCause::kRestored, end_of(log)));
    CHECK(told.starts_with("closed 1"));
    CHECK(told.find("closed 2") != std::string::npos);
    CHECK(member.machine.sessions().size() == 0);
    CHECK(member.machine.backups().empty());
    CHECK(member.machine.history().branches.size() == 3);
}

TEST_CASE("history: backups' claims are replaced, retired and limited") {
    Log log;
    Member member({});
    member(begin(log, 1, BranchCause::kCreated, 0));
    for (std::size_t i = 0; i <= BackupClaims::kBackupsMax; ++i) {
        member(reach(log, std::string(1, static_cast<char>('z' - i)), 0));
    }
    REQUIRE(member.machine.backups().size() == BackupClaims::kBackupsMax);
    log.time_ns = 5'000;
    member(reach(log, "z", 96));
    CHECK(member.machine.backups().back() == BackupClaim{"z", 96, 5'000, {std::byte{7}}});
    member(retire(log, "z"));
    member(retire(log, "nobody"));
    CHECK(member.machine.backups().back().name == "y");
    CHECK(std::ranges::equal(
        decode_backup_claims(encode_backup_claims(member.machine.backups())), member.machine.backups()));
}

TEST_CASE("history: entries that no leader writes end the member") {
    Log log;
    log.term(1);
    std::string wanted;
    SUBCASE("a newer level") {
        begin(log, 1, BranchCause::kUpgraded, 0, Level{99});
        wanted = "install the newer version";
    }
    SUBCASE("a rise to a newer level") {
        begin(log, 1, BranchCause::kUpgraded, 0);
        rise(log, Level{99});
        wanted = "install the newer version";
    }
    SUBCASE("a rise without a history") {
        rise(log, Level::kFast);
        wanted = "cannot follow";
    }
    SUBCASE("a level that falls") {
        begin(log, 1, BranchCause::kUpgraded, 0);
        rise(log, Level::kHistory);
        wanted = "cannot follow";
    }
    SUBCASE("no id") {
        begin(log, 0, BranchCause::kUpgraded, 0);
        wanted = "invalid";
    }
    SUBCASE("a branch in the future") {
        begin(log, 1, BranchCause::kUpgraded, end_of(log) + 32);
        wanted = "branches after";
    }
    SUBCASE("an id twice") {
        begin(log, 1, BranchCause::kUpgraded, 0);
        begin(log, 1, BranchCause::kRecovered, end_of(log));
        wanted = "cannot follow";
    }
    SUBCASE("a backup at level 1") {
        reach(log, "nightly", 0);
        wanted = "claim is invalid";
    }
    SUBCASE("a backup that is ahead of the log") {
        begin(log, 1, BranchCause::kUpgraded, 0);
        reach(log, "nightly", end_of(log) + 32);
        wanted = "claim is invalid";
    }
    CHECK(refusal_of(log).find(wanted) != std::string::npos);
}

TEST_CASE("history: a snapshot has new records only from level 2 on, and gives everything back") {
    Log log;
    Member member({});
    member(log.term(1));
    member(log.open(1));
    CHECK(Written(member.machine).records.size() == 3);  // Its begin, the session, and its end.

    member(begin(log, 1, BranchCause::kUpgraded, end_of(log)));
    member(begin(log, 2, BranchCause::kRecovered, end_of(log)));
    member(reach(log, "far", 0));
    member(reach(log, "near", 128));
    Member loaded({});
    History noted;
    for (const Written written(member.machine); const auto& record : written.records) {
        REQUIRE(loaded.machine.load_snapshot(record));
        note_snapshot_record(noted, record);
    }
    REQUIRE(loaded.machine.is_loaded());
    CHECK(loaded.machine.history().level == kNewestLevel);
    CHECK(loaded.machine.history().branches == member.machine.history().branches);
    CHECK(noted.branches == member.machine.history().branches);
    CHECK(std::ranges::equal(loaded.machine.backups(), member.machine.backups()));
    CHECK_FALSE(loaded.machine.is_unused());
}

TEST_CASE("history: a member record that no leader writes is refused") {
    const auto refusal = [](const MemberRecord& record, Level level) {
        Log log;
        begin(log, 1, BranchCause::kCreated, 0, level);
        log.add(encode_member_record(record));
        return refusal_of(log);
    };
    const MemberRecord sound{3, MemberRole::kLearner, "host:20000", "other:20000"};
    CHECK(refusal(sound, Level::kFast).empty());
    CHECK(refusal(sound, Level::kHistory).ends_with("seat is invalid"));
    for (const MemberRecord& record :
        {MemberRecord{.id = -1}, MemberRecord{.id = 3, .role = static_cast<MemberRole>(3)},
            MemberRecord{.id = 3, .address = "host:20000"},
            MemberRecord{.id = 3, .address = "a|b:1", .ingress = "a:1"},
            MemberRecord{.id = 3, .position = 1 << 20}}) {
        CHECK(refusal(record, Level::kFast).ends_with("seat is invalid"));
    }
}

TEST_CASE("history: a rise from level 2 keeps the history and the backups, and a snapshot has the level") {
    Log log;
    Member member({});
    member(begin(log, 1, BranchCause::kCreated, 0, Level::kHistory));
    member(reach(log, "nightly", 0));
    const std::vector<Branch> before = member.machine.history().branches;
    member(rise(log, Level::kFast));
    Member loaded({});
    for (const Written written(member.machine); const auto& record : written.records) {
        REQUIRE(loaded.machine.load_snapshot(record));
    }
    CHECK(loaded.machine.history().level == Level::kFast);
    CHECK(loaded.machine.history().branches == before);
    CHECK(loaded.machine.backups().size() == 1);
}

/// Its bulk is template 1, with a head of 16 bytes.
struct BulkLayer final : StateLayer {
    [[nodiscard]] std::uint16_t schema_id() const override { return 99; }
    [[nodiscard]] Bulk bulk() const override { return {1, 16}; }
    [[nodiscard]] Result<std::int64_t> apply(
        std::span<const std::byte>, std::int64_t, const SessionTable&) override {
        return 0;
    }
    void on_session_end(SessionId) override {}
    [[nodiscard]] std::int64_t log_needed_from() const override { return INT64_MAX; }
    [[nodiscard]] bool take_snapshot(std::size_t, SnapshotWriter&) const override { return false; }
    [[nodiscard]] Status load_snapshot(std::uint16_t, std::span<const std::byte>) override { return Done{}; }
};

TEST_CASE("history: only from level 3 on does the hash leave out the bodies of a layer's bulk") {
    const auto sees = [](Level level, std::uint16_t template_id, std::size_t changed) {
        std::array<std::uint64_t, 2> hashes{};
        for (const std::uint8_t value : {std::uint8_t{0}, std::uint8_t{1}}) {
            Log log;
            BulkLayer layer;
            Member member({});
            member.machine.install(layer);
            if (level >= Level::kHistory) {
                member(begin(log, 1, BranchCause::kCreated, 0, level));
            }
            std::vector<std::byte> entry(40);
            base::store_le(entry.data(), kTemplateIdAt, template_id);
            base::store_le(entry.data(), kSchemaIdAt, layer.schema_id());
            entry[changed] = std::byte{value};
            member(log.add(std::move(entry)));
            hashes[value] = member.machine.hash();
        }
        return hashes[0] != hashes[1];
    };
    CHECK(sees(Level::kFirst, 1, 16));
    CHECK(sees(Level::kHistory, 1, 16));
    CHECK_FALSE(sees(Level::kFast, 1, 16));
    CHECK(sees(Level::kFast, 1, 15));
    CHECK(sees(Level::kFast, 2, 16));
}

TEST_CASE("history: two logs are related if one can grow into the other") {
    const Branch created{{0, 1}, BranchCause::kCreated, 96};
    const Branch upgraded{{0, 2}, BranchCause::kUpgraded, 960};
    const Branch restored{{0, 3}, BranchCause::kRestored, 3'200};
    const Branch sibling{{0, 4}, BranchCause::kRestored, 3'200};
    const auto related = [](const Lineage& one, const Lineage& other) {
        CHECK(are_related(one, other) == are_related(other, one));
        return are_related(one, other);
    };
    CHECK(related(lineage({}, 0), lineage({created, restored}, 9'600)));
    CHECK(related(lineage({}, 640), lineage({}, 320)));
    CHECK(related(lineage({}, 640), lineage({upgraded}, 9'600)));
    CHECK(related(lineage({created}, 640), lineage({created}, 9'600)));
    CHECK(related(lineage({created}, 3'200), lineage({created, restored}, 9'600)));
    CHECK_FALSE(related(lineage({created}, 3'232), lineage({created, restored}, 9'600)));
    CHECK_FALSE(related(lineage({}, 640), lineage({created}, 9'600)));
    CHECK_FALSE(related(lineage({upgraded}, 1'280), lineage({created}, 9'600)));
    CHECK_FALSE(related(lineage({created, sibling}, 6'400), lineage({created, restored}, 9'600)));

    Lineage uncommitted = lineage({{{0, 5}, BranchCause::kCreated, 96}}, 192);
    CHECK_FALSE(related(uncommitted, lineage({created}, 192)));
    uncommitted.truncate(96);
    CHECK(related(uncommitted, lineage({created}, 192)));
}

}  // namespace
}  // namespace history_test

}  // namespace cluster_tests
