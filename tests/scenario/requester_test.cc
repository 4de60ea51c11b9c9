// A requester's protocol on a whole sequencer, in virtual time.
#include "sequencer/client/gateway/lasting_gateway.h"
#include "sequencer/client/replica/follower_core.h"
#include "tests/scenario/sequencer_stage.h"
#include "tests/sim/snapshot_shelf.h"

namespace fulmar::scenario {
namespace {

constexpr std::size_t kTooLong = 40'000;
constexpr std::size_t kTooLongForStream = 3'000'000;

/// Answers each request with its text, and sends a reminder that is due at the very next index. To "L" and
/// "H" it answers too much, and to "M" it does that first.
class Reminding final : public Application {
  public:
    void on_message(const Sequenced& message, Turn& turn) override {
        if (message.is_refused) {
            return;
        }
        handled += message.text();
        asker_ = message.from;
        if (message.text() == "L" || message.text() == "M" || message.text() == "H") {
            turn.reply(std::string(message.text() == "H" ? kTooLongForStream : kTooLong, 'x'));
        }
        if (message.text() != "L" && message.text() != "H") {
            turn.reply(message.text());
        }
        turn.schedule(1, turn.time_ns());
    }
    void on_timer(std::uint64_t /*timer*/, Turn& turn) override { turn.send(asker_, "reminder"); }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write("-" + handled);
        return true;
    }
    [[nodiscard]] Status load_snapshot(
        std::span<const std::byte> /*record*/, std::uint32_t /*version*/) override {
        return fail(ErrorCode::kNotSupported, "no replica restarts here");
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return handled.size(); }

    std::string handled;

  private:
    SourceId asker_ = 0;
};

struct RemindingReplica final : sim::SimProcess::Life {
    RemindingReplica(Client& client, FollowerOptions options)
        : core(client, std::move(options), std::make_unique<sim::SnapshotShelf>(files)) {
        core.add("bank", 1, application);
    }
    int poll(Instant now) override { return core.poll(now); }
    [[nodiscard]] std::string end() const override { return core.error() ? core.error()->message : ""; }

    sim::SnapshotShelf::Files files;
    Reminding application;
    Follower::Core core;
};

struct Teller final : sim::SimProcess::Life {
    Teller(Client& client, const RequesterOptions& options) : gateway(with_reminders(options)) {
        gateway.use(client, options.sequencer.channel);
    }
    int poll(Instant now) override {
        polled_at = now;
        return is_paused ? 0 : gateway.poll(now);
    }
    [[nodiscard]] std::string end() const override { return ""; }

    /// Each letter is a request.
    void ask(std::string_view letters, Instant deadline = Instant::never()) {
        for (const char& letter : letters) {
            REQUIRE(
                gateway.request(std::as_bytes(std::span(&letter, 1)), deadline, [this](const Answer& answer) {
                    answers += answer ? answer.text() : "?";
                    last = answer;
                }));
        }
    }
    RequesterOptions with_reminders(RequesterOptions options) {
        options.on_message = [this](const Sequenced& message) {
            CHECK(message.text() == "reminder");
            CHECK(message.answers == 0);
            ++reminders;
        };
        return options;
    }

    Instant polled_at;
    bool is_paused = false;
    std::string answers;
    Answer last;
    int reminders = 0;
    sequencer::LastingGateway gateway;
};

class RequesterScene : public SequencerStage {
  public:
    explicit RequesterScene(const agent::DriverOptions& driver = sim::base_plan(1).driver)
        : SequencerStage(milliseconds(1), kSessionTimeout, kPace, driver) {}

