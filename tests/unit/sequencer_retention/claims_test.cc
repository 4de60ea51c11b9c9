// The claims as replicated state: branches, bad entries, and a member's snapshot.
#include "base/bytes.h"
#include "cluster/cluster_schema.h"
#include "tests/unit/sequencer_retention/retention_scene.h"

namespace fulmar::sequencer::test {
namespace {

struct Records final : SnapshotWriter {
    explicit Records(const MemberOrder& state) {
        for (std::size_t part = 0; state.take_snapshot(part, *this); ++part) {
        }
    }
    void write(std::span<const std::byte> record) override { all.emplace_back(record.begin(), record.end()); }

    std::vector<Bytes> all;
};

Status load_record(MemberOrder& state, std::span<const std::byte> record) {
    const auto template_id = base::load_le<std::uint16_t>(record.data(), cluster::kTemplateIdAt);
    CHECK(MemberOrder::owns_record(template_id));
    return state.load_snapshot(template_id, record);
}

/// Gives the claims something of every kind.
void fill_claims(RetentionScene& at) {
    at.put(at.log.batch(1, 1, {{"one"}, {"two"}}));
    at.serve(at.start("engine", "a"), 100);
    at.start("feed", "x", ReplicaRole::kObserver, 3);
    at.put(unusable_entry({}, 2, 3, "a stub"));
    at.put(retired_entry({}, "gone"));
    at.state.on_branch({.cause = cluster::BranchCause::kRecovered, .position = at.end});
}

}  // namespace

TEST_CASE("claims: a member's snapshot brings all of them back") {
    RetentionScene at;
    fill_claims(at);
    const Records records(at.state);
    MemberOrder loaded;
    for (const Bytes& record : records.all) {
        REQUIRE(load_record(loaded, record));
    }
    const Claims& claims = at.state.claims();
    CHECK(std::ranges::equal(loaded.claims().applications(), claims.applications()));
    CHECK(std::ranges::equal(loaded.claims().branches(), claims.branches()));
    CHECK(loaded.claims().retirements() == claims.retirements());
    CHECK(loaded.claims().released() == claims.released());
    CHECK(loaded.claims().last_id() == 2);
    CHECK(Records(loaded).all == records.all);
}

TEST_CASE("claims: a record that is repeated or cut short is refused") {
    RetentionScene at;
    fill_claims(at);
    MemberOrder loaded;
    int checked = 0;
    const Records records(at.state);
    for (const Bytes& record : records.all) {
        const auto template_id = base::load_le<std::uint16_t>(record.data(), cluster::kTemplateIdAt);
        REQUIRE(load_record(loaded, record));
        // Two branches may begin at one position, so that record may be repeated.
        if (ClaimsLoader::takes(template_id) && template_id != 21) {
            CHECK_FALSE(load_record(loaded, record));
            CHECK_FALSE(load_record(loaded, std::span(record).first(record.size() - 1)));
            ++checked;
        }
    }
    CHECK(checked >= 8);
}

TEST_CASE("claims: an order without claims has only the records of the first level") {
    MemberOrder state;
    state.on_branch({.position = 64});
    CHECK(Records(state).all.empty());
    OrderLog log;
    REQUIRE(state.apply(log.open("gate"), 128));
    const Records records(state);
    for (const Bytes& record : records.all) {
        CHECK_FALSE(ClaimsLoader::takes(base::load_le<std::uint16_t>(record.data(), cluster::kTemplateIdAt)));
    }
}

TEST_CASE("claims: a branch records the gateways, and a restore forgets the snapshots and the release") {
    RetentionScene at;
    fill_claims(at);
    const Claims& claims = at.state.claims();
    const OrderAtBranch* branch = claims.find_branch(at.end);
    REQUIRE(branch != nullptr);
    CHECK(branch->place == at.here());
    CHECK(branch->gateways == std::vector<GatewayAtBranch>{{.source = 1, .epoch = 1, .sequence = 2}});
    REQUIRE_FALSE(at.kept("engine").empty());
    REQUIRE(at.released() > 64);

    at.put(at.log.tick());
    at.state.on_branch({.cause = cluster::BranchCause::kRestored, .position = at.end});
    CHECK(at.kept("engine").empty());
    at.put(released_entry({}, {64, 1, 1}));
    CHECK(at.released() == 64);
}

TEST_CASE("claims: entries about nothing change nothing, and a malformed one is an error") {
    RetentionScene at;
    at.put(kept_entry({}, {.application = 7}));
    at.put(dropped_entry({}, {.application = 7}, DropCause::kWithdrawn));
    at.put(unusable_entry({}, 7, 1, "why"));
    at.put(registered_entry({}, {.application = 0, .name = "zero"}));
    at.put(released_entry({}, {at.end + 1, 1, 1}));
    CHECK(at.state.claims().applications().empty());
    CHECK(at.released() == 0);
    const Bytes entry = retired_entry({}, "name");
    CHECK_FALSE(at.state.apply(std::span(entry).first(entry.size() - 1), at.end));
}

TEST_CASE("claims: a retired gateway is shown again when it opens, and versions are bounded") {
    RetentionScene at;
    at.put(at.log.halted(1));
    at.put(retired_entry({}, "gate"));
    CHECK(at.state.claims().is_retired("gate"));
    at.put(at.log.open("gate", SourceKind::kGateway, 1));  // a late repeat of the fenced gateway's request
    CHECK(at.state.claims().is_retired("gate"));
    at.put(at.log.open("gate", SourceKind::kGateway, 2));
    CHECK_FALSE(at.state.claims().is_retired("gate"));

    for (std::uint32_t version = 1; version <= 100; ++version) {
        at.put(registered_entry({1, version}, {.application = 1, .name = "engine", .version = version}));
    }
    CHECK(at.state.claims().find("engine")->versions.size() == Claims::kVersionsMax);
    CHECK(at.state.claims().find("engine")->find_version(100) != nullptr);
}

}  // namespace fulmar::sequencer::test
