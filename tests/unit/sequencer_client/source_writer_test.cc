#include "sequencer/client/source_writer.h"

#include "cluster/used_log.h"
#include "scripted_sequencer.h"
#include "sequencer/application/application_host.h"
#include "sequencer/client/replica/replica_writer.h"
#include "tests/unit/sequencer/scripted_application.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using fulmar::sequencer::test::ScriptedSequencer;
using fulmar::sequencer::test::Stage;

namespace {

/// A writer, its outbox, and the sequencer that it writes to.
struct Writing {
    explicit Writing(const std::string& name = "desk", SourceKind kind = SourceKind::kGateway) {
        options.sequencer.members = cluster_client::test::kEndpoints;
        options.sequencer.channel = cluster_client::test::kEgressChannel;
        options.sequencer.connect_timeout = seconds(2);
        options.sequencer.on_error = [this](const Error& error) { errors.push_back(error.message); };
        options.name = name;
        options.kind = kind;
        options.replica = kind == SourceKind::kGroup ? "a" : "";
        begin();
    }
    void begin() { writer = std::make_unique<SourceWriter>(*stage.client, options, outbox); }

    void step() {
        stage.step();
        stage.client->poll();
        writer->poll(stage.now());
        writer->send(true);
        outbox.release(writer->sequenced());
    }
    template <class Condition>
    bool run_until(Condition&& condition, Duration limit = seconds(10)) {
        for (const Instant end = stage.now() + limit; !condition() && stage.now() < end;) {
            step();
        }
        return condition();
    }
    void run(Duration duration) {
        (void)run_until([] { return false; }, duration);
    }
    void open() {
        REQUIRE_MESSAGE(run_until([&] { return writer->is_open(); }), "waits for ", writer->step());
    }
    void add(int count) {
        for (int i = 0; i < count; ++i) {
            const std::string text = std::to_string(outbox.next());
            outbox.add(cluster_client::test::bytes_of(text), kEverybody, 0);
            expected.push_back(options.name + ": " + text);
        }
    }
    bool is_sequenced() {
        return run_until([&] { return outbox.size() == 0; });
    }
    /// The cluster closes the writer's session, and applies that.
    void lose_session(std::string_view why) {
        constexpr std::int64_t session = 1;
        sequencer.order.on_session_end(session);
        stage.cluster.send<cluster::SessionEvent>(session, [&](auto& event) {
            event.template set<"clusterSessionId">(session);
            event.template set<"code">(cluster::EventCode::kClosed);
            event.template data<"detail">(why);
        });
        CHECK(run_until([&] { return !writer->is_open(); }));
    }

    Stage stage;
    ScriptedSequencer sequencer{stage};
    SourceWriter::Options options;
    Outbox outbox;
    std::vector<std::string> errors;
    std::vector<std::string> expected;
    std::unique_ptr<SourceWriter> writer;
};

}  // namespace

TEST_CASE("source writer: opens its source and brings its messages into the order") {
    Writing at;
    at.open();
    REQUIRE(at.writer->opening());
    CHECK(at.writer->opening()->id == 1);
    CHECK(at.writer->opening()->epoch == 1);
    CHECK(at.writer->opening()->index == 1);
    at.add(500);
    CHECK(at.is_sequenced());
    CHECK(at.sequencer.texts() == at.expected);
    CHECK(at.sequencer.count<Batch>() < 10);
}

TEST_CASE("source writer: asks again when nobody answers, and opens once") {
    Writing at;
    at.sequencer.is_deaf = true;
    at.run(milliseconds(400));
    CHECK_FALSE(at.writer->is_open());
    at.sequencer.is_deaf = false;
    at.open();
    CHECK(at.sequencer.order.find("desk")->epoch == 1);
}

TEST_CASE("source writer: a message longer than a frame travels alone") {
    Writing at;
    at.open();
    at.add(3);
    const std::string text(5000, 'x');
    at.outbox.add(cluster_client::test::bytes_of(text), kEverybody, 0);
    at.expected.push_back("desk: " + text);
    at.add(3);
    CHECK(at.is_sequenced());
    CHECK(at.sequencer.texts() == at.expected);
    CHECK(at.sequencer.count<Batch>() == 3);
}