    /// The test case runs twice: with the feed, as all others do, and with an inbox.
    void read_both_ways() {
        SUBCASE("feed") {}
        SUBCASE("inbox") {
            reads_ = Reads::kInbox;
        }
    }
    Teller& start_teller(bool shares_name = false) {
        const RequesterOptions options{
            .sequencer = listed, .name = "teller", .shares_name = shares_name, .reads = reads_};
        const Started started =
            start(kClients, [options](Client& client) { return std::make_unique<Teller>(client, options); });
        REQUIRE(run_until([&] { return started.process.life() != nullptr; }, seconds(5)));
        return static_cast<Teller&>(*started.process.life());
    }
    Teller& open_teller(bool shares_name = false) {
        if (replica_ == nullptr) {
            start_replica();
        }
        Teller& teller = start_teller(shares_name);
        REQUIRE(run_until([&] { return teller.gateway.has_opened(); }, seconds(5)));
        return teller;
    }
    void start_replica(int machine = kClients) {
        const FollowerOptions options{
            .sequencer = machine == kClients ? listed : options_at(machine), .replica = "a"};
        (void)start(machine, [this, options](Client& client) {
            auto life = std::make_unique<RemindingReplica>(client, options);
            replica_ = life.get();
            return life;
        });
        REQUIRE(run_until([this] { return replica_ != nullptr && replica_->core.is_live(); }, seconds(5)));
    }
    void settle(const Teller& teller) {
        REQUIRE(run_until([&] { return teller.gateway.open_requests() == 0; }, seconds(10)));
    }
    /// It has sent "bc", and has seen nothing of them.
    void pause_until_gone(Teller& teller) {
        teller.ask("a");
        settle(teller);
        teller.ask("bc");
        run_for(microseconds(200));
        teller.is_paused = true;
        teller.ask("d");
        run_for(kSessionTimeout * 2);
        REQUIRE(handled() == "abc");
    }
    [[nodiscard]] const std::string& handled() const { return replica_->application.handled; }
    /// Returns a gateway whose calls wait in virtual time.
    [[nodiscard]] std::unique_ptr<Gateway> open_gateway(Client& client) const {
        auto core =
            std::make_unique<Gateway::Core>(client, GatewayOptions{.sequencer = listed, .name = "desk"});
        REQUIRE(core->await_opening());
        return std::make_unique<Gateway>(std::move(core));
    }

    SequencerOptions listed = options_at(kClients);  ///< for the programs that start next

  private:
    static constexpr Duration kSessionTimeout = milliseconds(1500);

