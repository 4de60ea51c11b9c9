#include "tests/sim/overload/overload_world.h"

#include <memory>
#include <sys/prctl.h>

#include "base/units.h"
#include "tests/sim/overload/overload_stage.h"

namespace fulmar::sim {
namespace overload {
namespace {

using health::Kind;

constexpr Duration kLongTimeout = seconds(300);

/// For one second, no request may fail or wait long.
void expect_normal(OverloadStage& stage, Callers& callers, Duration wait_max = milliseconds(300)) {
    callers.tally = {};
    stage.run_for(seconds(1));
    stage.at_least("answers of a normal second", callers.tally.answered, 1);
    stage.at_most("its failures", callers.tally.refused + callers.tally.timed_out, 0);
    stage.at_most("its longest wait", callers.tally.longest, wait_max);
}

/// Returns the answers of that time, as a percentage of what the application can handle.
std::int64_t percent_answered(OverloadStage& stage, Callers& callers, Duration duration) {
    const std::int64_t before = callers.tally.answered;
    stage.run_for(duration);
    return 100 * (callers.tally.answered - before) * stage.bank.cost.ns / duration.ns;
}

void await_ends(OverloadStage& stage, const Callers& callers, Duration bound) {
    stage.await(bound, "the end of all requests", [&] { return callers.open_requests() == 0; });
    stage.at_most("failures", callers.tally.refused + callers.tally.timed_out, 0);
}

Callers& open_quiet(OverloadStage& stage, std::string_view application = {}) {
    Callers& quiet = stage.open({.name = "quiet", .application = std::string(application)}, kQuietMachine);
    quiet.offer(milliseconds(200));
    return quiet;
}

// ---- too much for the application

void too_much(OverloadStage& stage, int times, int gateways) {
    const Duration cost = stage.bank.cost;
    Callers& callers = stage.open({.name = "desk"}, kLoudMachine, gateways);
    callers.offer(cost * 10 / 7);
    for (int second = 0; second < 3; ++second) {
        expect_normal(stage, callers);
        stage.at_most("troubles of overload at 70 %", stage.shows(Kind::kOverloaded) ? 1 : 0, 0);
    }
    const std::int64_t before = stage.bank.executed;
    callers.offer(cost / times);
    const std::int64_t at_first = percent_answered(stage, callers, seconds(3));
    const bool is_long = cost >= milliseconds(1);
    stage.at_least("% of the capacity answered in the first 3 s", at_first, is_long ? 75 : 80);
    stage.at_least("troubles of overload by then", stage.shows(Kind::kOverloaded) ? 1 : 0, 1);
    if (is_long) {
        const std::int64_t later = percent_answered(stage, callers, seconds(27));
        stage.at_least("% answered in the next 27 s", later, 80);
        stage.at_least("% answered in all 30 s", (at_first + 9 * later) / 10, 80);
    }
    stage.at_most("% executed late", 100 * stage.bank.late / (stage.bank.executed - before), 4);
    callers.offer(cost * 2);
    stage.run_for(seconds(2));
    expect_normal(stage, callers);
}

/// One request of each gateway is more than the application handles within a timeout.
void too_many_gateways(OverloadStage& stage, int times, int gateways, Duration timeout = seconds(1)) {
    const Duration round = stage.bank.cost * gateways;
    Callers& callers = stage.open({.name = "desk"}, kLoudMachine, gateways);
    callers.timeout = timeout;
    callers.offer(stage.bank.cost / times);
    stage.run_for(round * 5);
    stage.at_least("% of the capacity answered", percent_answered(stage, callers, round * 5), 80);
    callers.offer(stage.bank.cost * 2);
    stage.run_for(round * 2);
    expect_normal(stage, callers);
}

void pause_with_retries(OverloadStage& stage) {
    Callers& callers = stage.open({.name = "desk"}, kLoudMachine, 2);
    callers.tries = 3;
    callers.offer(stage.bank.cost * 10 / 6);
    expect_normal(stage, callers);
    stage.bank.pause = seconds(3);
    stage.run_for(seconds(3 + 3));
    expect_normal(stage, callers);
}

/// What is answered in time without any limit is not refused.
void just_in_time(OverloadStage& stage) {
    Callers& callers = stage.open({.name = "desk"}, kLoudMachine);
    callers.ask(950);
    await_ends(stage, callers, seconds(2));
    stage.bank.pause = milliseconds(600);
    callers.ask(340);
    await_ends(stage, callers, seconds(2));
    callers.ask(600);
    stage.run_for(milliseconds(50));
    stage.replace_leader();
    await_ends(stage, callers, seconds(2));
    callers.awaits = sequencer::LastingGateway::Awaits::kOrder;
    callers.ask(3'000);
    await_ends(stage, callers, seconds(4));
}

/// Neither may give all waiting requests their numbers.
void send_and_election(OverloadStage& stage) {
    using Awaits = sequencer::LastingGateway::Awaits;
    Callers& callers = stage.open({.name = "desk"}, kLoudMachine);
    callers.ask(5'000);
    callers.awaits = Awaits::kOrder;
    callers.ask(1);
    callers.awaits = Awaits::kAnswer;
    stage.run_for(milliseconds(300));
    stage.replace_leader();
    stage.run_for(seconds(2));
    stage.at_most("requests executed late", stage.bank.late, 100);
}

void cost_jumps(OverloadStage& stage) {
    Callers& callers = stage.open({.name = "desk"}, kLoudMachine);
    callers.offer(milliseconds(1));
    expect_normal(stage, callers);
    stage.bank.cost = stage.bank.cost * 1000;
    stage.run_for(seconds(2));
    stage.at_least("% of the new capacity answered", percent_answered(stage, callers, seconds(3)), 80);
    stage.bank.cost = stage.bank.cost / 1000;
    stage.run_for(seconds(1));
    expect_normal(stage, callers);
}

/// Refusals keep emptying the leader's line, and turns give both senders the same.
void slow_handler_shows(OverloadStage& stage) {
    stage.open({.name = "desk"}, kQuietMachine).offer(milliseconds(200));
    stage.open({.name = "web", .shares_name = true}, kLoudMachine).offer(milliseconds(10));
    stage.run_for(seconds(4));
    for (int second = 0; second < 15; ++second) {
        stage.run_for(seconds(1));
        stage.at_least("troubles of overload that name the largest sender",
            stage.says(Kind::kOverloaded, "sender") == "web-0" ? 1 : 0, 1);
    }
}

void saturated(OverloadStage& stage, Duration distance) {
    for (int member = 0; member < inboxes::kMembers; ++member) {
        stage.machines().net().set_faults(member, kLoudMachine, {.distance = distance});
        stage.machines().net().set_faults(kLoudMachine, member, {.distance = distance});
    }
    Callers& callers = stage.open({.name = "desk"}, kLoudMachine);
    callers.timeout = kLongTimeout;
    callers.ask(seconds(4).ns / stage.bank.cost.ns);
    stage.run_for(seconds(1));
    stage.at_least("% of the capacity answered", percent_answered(stage, callers, seconds(2)), 95);
}

void slow_burst(OverloadStage& stage) {
    Callers& callers = stage.open({.name = "desk"}, kLoudMachine);
    callers.timeout = kLongTimeout;
    callers.tally.answered_at = stage.machines().now();
    callers.ask(800);
    await_ends(stage, callers, seconds(17));
    stage.at_most("the longest time without an answer", callers.tally.longest_silence, milliseconds(50));
    stage.at_most("sources declared gone", stage.bank.gone, 0);
}

// ---- neighbours

/// The loud ones number all their messages at once, as earlier releases do.
Callers& open_loud(OverloadStage& stage, const std::string& name, int gateways) {
    Callers& loud = stage.open({.name = name}, kLoudMachine, gateways);
    loud.timeout = kLongTimeout;
    loud.awaits = sequencer::LastingGateway::Awaits::kOrder;
    loud.ask(30'000);
    return loud;
}

void beside_burst(OverloadStage& stage, const std::string& name, int gateways) {
    open_loud(stage, name, gateways);
    Callers& quiet = open_quiet(stage);
    expect_normal(stage, quiet);
    stage.replace_leader();
    stage.run_for(milliseconds(300));
    expect_normal(stage, quiet);
    quiet.offer(milliseconds(4));  // That is half of its share.
    expect_normal(stage, quiet);
}

void beside_openings(OverloadStage& stage) {
    Callers& loud = open_loud(stage, "loud", 1);
    const Callers& quiet = open_quiet(stage);
    for (int round = 0; round < 40; ++round) {
        stage.run_for(milliseconds(20));
        loud.close_all();
        stage.add_gateways(loud, {.name = "loud"}, kLoudMachine, 1);
        loud.ask(2'000);
    }
    stage.at_least("the quiet gateway's answers", quiet.tally.answered, 3);
    stage.at_most("its longest wait", quiet.tally.longest, milliseconds(300));
}

void beside_slow_application(OverloadStage& stage) {
    Worker quick{"quick", microseconds(10)};
    stage.start(quick, kSpareMachine);
    open_loud(stage, "loud", 1);
    Callers& quiet = open_quiet(stage, quick.name);
    quiet.offer(microseconds(100));
    stage.run_for(milliseconds(200));
    expect_normal(stage, quiet, milliseconds(30));
}

void limited(OverloadStage& stage) {
    Callers& callers = stage.open({.name = "web"}, kLoudMachine, 4);
    const auto limit = [&](std::int64_t rate, const std::string& to) {
        stage.command(
            {.verb = sequencer::ControlVerb::kLimit, .name = "web", .rate = rate, .application = to});
    };
    limit(0, "");
    limit(200, "bank");
    stage.replace_leader();
    callers.close_all();
    stage.add_gateways(callers, {.name = "web"}, kLoudMachine, 5);
    callers.offer(milliseconds(2));
    expect_normal(stage, open_quiet(stage), milliseconds(50));
    stage.at_most("% of the capacity at a limit of 20", percent_answered(stage, callers, seconds(2)), 21);
    stage.at_least("the same", percent_answered(stage, callers, seconds(2)), 18);
    stage.at_least("notices of a limit", stage.shows(Kind::kLimited) ? 1 : 0, 1);
    limit(sequencer::kNoLimit, "bank");
    stage.run_for(seconds(1));
    callers.tally = {};
    stage.at_most("% of the capacity when shut out", percent_answered(stage, callers, seconds(1)), 0);
    stage.at_most("the longest wait for a refusal", callers.tally.longest, milliseconds(50));
    limit(sequencer::kNoLimit, "");
    expect_normal(stage, callers);
}

// ---- too much for the members

constexpr int kOnMachine = 512;

std::vector<Callers*> open_crowd(OverloadStage& stage, int gateways, Reads reads) {
    std::vector<Callers*> crowd;
    for (int machine = kSpareMachine; gateways > 0; ++machine, gateways -= kOnMachine) {
        crowd.push_back(&stage.open({.name = "crowd" + std::to_string(machine), .reads = reads}, machine,
            std::min(gateways, kOnMachine)));
    }
    stage.run_for(seconds(1));
    return crowd;
}

void published(OverloadStage& stage, int gateways) {
    constexpr std::int64_t kMessages = 2'000;
    const std::vector<Callers*> crowd = open_crowd(stage, gateways, Reads::kInboxAndPublished);
    Callers& quiet = open_quiet(stage);
    // The burst itself takes 8,000 datagrams through the leader, and answers keep their order.
    quiet.ask(1, kMessages);
    await_ends(stage, quiet, milliseconds(150));
    quiet.tally = {};
    stage.await(seconds(60), "all published messages", [&] {
        std::int64_t sum = 0;
        std::ranges::for_each(crowd, [&sum](const Callers* each) { sum += each->tally.published; });
        return sum == kMessages * gateways;
    });
    stage.at_most("the longest wait of another gateway", quiet.tally.longest, milliseconds(100));
    stage.at_most(
        "requests to read the files", static_cast<std::int64_t>(stage.machines().totals().fetches), 0);
}

/// Each gateway has a request open. The leader dies when it has taken some of them.
void leader_dies(OverloadStage& stage, int gateways, Duration bound) {
    const std::vector<Callers*> crowd = open_crowd(stage, gateways, Reads::kInbox);
    for (int left = gateways; Callers * each : crowd) {
        each->timeout = seconds(10);
        each->ask(std::min(std::exchange(left, left - kOnMachine), kOnMachine));
    }
    stage.await(bound, "the first requests", [&] { return stage.bank.executed >= gateways / 4; });
    stage.replace_leader();
    for (const Callers* each : crowd) {
        await_ends(stage, *each, seconds(11));
        stage.at_most("the longest wait", each->tally.longest, bound);
    }
    stage.at_most(
        "requests to read the files", static_cast<std::int64_t>(stage.machines().totals().fetches), 0);
    stage.at_most("sources declared gone", stage.bank.gone, 0);
}

// ---- sessions

void sessions_full(OverloadStage& stage) {
    Callers& callers = stage.open({.name = "desk"}, kLoudMachine, 7);
    stage.bank.process->die(seconds(12));
    stage.await(seconds(11), "the end of the replica's session",
        [&] { return stage.machines().order().find("bank")->is_gone; });
    stage.open({.name = "late"}, kQuietMachine);
    stage.await_live(stage.bank);
    callers.offer(milliseconds(10));
    stage.run_for(seconds(1));
    expect_normal(stage, callers);
}

void dead_gateway(OverloadStage& stage) {
    Callers& quiet = open_quiet(stage);
    stage.open({.name = "desk"}, kLoudMachine);
    stage.kill_last_callers();
    for (int election = 0; election < 2; ++election) {
        stage.run_for(seconds(6));
        stage.replace_leader();
    }
    stage.await(milliseconds(2'500), "the dead gateway's end", [&] { return stage.bank.gone == 1; });
    expect_normal(stage, quiet);
}

struct Scene {
    std::string name;
    OverloadStage::Options options;
    std::function<void(OverloadStage&)> play;
};

/// The quick ones come first. Only a crowd of thousands finds the plant of long turns.
std::vector<Scene> scenes() {
    constexpr Duration kQuick = microseconds(10);
    constexpr Duration kSlow = milliseconds(20);
    const auto crowded = [kQuick](int gateways) {
        return OverloadStage::Options{kQuick, 3 + gateways / kOnMachine};
    };
    std::vector<Scene> all{
        {"a pause, and callers that try again", {}, pause_with_retries},
        {"a burst for a slow handler", {kSlow}, slow_burst},
        {"an operator's limits", {}, limited},
        {"a replica returns to full sessions", {.sessions_max = 8}, sessions_full},
        {"a dead gateway and elections", {}, dead_gateway},
        {"a handler's cost jumps", {kQuick}, cost_jumps},
        {"the leader dies under 400 gateways", crowded(400),
            [](auto& stage) { leader_dies(stage, 400, seconds(1)); }},
        {"beside a tenant", {.is_sealed = true}, [](auto& stage) { beside_burst(stage, "acme.desk", 128); }},
        {"beside a burst", {}, [](auto& stage) { beside_burst(stage, "loud", 1); }},
        {"beside a loop of openings", {}, beside_openings},
        {"beside a slow application", {kSlow}, beside_slow_application},
        {"a slow handler in the status", {milliseconds(200)}, slow_handler_shows},
        {"a round of turns takes two timeouts", {milliseconds(50)},
            [](auto& stage) { too_many_gateways(stage, 2, 40); }},
        {"a round of turns, and a short timeout", {milliseconds(10)},
            [](auto& stage) { too_many_gateways(stage, 10, 40, milliseconds(300)); }},
        {"bursts that are just in time", {}, just_in_time},
        {"a send and an election behind a burst", {}, send_and_election},
        {"one saturated gateway", {kQuick}, [](auto& stage) { saturated(stage, {}); }},
        {"the same 30 ms away", {microseconds(100)}, [](auto& stage) { saturated(stage, milliseconds(30)); }},
        {"2 MB are published to 100 gateways", crowded(100), [](auto& stage) { published(stage, 100); }},
    };
    for (const Duration cost : {kSlow, milliseconds(1), kQuick}) {
        for (const int times : {2, 10}) {
            for (const int gateways : {1, 20}) {
                all.push_back({std::to_string(times) + " times the capacity of " + base::duration_text(cost) +
                                   " through " + std::to_string(gateways),
                    {cost}, [=](auto& stage) { too_much(stage, times, gateways); }});
            }
        }
    }
    all.push_back({"a round of turns takes four timeouts", {kSlow},
        [](auto& stage) { too_many_gateways(stage, 10, 200); }});
    all.push_back({"2 MB are published to 1,000 gateways", crowded(1'000),
        [](auto& stage) { published(stage, 1'000); }});
    all.push_back({"the leader dies under 2,000 gateways", crowded(2'000),
        [](auto& stage) { leader_dies(stage, 2'000, seconds(2)); }});
    all.push_back({"the leader dies with 4,096 sessions", crowded(4'095),
        [](auto& stage) { leader_dies(stage, 4'095, seconds(10)); }});
    return all;
}

}  // namespace
}  // namespace overload

RunResult run_overload_world(std::uint64_t seed, bool verbose) {
    (void)::prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);  // Each of many thousand logs has only a few pages in use.
    const std::vector<overload::Scene> scenes = overload::scenes();
    const overload::Scene& scene = scenes[(seed - 1) % scenes.size()];
    const auto stage = std::make_unique<overload::OverloadStage>(scene.options, seed, verbose);
    stage->machines().verdict().note("the scene: " + scene.name);
    RunResult result = stage->play(scene.play);
    result.failure = result.failure.empty() ? "" : scene.name + ": " + result.failure;
    return result;
}

}  // namespace fulmar::sim
