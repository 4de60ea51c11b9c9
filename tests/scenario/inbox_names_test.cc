// Requesters that share a name. The leader picks a free number for each.
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sequencer/client/gateway/lasting_gateway.h"
#include "tests/scenario/inbox_scene.h"

namespace fulmar::scenario {
namespace {

struct Sharer final : sim::SimProcess::Life {
    Sharer(Client& client, const SequencerOptions& where) {
        gateway.emplace(RequesterOptions{.sequencer = where, .name = "web", .shares_name = true})
            .use(client, where.channel);
    }
    int poll(Instant now) override { return gateway && !is_paused ? gateway->poll(now) : 0; }
    [[nodiscard]] std::string end() const override { return ""; }

    std::optional<sequencer::LastingGateway> gateway;  ///< Resetting it closes the gateway.
    bool is_paused = false;
};

struct SharingScene : InboxScene {
    using InboxScene::InboxScene;

    Sharer& start_sharer(int machine = kClients) { return launch<Sharer>(machine, options_at(machine)); }
    std::string name_of(const Sharer& sharer) {
        REQUIRE_MESSAGE(run_until([&] { return sharer.gateway->has_opened(); }, seconds(10)),
            sharer.gateway->why_closed());
        return sharer.gateway->name();
    }
    /// Lets so many begin at the same time, and returns them by their names.
    std::map<std::string, Sharer*> open_together(std::size_t count) {
        std::vector<Sharer*> sharers;
        while (sharers.size() < count) {
            sharers.push_back(&start_sharer());
            sharers.back()->is_paused = true;
        }
        for (Sharer* each : sharers) {
            each->is_paused = false;
        }
        std::map<std::string, Sharer*> named;
        for (Sharer* each : sharers) {
            named[name_of(*each)] = each;
        }
        REQUIRE(named.size() == count);
        return named;
    }
    void leave(Sharer& sharer) {
        const std::string name = sharer.gateway->name();
        sharer.gateway.reset();
        REQUIRE(run_until([&] { return order().find(name)->is_gone; }, seconds(1)));
    }
    /// Sessions are numbered in the order of their opening.
    [[nodiscard]] std::int64_t newest_session() const {
        std::int64_t newest = 0;
        for (const sequencer::SourceState& source : order().sources()) {
            for (const sequencer::Writer& writer : source.writers) {
                newest = std::max(newest, writer.session);
            }
        }
        return newest;
    }
};

TEST_CASE_FIXTURE(SharingScene, "shared names: 100 at once take 100 sessions, and the lowest free numbers") {
    const std::int64_t before = newest_session();
    const auto named = open_together(100);
    CHECK(newest_session() - before == 100);
    for (int number = 0; number < 100; ++number) {
        CHECK(named.contains("web-" + std::to_string(number)));
    }
    const std::size_t sources = order().sources().size();
    leave(*named.at("web-70"));
    leave(*named.at("web-9"));
    CHECK(name_of(start_sharer()) == "web-9");
    CHECK(name_of(start_sharer()) == "web-70");
    CHECK(order().sources().size() == sources);
}

TEST_CASE_FIXTURE(
    SharingScene, "shared names: an opening that is repeated to the next leader keeps its name") {
    Sharer& first = start_sharer(beside);
    REQUIRE(name_of(first) == "web-0");
    const Sharer& second = start_sharer();
    REQUIRE(run_until([this] { return traffic.openings > 0; }, seconds(1)));
    deafen_clients();
    REQUIRE(run_until([this] { return order().find("web-1") != nullptr; }, seconds(1)));
    leave(first);  // A second choice would now be another one.
    replace_leader();
    REQUIRE(second.gateway->id() == kEverybody);
    net.mend();
    CHECK(name_of(second) == "web-1");
    CHECK(order().find("web-1")->epoch == 1);
    CHECK(order().find("web-0")->is_gone);
}

TEST_CASE_FIXTURE(SharingScene, "shared names: one that cannot open does not name another gateway") {
    deafen_clients();
    const Sharer& sharer = start_sharer();
    REQUIRE(run_until([&] { return !sharer.gateway->why_closed().empty(); }, seconds(1)));
    CHECK(sharer.gateway->why_closed().find("'web' is waiting") != std::string::npos);
}

}  // namespace
}  // namespace fulmar::scenario