TEST_CASE("source writer: each message is in the order once, whoever leads") {
    Writing at;
    at.open();
    for (std::size_t round = 1; round <= 6; ++round) {
        at.add(100);
        at.step();
        // The old leader takes some of them, and loses others.
        at.add(100);
        at.sequencer.is_deaf = round % 2 == 0;
        at.step();
        at.add(100);
        at.step();
        at.sequencer.elect(round % 3);
        at.sequencer.is_deaf = false;
        at.add(100);
        CHECK(at.is_sequenced());
    }
    CHECK(at.sequencer.texts() == at.expected);
    CHECK(at.errors.empty());
}

TEST_CASE("source writer: looks for a leader when the old one is silent") {
    Writing at;
    at.open();
    at.stage.cluster.is_dead[0] = true;
    at.add(10);
    at.run(milliseconds(20));
    at.stage.cluster.elect(2, false);
    at.sequencer.elect(2);
    CHECK(at.run_until([&] { return at.outbox.size() == 0; }, milliseconds(500)));
    CHECK(at.sequencer.texts() == at.expected);
}

TEST_CASE("source writer: a gateway that waits for the cluster outlasts a long outage") {
    for (const bool waits : {false, true}) {
        Writing at;
        at.options.waits_for_cluster = waits;
        at.begin();
        at.open();
        std::ranges::fill(at.stage.cluster.is_dead, true);
        at.add(10);
        at.run(seconds(7));
        CHECK(at.writer->end_reason() == (waits ? EndReason::kNone : EndReason::kTimedOut));
        std::ranges::fill(at.stage.cluster.is_dead, false);
        CHECK(at.is_sequenced() == waits);
    }
}

TEST_CASE("source writer: progress that was lost is asked for") {
    Writing at;
    at.open();
    at.sequencer.is_mute = true;
    at.add(10);
    at.run(milliseconds(10));
    CHECK(at.outbox.size() == 10);
    at.sequencer.is_mute = false;
    CHECK(at.run_until([&] { return at.outbox.size() == 0; }, milliseconds(200)));
    CHECK(at.sequencer.texts() == at.expected);
}

TEST_CASE("source writer: goes on by another session where the log has not given it up") {
    Writing at;
    at.open();
    at.add(10);
    CHECK(at.is_sequenced());
    at.add(10);
    at.lose_session("moved");
    CHECK(at.is_sequenced());
    CHECK(at.sequencer.texts() == at.expected);
    CHECK(at.sequencer.order.find("desk")->epoch == 1);
    REQUIRE(at.errors.size() == 1);
    CHECK(at.errors[0].find("moved") != std::string::npos);
}

TEST_CASE("source writer: a gateway whose end the log has does not go on") {
    Writing at;
    at.open();
    at.sequencer.give_up(*at.sequencer.order.find("desk"));
    at.lose_session("silent");
    CHECK(at.run_until([&] { return at.writer->error().has_value(); }));
    CHECK(at.writer->error()->message.find("told applications that it is gone") != std::string::npos);
    at.add(1);
    at.run(milliseconds(50));
    CHECK(at.sequencer.texts().empty());
}

TEST_CASE("source writer: only a gateway that has confirmed its opening is the next one's previous") {
    Writing at;
    at.options.needs_confirmation = true;
    at.open();
    at.add(7);
    CHECK(at.is_sequenced());
    // Two opens fail: one without its answer, and one after it.
    at.sequencer.is_mute = true;
    at.begin();
    REQUIRE(at.run_until([&] { return at.sequencer.order.find("desk")->epoch == 2; }));
    at.sequencer.is_mute = false;
    at.begin();
    at.open();
    at.begin();
    at.open();
    CHECK(at.writer->opening()->previous == 7);
    at.sequencer.is_deaf = true;
    at.writer->confirm();
    at.run(milliseconds(100));
    CHECK_FALSE(at.writer->is_confirmed());
    at.sequencer.is_deaf = false;
    REQUIRE(at.run_until([&] { return at.writer->is_confirmed(); }));
    at.begin();
    at.open();
    CHECK(at.writer->opening()->previous == 0);
}

