// An inbox stays whole, or its gateway ends with the reason, whatever befalls the gateway or the members.
#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "archive/storage_hub.h"
#include "cluster_log/quorum_recovery.h"
#include "sequencer/leader/control/operator_wire.h"
#include "tests/scenario/inbox_scene.h"
#include "tests/sim/history_disk.h"

namespace fulmar::scenario {
namespace {

// ---- gateways that are slow, or stand still

struct ImpatientScene : InboxScene {
    static constexpr Duration kTimeout = milliseconds(1'500);

    ImpatientScene() : InboxScene({.session_timeout = kTimeout}) {}
};

TEST_CASE_FIXTURE(ImpatientScene, "inbox: a slow gateway is held back, loses no push and stays alive") {
    constexpr std::uint64_t kRequests = 2'000;
    Desk& desk = open();
    desk.poll_interval = milliseconds(50);
    desk.ask(kRequests, 1'000);
    const Instant began = now();
    std::uint64_t lead = 0;
    const auto has_all = [&] {
        lead = std::max(lead, order().find("desk")->sequence - desk.own);
        return desk.own == kRequests || desk.core->error();
    };
    CHECK(run_until(has_all, seconds(20)));
    settle(desk);
    CHECK(now() - began > kTimeout);
    CHECK(lead < kRequests / 2);
    CHECK(traffic.fetches == 0);
}

TEST_CASE("inbox: a gateway keeps the feed if all members restart while it waits for that") {
    agent::DriverOptions driver = sim::base_plan(1).driver;
    driver.client_liveness_timeout = seconds(10);
    SequencerStage stage({}, seconds(10), {microseconds(200), milliseconds(2)}, driver);
    const auto client = stage.connect(SequencerStage::kClients);
    Gateway::Core gateway(*client,
        {.sequencer = stage.options_at(SequencerStage::kClients), .name = "desk", .waits_for_cluster = true},
        {.may_take_inbox = true});
    const auto has_begun = [&] {
        (void)client->poll();
        return gateway.begin(client->now());
    };
    REQUIRE(stage.run_until([&] { return has_begun() || gateway.knows_start(); }, seconds(5)));
    for (int id = 0; id < SequencerStage::kMembers; ++id) {
        stage.host(id).kill(std::nullopt);
    }
    REQUIRE_FALSE(stage.run_until(has_begun, seconds(15)));
    CHECK_FALSE(gateway.writer().is_open());
    for (int id = 0; id < SequencerStage::kMembers; ++id) {
        stage.host(id).start();
    }
    CHECK(stage.run_until(has_begun, seconds(20)));
    CHECK(gateway.why_inbox().empty());
}

TEST_CASE_FIXTURE(ImpatientScene, "inbox: a gateway that never reads delays nobody, and is declared gone") {
    Desk& hung = open({.name = "hung", .reads = Reads::kInboxAndPublished});
    Desk& busy = open({.name = "busy"});
    hung.is_paused = true;
    busy.ask(128, 8'000, true);
    settle(busy, milliseconds(800));  // The leader gives the backlog up only after a second.
    CHECK_FALSE(order().find("hung")->is_gone);
    REQUIRE(run_until([this] { return order().find("hung")->is_gone; }, kTimeout * 2));
    hung.is_paused = false;
    CHECK(end_of(hung, seconds(2)) == "DECLARED_GONE");
}

TEST_CASE_FIXTURE(
    ImpatientScene, "inbox: after a pause with its driver, a gateway soon learns that it is gone") {
    Desk& desk = open();
    desk.is_paused = true;
    net.switch_off(kClients, now() + kTimeout * 2);
    run_for(kTimeout * 2);
    REQUIRE(order().find("desk")->is_gone);
    desk.is_paused = false;
    CHECK(end_of(desk, milliseconds(1'500)) == "DECLARED_GONE");
}

TEST_CASE_FIXTURE(
    InboxScene, "inbox: a pause within the session's timeout costs neither a session nor a fetch") {
    Desk& desk = open();
    const std::int64_t session = desk.core->writer().session_id();
    desk.is_paused = true;
    run_for(milliseconds(1'500));
    desk.is_paused = false;
    run_for(milliseconds(1'200));
    desk.ask(1);
    settle(desk);
    CHECK(desk.core->writer().session_id() == session);
    CHECK(traffic.fetches == 0);
}

TEST_CASE_FIXTURE(InboxScene, "inbox: a gateway fetches what the leader has dropped") {
    Desk& desk = open({.name = "desk", .reads = Reads::kInboxAndPublished});
    Desk& publisher = open({.name = "publisher"}, beside);
    desk.is_paused = true;
    bool is_dropped = true;
    SUBCASE("a short pause drops nothing") {
        is_dropped = false;
        publisher.ask(50, 20'000, true);
    }
    SUBCASE("its stream stands still for a second") {
        publisher.ask(50, 20'000, true);
        run_for(milliseconds(1'500));
    }
    SUBCASE("its stream moves, but the backlog gets too long") {
        desk.is_paused = false;
        desk.poll_interval = milliseconds(200);
        // The leader keeps twice this much of what is published.
        publisher.ask(3 * sequencer::InboxQueue::backlog_max(0) / 20'000, 20'000, true);
    }
    settle(publisher);
    desk.is_paused = false;
    desk.poll_interval = {};
    publisher.ask(50, 20'000, true);
    await(desk, &Desk::published, publisher.wanted);
    CHECK((traffic.fetches > 0) == is_dropped);
}

TEST_CASE_FIXTURE(InboxScene, "inbox: a gateway that is not polled delays no other on the same port") {
    const SequencerOptions fixed = options_at(kClients, 7'000);
    Desk& resting = open({.sequencer = fixed, .name = "resting"});
    Desk& busy = open({.sequencer = fixed, .name = "busy"});
    resting.is_paused = true;
    busy.ask(128, 8'000);
    settle(busy, seconds(3));
    resting.is_paused = false;
    resting.ask(1);
    settle(resting);
    CHECK(traffic.fetches == 0);
}

// ---- leaders

TEST_CASE_FIXTURE(InboxScene, "inbox: the next leader fills a short gap from memory") {
    Desk& desk = open();
    desk.ask(10);
    settle(desk);
    miss(desk, 60, 1'000);
    replace_leader();
    net.mend();
    desk.ask(10);
    settle(desk);
    CHECK(traffic.fetches == 0);
}

TEST_CASE_FIXTURE(InboxScene, "inbox: a busy gateway gets everything once when the leader dies") {
    Desk& desk = open();
    desk.ask(20'000);
    REQUIRE(run_until([&] { return desk.answered > 0; }, seconds(1)));
    REQUIRE(desk.answered < desk.wanted);
    replace_leader();
    settle(desk);
}

TEST_CASE_FIXTURE(InboxScene, "inbox: a leader that is cut off delivers nothing that it cannot commit") {
    Desk& desk = open();
    const int former = leader();
    const std::int64_t end = member(former).consensus().log_end();
    silence(former, seconds(60));
    desk.ask(10);
    run_for(milliseconds(50));
    REQUIRE(member(former).consensus().log_end() > end);
    CHECK(desk.own == 0);
    settle(desk);
    CHECK(leader() != former);
}

TEST_CASE_FIXTURE(InboxScene, "inbox: members that start from a snapshot fill a gap from before it") {
    Desk& desk = open();
    miss(desk, 50);
    host(restart_two_from_snapshots()).start();
    net.mend();
    settle(desk);
    CHECK(traffic.fetches > 0);
}

TEST_CASE_FIXTURE(InboxScene, "inbox: more gateways have gaps than the members have readers") {
    // Two members are left, and each gap takes two answers.
    constexpr std::size_t kDesks = 48;
    constexpr std::uint64_t kRequests = 16;
    std::vector<Desk*> desks;
    while (desks.size() < kDesks) {
        desks.push_back(&start_desk({.name = "desk " + std::to_string(desks.size())}));
    }
    for (const Desk* each : desks) {
        await_open(*each);
    }
    deafen_clients();
    for (Desk* each : desks) {
        each->ask(kRequests, 1'000);
        run_for(milliseconds(2));  // A lost packet could not be asked for again.
    }
    REQUIRE(run_until([this] { return answers_in_order() == kDesks * kRequests; }, seconds(2)));
    restart_two_from_snapshots();
    net.mend();
    for (const Desk* each : desks) {
        settle(*each);
    }
    CHECK(traffic.fetches >= 2 * kDesks);
}

// ---- the end of a gateway

struct EndingScene : InboxScene {
    /// The desk must be idle, so that only its inbox can tell it of the event.
    void check_end(const std::function<void()>& cause, std::string_view reason) {
        Desk& desk = open();
        SUBCASE("pushed") {
            cause();
            CHECK(end_of(desk, milliseconds(200)) == reason);
            CHECK(traffic.fetches == 0);
        }
        SUBCASE("in a gap") {
            deafen_clients();
            cause();
            replace_leader();
            net.mend();
            CHECK(end_of(desk, seconds(2)) == reason);
        }
        CHECK(desk.own + desk.answered == 0);
    }
};

TEST_CASE_FIXTURE(EndingScene, "inbox: a fenced gateway ends, and gets nothing of its successor's") {
    const auto fence = [this] {
        Desk& successor = open({.name = "desk"}, beside);
        successor.ask(5);
        settle(successor);
    };
    check_end(fence, "FENCED");
}

TEST_CASE_FIXTURE(EndingScene, "inbox: a halted gateway ends") {
    const auto halt = [this] {
        layer(leader()).execute(
            sequencer::encode_command({.verb = sequencer::ControlVerb::kHalt, .name = "desk"}, 0, seconds(1)),
            leader(), clock_of(leader()), [](const cluster::CommandOutcome&) {});
        REQUIRE(run_until([this] { return order().find("desk")->is_halted; }, seconds(1)));
    };
    check_end(halt, "HALTED");
}

// ---- a log that is purged

struct PurgingScene : InboxScene {
    PurgingScene()
        : InboxScene({.log_term_length = sim::MemberDirectory::kSegmentLength,
              .log_max = kLogMax,
              .has_application = false}) {}

    /// Another gateway writes until no member has what is in the log now.
    void purge() {
        const std::int64_t position = member(leader()).state().position();
        Desk& filler = open({.name = "filler"}, beside);
        const auto is_kept = [&](int id) {
            return member(id).state().position() < position + kLogMax ||
                   sim::MemberDirectory(host(id).disk()).has_frame(position);
        };
        for (const Instant end = now() + seconds(6); is_kept(0) || is_kept(1) || is_kept(2);) {
            REQUIRE(now() < end);
            filler.ask(4, 4'000);
            run_for(milliseconds(20));
        }
        settle(filler);
    }

    static constexpr std::int64_t kLogMax = 256 * 1024;
};

TEST_CASE_FIXTURE(PurgingScene, "inbox: a purge does not matter to a gateway that has missed nothing") {
    Desk& desk = open();
    desk.ask(1);
    settle(desk);
    deafen_clients();
    purge();
    replace_leader();
    net.mend();
    desk.ask(1);
    settle(desk);
    CHECK(traffic.fetches == 0);
}

TEST_CASE_FIXTURE(PurgingScene, "inbox: a gateway ends if all members have purged its gap") {
    Desk& desk = open();
    deafen_clients();
    desk.ask(1);
    REQUIRE(run_until([this] { return order().find("desk")->sequence == 1; }, seconds(1)));
    purge();
    restart_two_from_snapshots();
    net.mend();
    CHECK(end_of(desk, seconds(10)) == "LOG_PURGED");
    CHECK(traffic.fetches >= 2);
}

TEST_CASE_FIXTURE(PurgingScene, "inbox: after a purge, a gateway resumes only if it has missed nothing") {
    Desk& first = open();
    first.ask(1);
    settle(first);
    const Bookmark bookmark = close(first);
    purge();
    Desk& second = open({.name = "desk", .bookmark = bookmark});
    second.ask(1);
    settle(second);
    (void)close(second);
    CHECK(end_of(start_desk({.name = "desk", .bookmark = bookmark}), seconds(5)) == "LOG_PURGED");
    Desk& fresh = open();
    fresh.ask(1);
    settle(fresh);
}

// ---- other histories

struct RecoveringScene : InboxScene {
    /// As `fulmar cluster recover` does, on a member that is down.
    void recover_from(int id) {
        drivers::MemoryStorage storage(host(id).disk(), {});
        archive::StorageHub hub(storage);
        Instant time = clock_of(id);
        const auto run = [&](auto& job) {
            for (int turn = 0; !job.is_done(); ++turn) {
                REQUIRE(turn < 100'000);
                time = time + microseconds(100);
                (void)hub.poll(256);
                job.poll(time);
            }
            REQUIRE_FALSE(job.error());
        };
        cluster::MemberOptions options = member_options();
        options.id = id;
        const std::int64_t epoch_ms = node(id).clock().epoch_ms();
        cluster::MemberOpening opening(hub, options, {1, 1}, epoch_ms);
        run(opening);
        const auto plan = cluster::plan_recovery(opening.log(), {5, {7, 9}}, epoch_ms);
        cluster::LogBranching branching(opening.log().take_store(), plan);
        run(branching);
    }
};

TEST_CASE_FIXTURE(
    RecoveringScene, "inbox: a recovery ends a gateway, whose bookmark tells what has survived") {
    Desk& first = open();
    first.ask(5);
    settle(first);
    run_for(milliseconds(100));  // The survivor has it all.
    kill_members();
    recover_from(beside);
    host(beside).start();
    REQUIRE(end_of(first, seconds(8)) == "OTHER_HISTORY");

    const Desk& second = open({.name = "desk", .bookmark = first.core->bookmark()});
    const Gateway::Survived survived = second.core->survived().value();
    CHECK(survived.is_history_changed);
    CHECK(survived.sequence == 5);
}

TEST_CASE_FIXTURE(InboxScene, "inbox: a gateway ends if the log has lost a tail that it has seen") {
    // It writes nothing, so only the check of its place can show the loss.
    const Desk& desk = open({.name = "desk", .reads = Reads::kInboxAndPublished});
    Desk& publisher = open({.name = "publisher"});
    run_for(milliseconds(100));
    const std::vector<drivers::MemoryDisk> earlier{host(0).disk(), host(1).disk(), host(2).disk()};
    publisher.ask(20, 1'000, true);
    await(desk, &Desk::published, 20);
    publisher.is_paused = true;
    kill_members();
    for (int id = 0; id < kMembers; ++id) {
        host(id).disk() = earlier[static_cast<std::size_t>(id)];
        host(id).start();
    }
    CHECK(end_of(desk, seconds(5)) == "OTHER_HISTORY");
}

}  // namespace
}  // namespace fulmar::scenario
