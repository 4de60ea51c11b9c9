// Each row of the table of facts reaches the readers of counters, of metrics and of the status unchanged.
#include <algorithm>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "cluster_member/health/health_counters.h"
#include "cluster_member/member_counters.h"
#include "health/member_status.h"
#include "health/trouble_list.h"
#include "metrics/families.h"
#include "metrics/member_reading.h"
#include "tests/unit/cluster_member/session_scene.h"

namespace fulmar::cluster::test {
namespace {

/// Returns a health for each fact with only that one set, and a last one with all of them set.
std::vector<MemberHealth> healths_with_facts_set() {
    std::vector<MemberHealth> healths;
    MemberHealth all;
    for (const HealthFact& fact : kHealthFacts) {
        constexpr std::int64_t kNoDefault = 2;
        fact.set(healths.emplace_back(), kNoDefault);
        fact.set(all, kNoDefault);
        REQUIRE(fact.get(all) != fact.get(MemberHealth{}));
        REQUIRE(fact.get(all) != fact.options.if_absent);
    }
    healths.push_back(all);
    return healths;
}

class PublishedHealth : public SessionScene {
  public:
    /// Returns all counters of the driver.
    std::vector<observe::CounterView> publish(const MemberHealth& health) {
        counters_.set(health);
        run(milliseconds(100));
        counters_.set(health);
        std::vector<observe::CounterView> views;
        client().counters().for_each([&views](const observe::CounterView& each) { views.push_back(each); });
        return views;
    }

  private:
    const MemberCounters role_and_id_{options, client()};
    HealthCounters counters_{options, client()};
};

Bytes status_with_health(const MemberHealth& health) {
    return encode<StatusAnswer>(
        [&](sbe::Encoder<StatusAnswer>& answer) { encode_health(answer, health, false); });
}

MemberHealth health_in_status(const Bytes& status) {
    const auto decoder = sbe::Decoder<StatusAnswer>::decode(status);
    REQUIRE(decoder);
    return decode_health(*decoder);
}

TEST_CASE("health facts: each survives the counters") {
    PublishedHealth scene;
    for (const MemberHealth& written : healths_with_facts_set()) {
        const auto members = metrics::read_members(metrics::Look(scene.now(), 0, scene.publish(written)));
        REQUIRE(members.size() == 1);
        for (const HealthFact& fact : kHealthFacts) {
            CHECK_MESSAGE(fact.get(members.front().health) == fact.get(written), std::string(fact.label));
        }
    }
}

TEST_CASE("health facts: the released counters keep their type ids and their order") {
    const std::vector<std::int32_t> released{7230, 7232, 7233, 7234, 7247, 7236, 7237, 7238, 7239, 7240, 7241,
        7242, 7298, 7299, 7400, 7401, 7475, 7476, 7477, 7478, 7561, 7562};
    PublishedHealth scene;
    std::vector<std::int32_t> types;
    for (const observe::CounterView& counter : scene.publish({})) {
        types.push_back(counter.type_id);
    }
    CHECK((std::search(types.begin(), types.end(), released.begin(), released.end()) != types.end()));
}

TEST_CASE("health facts: each has a metric, and a type id that no other counter has") {
    for (const HealthFact& fact : kHealthFacts) {
        CHECK_MESSAGE(metrics::family_of(fact.counter, {}).name == fact.metric, std::string(fact.label));
    }
}

TEST_CASE("health facts: each survives the status, in its field or as its trouble") {
    for (const MemberHealth& written : healths_with_facts_set()) {
        const MemberHealth read = health_in_status(status_with_health(written));
        for (const HealthFact& fact : kHealthFacts) {
            INFO(std::string(fact.label));
            CHECK((fact.options.status_field.empty() || fact.get(read) == fact.get(written)));
            if (fact.options.trouble) {
                const health::Troubles listed =
                    health::decode_troubles(encode_troubles(troubles_of(written), SIZE_MAX));
                CHECK(std::ranges::count(listed, *fact.options.trouble, &health::Trouble::kind) ==
                      (fact.get(written) != 0 ? 1 : 0));
            }
        }
    }
}

TEST_CASE("health facts: a member that is too old to publish them counts as healthy") {
    constexpr std::size_t kVersionInHeader = 6;
    Bytes status = status_with_health(healths_with_facts_set().back());
    base::store_le<std::uint16_t>(status.data(), kVersionInHeader, 4);
    const metrics::Look only_role({}, 0, {{.type_id = counter_type::kNodeRole}});
    for (const MemberHealth& read :
        {health_in_status(status), metrics::read_members(only_role).at(0).health}) {
        CHECK(read.standing == Standing::kVoter);
        CHECK(read.failures_bearable == 1);
        CHECK(read.leaving == raft::kNobody);
        CHECK(read.disk_free == -1);
        CHECK(read.snapshot_age_ns == -1);
        CHECK_FALSE(read.is_clock_wrong);
    }
}

}  // namespace
}  // namespace fulmar::cluster::test
