// What an inbox may cost in bytes, memory, reads of files and rate. A machine's load moves none of these.
#include <string>
#include <vector>

#include "tests/scenario/inbox_scene.h"

namespace fulmar::scenario {
namespace {

/// The feed's three terms of this length are more than a gateway with an inbox may map.
constexpr std::int32_t kLongLogTerm = 4 << 20;

TEST_CASE("inbox: others' messages cost an idle gateway neither bytes nor shared memory") {
    constexpr Duration kWindow = seconds(2);
    InboxScene scene({.log_term_length = kLongLogTerm});
    const Desk& idle = scene.open({.name = "idle"});
    Desk& busy = scene.open({.name = "busy"}, scene.beside);
    const auto bytes_a_second = [&](std::uint64_t requests) {
        const Instant began = scene.now();
        scene.traffic.bytes_to_clients = 0;
        busy.ask(requests);
        scene.run_for(kWindow);
        scene.settle(busy, seconds(30));
        return scene.traffic.bytes_to_clients * seconds(1).ns / (scene.now() - began).ns;
    };
    const std::int64_t at_rest = bytes_a_second(0);
    const std::uint64_t before = idle.core->bookmark().index;
    const std::int64_t under_load = bytes_a_second(50'000);
    CHECK(under_load <= at_rest * 5 / 4);
    CHECK(idle.core->bookmark().index > before);
    CHECK(idle.trouble() == "");
    const auto& counters = scene.node(InboxScene::kClients).driver().system_counters();
    CHECK(counters[layout::SystemCounter::kBytesCurrentlyMapped].get_acquire() <= 8 << 20);
}

TEST_CASE_FIXTURE(InboxScene, "inbox: an election makes no member read files for idle gateways") {
    std::vector<Desk*> desks;
    while (desks.size() < 20) {
        desks.push_back(&start_desk({.name = "desk " + std::to_string(desks.size())}));
    }
    const auto ask_all = [&] {
        for (Desk* each : desks) {
            each->ask(1);
        }
        for (const Desk* each : desks) {
            settle(*each);
        }
    };
    ask_all();
    desks.front()->ask(1'000);  // The others' last indexes are far behind the order's.
    settle(*desks.front());
    replace_leader();
    ask_all();
    CHECK(traffic.fetches == 0);
}

/// Returns how long a gateway that sends without a pause takes for 8 MB of requests and their answers. Each
/// machine has a link of 10 Gbit/s, because nothing else takes time in a virtual world. length: 0 for the
/// longest.
Duration time_saturated(Reads reads, std::size_t length, Duration pause) {
    InboxScene scene({.sync = {}, .pace = SequencerStage::kPace, .log_term_length = kLongLogTerm});
    Desk& desk = scene.open({.name = "desk", .reads = reads});
    length = length != 0 ? length : desk.core->writer().max_length();
    desk.ask(1, length);  // A long message makes the writers replace their streams.
    scene.settle(desk);
    scene.run_for(pause);
    for (int machine = 0; machine <= InboxScene::kClients; ++machine) {
        scene.net.set_bottleneck(machine, {.bytes_per_s = 1'250'000'000, .queue = 16 << 20});
    }
    const Instant began = scene.now();
    desk.ask(8'000'000 / sequencer::length_in_batch(length), length);
    scene.settle(desk);
    CHECK(scene.traffic.fetches == 0);
    return scene.now() - began;
}

TEST_CASE("inbox: a saturated gateway reads no file, and has nine tenths of the feed's rate") {
    std::size_t length = 0;
    std::vector<Duration> pauses = {Duration{}};
    SUBCASE("the longest messages") {
        // Those are only 15, so the phase of the timers changes one burst's time by up to half.
        pauses = {Duration{}, milliseconds(1), milliseconds(4), milliseconds(16)};
    }
    SUBCASE("messages of 64 bytes") {
        length = 64;
    }
    Duration by_feed{};
    Duration by_inbox{};
    for (const Duration pause : pauses) {
        by_feed = by_feed + time_saturated(Reads::kFeed, length, pause);
        by_inbox = by_inbox + time_saturated(Reads::kInbox, length, pause);
    }
    CHECK(by_inbox.ns * 9 / 10 <= by_feed.ns);
}

}  // namespace
}  // namespace fulmar::scenario