TEST_CASE("source writer: a gateway that comes back too late does not hide its messages from the next one") {
    Writing at;
    at.open();
    at.add(7);
    CHECK(at.is_sequenced());
    at.sequencer.give_up(*at.sequencer.order.find("desk"));
    at.lose_session("silent");
    REQUIRE(at.run_until([&] { return at.writer->error().has_value(); }));
    CHECK(to_string(at.writer->end_reason()) == "DECLARED_GONE");
    at.begin();
    at.open();
    CHECK(at.writer->opening()->previous == 7);
}

TEST_CASE("source writer: a replica comes back into its group") {
    Writing at("engine", SourceKind::kGroup);
    at.open();
    at.add(10);
    CHECK(at.is_sequenced());
    at.sequencer.give_up(*at.sequencer.order.find("engine"));
    at.lose_session("silent");
    at.add(10);
    CHECK(at.is_sequenced());
    CHECK(at.sequencer.texts() == at.expected);
    CHECK(at.sequencer.order.find("engine")->epoch == 1);
}

TEST_CASE("source writer: a newer gateway of the name fences it") {
    Writing at;
    at.open();
    const std::uint32_t epoch = at.sequencer.order.find("desk")->epoch;
    at.stage.cluster.send<Progress>(1, [&](auto& progress) {
        progress.template set<"leadershipTerm">(at.stage.cluster.term)
            .template set<"clusterSessionId">(std::int64_t{1})
            .template set<"source">(at.writer->opening()->id)
            .template set<"epoch">(epoch + 1);
    });
    CHECK(at.run_until([&] { return at.writer->error().has_value(); }));
    CHECK(at.writer->error()->message.find("another gateway has opened 'desk'") == 0);
    CHECK(to_string(at.writer->end_reason()) == "FENCED");
}

TEST_CASE("source writer: says what it waited for where the cluster is no sequencer") {
    Writing at;
    at.sequencer.is_deaf = true;
    at.run(milliseconds(200));
    CHECK(at.writer->step().find("is the cluster a sequencer?") != std::string_view::npos);
}

TEST_CASE("source writer: a name that the log does not take is refused at once") {
    Writing at(std::string(300, 'n'));
    at.step();
    REQUIRE(at.writer->error());
    CHECK(at.writer->error()->message.find("1 to 255") != std::string::npos);
}

TEST_CASE("source writer: a gateway ends when the order has lost messages that it had") {
    Writing at;
    at.open();
    at.add(3);
    REQUIRE(at.is_sequenced());
    const OrderState earlier = at.sequencer.order;
    at.add(3);
    REQUIRE(at.is_sequenced());
    at.sequencer.order = earlier;
    at.sequencer.elect(1);
    at.add(1);
    REQUIRE(at.run_until([&] { return at.writer->error().has_value(); }));
    CHECK(at.writer->end_reason() == EndReason::kOtherHistory);
    CHECK(at.writer->error()->message.find("lacks them from number 4 on") != std::string::npos);
}

TEST_CASE("replica writer: sends nothing to a leader whose term it has not read") {
    Stage stage;
    ScriptedSequencer sequencer(stage);
    FollowerOptions options;
    options.sequencer.members = cluster_client::test::kEndpoints;
    options.sequencer.channel = cluster_client::test::kEgressChannel;
    options.replica = "a";
    fulmar::sequencer::test::Scripted application;
    ApplicationHost host;
    Replica& replica = host.add("engine", 1, application);
    replica.outbox().add(cluster_client::test::bytes_of("answer"), kEverybody, 0);
    ReplicaWriter writer(*stage.client, options, replica, host.order());
    const auto run_in_term = [&](std::int64_t term) {
        for (const Instant end = stage.now() + milliseconds(500); stage.now() < end;) {
            stage.step();
            stage.client->poll();
            (void)writer.poll(stage.now(), 1, term, true);
        }
    };
    const std::int64_t read_term = stage.cluster.term;
    SUBCASE("after a branch") {
        stage.cluster.term += cluster::kRecoveryTermStep;
    }
    SUBCASE("after an election, which may follow the loss of a tail in memory") {
        ++stage.cluster.term;
    }
    run_in_term(read_term);
    REQUIRE(writer.has_opened());
    CHECK(sequencer.texts().empty());
    run_in_term(stage.cluster.term);
    CHECK(sequencer.texts() == std::vector<std::string>{"engine: answer"});
}