    Reads reads_ = Reads::kFeed;
    RemindingReplica* replica_ = nullptr;
};

TEST_CASE_FIXTURE(RequesterScene, "requester: a timer that is due at a request's index is not its answer") {
    read_both_ways();
    Teller& teller = open_teller();
    teller.ask("abcde");
    REQUIRE(run_until([&] { return teller.reminders == 5; }, seconds(1)));
    CHECK(teller.answers == "abcde");
}

TEST_CASE_FIXTURE(RequesterScene, "requester: it waits for the cluster's first application") {
    Teller& teller = start_teller();
    run_for(milliseconds(500));
    CHECK(teller.gateway.why_closed().find("no application") != std::string::npos);
    start_replica();
    CHECK(run_until([&] { return teller.gateway.has_opened(); }, seconds(5)));
}

TEST_CASE_FIXTURE(
    RequesterScene, "requester: after it was declared gone, it gets its answers and sends the rest") {
    read_both_ways();
    Teller& teller = open_teller();
    pause_until_gone(teller);
    teller.is_paused = false;
    settle(teller);
    CHECK(teller.answers == "abcd");
    CHECK(handled() == "abcd");
}

TEST_CASE_FIXTURE(RequesterScene, "requester: a full driver of its own is named, and not the cluster") {
    start_replica(0);
    Teller& teller = start_teller();
    const auto has_subscribed = [&] {
        const std::string why = teller.gateway.why_closed();
        return !why.empty() && why.find("subscription") == std::string::npos;
    };
    REQUIRE(run_until(has_subscribed, seconds(1)));
    fill_memory(kClients);
    const auto said = [&] {
        return teller.gateway.error() ? teller.gateway.error()->message : teller.gateway.why_closed();
    };
    REQUIRE(run_until([&] { return said().find("--shm-size") != std::string::npos; }, seconds(3)));
    CHECK(said().find("cluster") == std::string::npos);
}

TEST_CASE_FIXTURE(RequesterScene, "requester: it pauses before it asks a slow driver again") {
    listed.connect_timeout = microseconds(1);
    Teller& teller = start_teller();
    const auto pauses = [&] { return teller.gateway.why_closed().find("next attempt") != std::string::npos; };
    REQUIRE(run_until(pauses, milliseconds(100)));
    CHECK_FALSE(run_until([&] { return !pauses(); }, milliseconds(400)));
    CHECK_FALSE(teller.gateway.error());
}

TEST_CASE_FIXTURE(RequesterScene, "requester: a request that times out on a full driver says so") {
    start_replica(0);
    Teller& teller = open_teller();
    const auto neighbour = connect(kClients);
    fill_memory(kClients);
    REQUIRE_FALSE(neighbour->add_exclusive_publication("aeron:ipc", 1));
    teller.ask("a", clock_of(kClients) + microseconds(100));  // A sync takes longer.
    settle(teller);
    CHECK(teller.last.text().find("the media driver on this machine has no space") != std::string::npos);
    CHECK(teller.last.text().find("fulmar status") == std::string::npos);
}

TEST_CASE_FIXTURE(
    RequesterScene, "requester: a full driver of the leader is named, there and at the others") {
    start_replica();
    const int full = leader();
    fill_memory(full);
    Teller& teller = start_teller();
    const std::string words = "the driver at " + listing_of(full).substr(2) + " says that it has no space";
    CHECK(
        run_until([&] { return teller.gateway.why_closed().find(words) != std::string::npos; }, seconds(3)));
    const auto knows = [&](int id) {
        return std::ranges::any_of(troubles_of(member(id).health()), [full](const health::Trouble& each) {
            return each.kind == health::Kind::kNoSpace && each.subject == std::to_string(full);
        });
    };
    CHECK(run_until([&] { return knows(0) && knows(1) && knows(2); }, seconds(2)));
}

TEST_CASE_FIXTURE(RequesterScene, "requester: it does not fence a successor, even one that has ended") {
    Teller& first = open_teller();
    pause_until_gone(first);
    Teller& second = open_teller();
    second.ask("x");
    settle(second);
    SUBCASE("runs") {}
    SUBCASE("is gone too") {
        second.is_paused = true;
        run_for(seconds(3));
    }
    first.is_paused = false;
    settle(first);
    CHECK(first.gateway.end_reason() == EndReason::kFenced);
    second.is_paused = false;
    second.ask("y");
    settle(second);
    CHECK(second.answers == "xy");
    CHECK(handled() == "abcxy");
}

TEST_CASE_FIXTURE(RequesterScene, "requester: answers that came during a pause go before their timeouts") {
    read_both_ways();
    Teller& teller = open_teller();
    teller.ask("abc", teller.polled_at + milliseconds(100));
    run_for(microseconds(200));
    teller.is_paused = true;
    run_for(seconds(3));
    teller.is_paused = false;
    settle(teller);
    CHECK(teller.answers == "abc");
}

TEST_CASE_FIXTURE(RequesterScene, "requester: those that share a name all write") {
    const std::array tellers{&open_teller(true), &open_teller(true), &open_teller(true)};
    for (Teller* each : tellers) {
        each->ask("s");
        settle(*each);
        CHECK(each->answers == "s");
    }
}

TEST_CASE_FIXTURE(RequesterScene, "requester: one that shares a name takes another after a pause") {
    Teller& first = open_teller(true);
    first.is_paused = true;
    run_for(seconds(3));
    Teller& second = open_teller(true);
    first.is_paused = false;
    first.ask("a");
    second.ask("b");
    settle(first);
    settle(second);
    CHECK(first.answers + second.answers == "ab");
}

TEST_CASE_FIXTURE(RequesterScene, "requester: an answer that is too long ends its request at once") {
    read_both_ways();
    Teller& teller = open_teller();
    for (const auto& [request, length] : {std::pair("L", kTooLong), std::pair("H", kTooLongForStream)}) {
        teller.ask(request);
        REQUIRE(run_until([&] { return teller.gateway.open_requests() == 0; }, milliseconds(100)));
        CHECK(teller.last.outcome == Answer::Outcome::kTimedOut);
        CHECK(teller.last.is_in_order);
        CHECK(teller.last.text().find(std::to_string(length) + " bytes, which is too long") !=
              std::string::npos);
    }
    teller.ask("aLbMc");
    settle(teller);
    CHECK(teller.answers == "??a?bMc");
}

TEST_CASE_FIXTURE(RequesterScene, "requester: it and a replica outlast the only member that they list") {
    int first = leader();
    SUBCASE("the leader") {}
    SUBCASE("a follower") {
        first = (first + 1) % kMembers;
    }
    listed.members = listing_of(first);
    Teller& teller = open_teller();
    remove(first);
    teller.ask("a");
    settle(teller);
    teller.is_paused = true;
    run_for(seconds(3));
    teller.is_paused = false;
    teller.ask("b");
    settle(teller);
    CHECK(teller.answers == "ab");
}

TEST_CASE_FIXTURE(RequesterScene, "requester: its end sends the requests that wait for a poll") {
    start_replica();
    const auto client = connect(kClients);
    std::optional<sequencer::LastingGateway> gateway;
    gateway.emplace(RequesterOptions{.sequencer = listed, .name = "teller"}).use(*client, listed.channel);
    const auto has_opened = [&] {
        (void)(client->poll() + gateway->poll(client->now()));
        return gateway->has_opened();
    };
    REQUIRE(run_until(has_opened, seconds(5)));
    REQUIRE(gateway->request(bytes_of('z'), Instant::never(), [](const Answer&) { FAIL("it is called"); }));
    gateway.reset();
    CHECK(run_until([&] { return handled() == "z"; }, milliseconds(100)));
}

TEST_CASE_FIXTURE(RequesterScene, "requester: its end outlasts the timeouts of its requests") {
    Teller& teller = open_teller();
    teller.ask("xy", teller.polled_at);
    const auto step = [this] { return (void)run_until([] { return false; }, milliseconds(1)), now(); };
    CHECK(teller.gateway.deliver(now(), seconds(5), step) == "");
    CHECK(run_until([&] { return handled() == "xy"; }, seconds(1)));
}

/// Its publications outlast their receivers' silence for as long as they do by default.
struct PatientScene : RequesterScene {
    PatientScene() : RequesterScene(patient_driver()) {}

