// A gateway reads only a log that has its opening, and stops at a cut after that.
#include "sequencer/client/gateway/gateway_guard.h"

#include <doctest/doctest.h>

#include "cluster/history_entries.h"
#include "cluster/visit_schema.h"

using namespace fulmar;
using namespace fulmar::sequencer;

namespace {

constexpr std::uint64_t kGuardedOpenId = 77;

std::vector<std::byte> tick_at(std::uint64_t index, std::int64_t term) {
    return cluster::encode_visit<Tick>(
        [=](auto& tick) { tick.template set<"leadershipTerm">(term).template set<"index">(index); });
}

std::vector<std::byte> opening_at(std::uint64_t index, std::int64_t term, std::uint64_t id = kGuardedOpenId) {
    return cluster::encode_visit<Opened>([=](auto& opened) {
        opened.template set<"leadershipTerm">(term).template set<"index">(index).template set<"openId">(id);
    });
}

cluster::HistoryEntryBytes branch_in(std::int64_t term, cluster::BranchCause cause) {
    return cluster::encode_history_entry(term, {.branch = {.id = {6, 7}, .cause = cause}});
}

}  // namespace

TEST_CASE("gateway guard: replays earlier cuts, and ends at a later one") {
    for (const std::int64_t told : {5, 0}) {
        CAPTURE(told);
        GatewayGuard guard(kGuardedOpenId, 10, told);
        for (int readings = 0; readings < 2; ++readings) {
            CHECK(guard.admits(tick_at(8, 2)));
            CHECK(guard.term() == (readings == 0 ? told : 6));
            CHECK(guard.admits(branch_in(5, cluster::BranchCause::kRestored)));
            CHECK(guard.admits(opening_at(9, 5, 1)));
            CHECK(guard.admits(opening_at(10, 5)));
            CHECK(guard.admits(branch_in(6, cluster::BranchCause::kUpgraded)));
            CHECK(guard.admits(tick_at(11, 6)));
        }
        CHECK(guard.admits(tick_at(12, 2'000'000)));  // A restore has shortened this batch.
        CHECK_FALSE(guard.admits(branch_in(2'000'000, cluster::BranchCause::kRestored)));
        CHECK_FALSE(guard.admits(tick_at(13, 2'000'000)));
        REQUIRE(guard.error());
        CHECK(guard.error()->reason == EndReason::kOtherHistory);
    }
}

TEST_CASE("gateway guard: ends a replay of a log that has lost the gateway's opening") {
    GatewayGuard guard(kGuardedOpenId, 10, 5);
    CHECK(guard.admits(tick_at(7, 5)));
    SUBCASE("a later term begins before it") {
        CHECK_FALSE(guard.admits(tick_at(8, 6)));
    }
    SUBCASE("another gateway has opened at its index") {
        CHECK_FALSE(guard.admits(opening_at(10, 5, 1)));
    }
    SUBCASE("a batch has covered its index") {
        CHECK_FALSE(guard.admits(tick_at(11, 5)));
    }
    REQUIRE(guard.error());
    CHECK(guard.error()->reason == EndReason::kOtherHistory);
    CHECK(guard.term() == 5);
}