    static agent::DriverOptions patient_driver() {
        auto driver = sim::base_plan(1).driver;
        driver.publication_connection_timeout = agent::DriverOptions{}.publication_connection_timeout;
        return driver;
    }
};

TEST_CASE_FIXTURE(PatientScene, "gateway: the verdict names one that hears nothing") {
    start_replica(leader());
    const Teller& teller = open_teller();
    const auto verdict = [this] { return line_of(health::Verdict{member(leader()).cause()}, {}); };
    const auto is_stopped = [&] { return verdict().starts_with("Stopped"); };
    REQUIRE(run_until([&] { return !is_stopped(); }, seconds(2)));
    REQUIRE_MESSAGE(!run_until(is_stopped, seconds(7)), verdict());
    const Instant healed = now() + seconds(45);
    for (int id = 0; id < kMembers; ++id) {
        net.cut(id, kClients, healed);
    }
    REQUIRE(run_until(is_stopped, seconds(7)));
    CHECK_MESSAGE(verdict().find("'teller' is a gateway that the feed") != std::string::npos, verdict());
    CHECK_FALSE(run_until([&] { return !is_stopped(); }, healed - now()));
    CHECK(run_until([&] { return !is_stopped(); }, seconds(10)));
    CHECK_FALSE(teller.gateway.error());
}

TEST_CASE_FIXTURE(RequesterScene, "gateway: its end waits for the order, and reports what that lacks") {
    start_replica();
    std::string error;
    listed.on_error = [&](const Error& each) { error = each.message; };
    const auto client = connect(kClients);
    auto gateway = open_gateway(*client);
    const std::string message(20'000, 'm');
    SUBCASE("more than its stream holds") {
        for (int i = 0; i < 60; ++i) {
            REQUIRE(gateway->send(std::as_bytes(std::span(message))));
        }
        gateway.reset();
        CHECK(error.empty());
        CHECK(run_until([&] { return handled().size() == 60 * message.size(); }, seconds(2)));
    }
    SUBCASE("after a newer gateway has taken its name") {
        const auto newer = open_gateway(*client);
        REQUIRE(gateway->send(bytes_of('z')));
        const auto has_ended = [&] {
            (void)(client->poll() + gateway->poll(client->now(), [](const Sequenced&) {}));
            return gateway->error().has_value();
        };
        REQUIRE(run_until(has_ended, seconds(5)));
        gateway.reset();
        CHECK(error.find("from number 1 on may not be in the order") != std::string::npos);
    }
    SUBCASE("without a cluster") {
        for (int id = 0; id < kMembers; ++id) {
            net.cut(kClients, id, now() + seconds(60));
        }
        REQUIRE(gateway->send(bytes_of('z')));
        const Instant began = now();
        gateway.reset();
        CHECK(now() - began < milliseconds(5'100));
        CHECK(error.find("from number 1 on may not be in the order") != std::string::npos);
    }
}

}  // namespace
}  // namespace fulmar::scenario
