// One replica of a bank has a wrong balance, which must not replace the right one.
#include <array>
#include <deque>
#include <optional>

#include "sequencer/client/gateway/gateway_core.h"
#include "sequencer/client/replica/follower_core.h"
#include "sequencer/leader/control/operator_wire.h"
#include "tests/scenario/sequencer_stage.h"
#include "tests/sim/snapshot_shelf.h"

namespace fulmar::scenario {
namespace {

using sequencer::ControlVerb;

/// Answers each request with its balance.
struct BankReplica final : sim::SimProcess::Life, Application {
    BankReplica(
        Client& client, FollowerOptions options, std::uint32_t version, sim::SnapshotShelf::Files& files)
        : core(client, std::move(options), std::make_unique<sim::SnapshotShelf>(files)) {
        core.add("bank", version, *this);
        replica().states().compare_by_time({});  // Its hash is too slow for that.
    }
    int poll(Instant now) override {
        if (now < busy_until || (hangs_before_voting && replica().rules().hand_over())) {
            return 0;
        }
        const std::uint64_t before = core.index();
        const int work = core.poll(now);
        busy_until = core.index() != before && !core.is_live() ? now + replay_rest : busy_until;
        return work;
    }
    [[nodiscard]] std::string end() const override { return core.error() ? core.error()->message : ""; }
    [[nodiscard]] sequencer::Replica& replica() const { return *core.services().host.replicas().front(); }

    void on_message(const Sequenced& /*message*/, Turn& turn) override { turn.reply(bytes_of(balance)); }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write(bytes_of(balance));
        return true;
    }
    [[nodiscard]] Status load_snapshot(
        std::span<const std::byte> record, std::uint32_t /*version*/) override {
        balance = base::load_le<std::uint64_t>(record.data(), 0);
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return balance; }

    std::uint64_t balance = 99;
    Instant busy_until;
    bool hangs_before_voting = false;
    Duration replay_rest{};  ///< after each turn in which it catches up
    Follower::Core core;
};

struct BankCustomer final : sim::SimProcess::Life {
    BankCustomer(Client& client, GatewayOptions options) : core(client, std::move(options)) {}
    int poll(Instant now) override {
        if (!is_open) {
            is_open = core.begin(now);
            return 0;
        }
        return core.poll(now, [this](const Sequenced& message) {
            if (message.from != core.writer().opening()->id && !message.is_refused) {
                answer = base::load_le<std::uint64_t>(message.bytes.data(), 0);
            }
        });
    }
    [[nodiscard]] std::string end() const override { return core.error() ? core.error()->message : ""; }

    Gateway::Core core;
    bool is_open = false;
    std::optional<std::uint64_t> answer;
};

class BankScene : public SequencerStage {
  public:
    BankScene() : SequencerStage({}, seconds(10), {microseconds(200), milliseconds(2)}) {}
    ~BankScene() { end_processes(); }

    Started launch(FollowerOptions options, std::uint32_t version = 1) {
        options.sequencer = options_at(kClients);
        sim::SnapshotShelf::Files& files = folders_.emplace_back();
        return start(kClients, [options, version, &files](Client& client) {
            return std::make_unique<BankReplica>(client, options, version, files);
        });
    }
    Started live(FollowerOptions options) {
        const Started started = launch(std::move(options));
        await_live(started);
        return started;
    }
    void await_live(const Started& started) {
        REQUIRE(run_until(
            [&] { return started.process.life() != nullptr && bank(started).core.is_live(); }, seconds(5)));
        run_for(milliseconds(50));
    }
    [[nodiscard]] static BankReplica& bank(const Started& started) {
        return static_cast<BankReplica&>(*started.process.life());
    }
    /// Returns the bank's answer, or 0 if it gives none.
    std::uint64_t ask() {
        if (customer_ == nullptr) {
            const GatewayOptions options{.sequencer = options_at(kClients), .name = "customer"};
            customer_ = &start(kClients, [options](Client& client) {
                return std::make_unique<BankCustomer>(client, options);
            }).process;
            REQUIRE(
                run_until([this] { return customer_->life() != nullptr && customer().is_open; }, seconds(5)));
        }
        customer().answer.reset();
        REQUIRE(customer().core.send(std::vector<std::byte>(1)));
        (void)run_until([this] { return customer().answer.has_value(); }, seconds(2));
        return customer().answer.value_or(0);
    }
    /// The sound replicas answer first, so the order shows that this one is wrong.
    void expose(const Started& wrong) {
        pause(wrong, milliseconds(60));
        REQUIRE(ask() == 99);
        REQUIRE(run_until([&] { return bank(wrong).replica().divergence().has_value(); }, seconds(1)));
        run_for(milliseconds(50));
    }
    /// Makes the log so long that a slow replay takes seconds.
    void fill_log() {
        for (int i = 0; i < 600; ++i) {
            REQUIRE(ask() == 99);
        }
        run_for(milliseconds(50));
    }
    /// Waits until the replica's next process has begun a slow replay.
    void replay_slowly(const Started& started) {
        REQUIRE(run_until([&] { return started.process.life() != nullptr; }, seconds(20)));
        bank(started).replay_rest = milliseconds(100);
        REQUIRE(run_until([&] { return bank(started).core.index() > 0; }, seconds(5)));
    }
    /// Lets another member lead, and hear the replicas.
    void elect() {
        const int former = leader();
        REQUIRE(member(former).operators().on_verb(cluster::OperatorVerb::kTransfer, (former + 1) % 3));
        run_for(seconds(3));
        REQUIRE(leader() != former);
    }
    void launch_heir() {
        (void)launch({.replica = "new"}, 2);
        run_for(seconds(1));
    }
    /// Gives the leader a command, which is about the bank unless it has a name.
    void give(sequencer::ControlCommand command, Duration timeout = seconds(10)) {
        command.name = command.name.empty() ? "bank" : command.name;
        outcome_.reset();
        const_cast<cluster::Layer&>(*member(leader()).layer())
            .execute(sequencer::encode_command(command, 0, timeout), leader(), clock_of(leader()),
                [this, command](const cluster::CommandOutcome& outcome) {
                    outcome_ = sequencer::decode_outcome(command, outcome.refusal);
                });
    }
    sequencer::ControlOutcome await_outcome() {
        REQUIRE(run_until([this] { return outcome_.has_value(); }, seconds(12)));
        return outcome_.value_or(sequencer::ControlOutcome{});
    }
    sequencer::ControlOutcome outcome_of(
        const sequencer::ControlCommand& command, Duration timeout = seconds(10)) {
        give(command, timeout);
        return await_outcome();
    }
    /// Returns the leader's refusal.
    std::string execute(const sequencer::ControlCommand& command) { return outcome_of(command).refusal; }
    std::string explain_continuing() {
        give({.verb = ControlVerb::kContinue, .wants_explanation = true});
        return await_outcome().explanation;
    }
    /// The slow replicas stand still from the hand-over's beginning on.
    std::string hand_over(std::initializer_list<Started> slow) {
        launch_heir();
        give({.verb = ControlVerb::kSwitch, .version = 2});
        REQUIRE(run_until([this] { return shows(health::Kind::kHandingOver); }, seconds(3)));
        for (const Started& each : slow) {
            pause(each, milliseconds(60));
        }
        return await_outcome().refusal;
    }
    [[nodiscard]] bool shows(health::Kind kind) { return !words_of(kind).empty(); }
    /// Returns what the leader says of such a trouble. Its own words replace those that are derived.
    [[nodiscard]] std::string words_of(health::Kind kind) {
        const cluster::Layer& layer = *member(leader()).layer();
        for (const health::Troubles& all : {layer.troubles(), layer.derived_troubles(clock_of(leader()))}) {
            if (const auto found = std::ranges::find(all, kind, &health::Trouble::kind); found != all.end()) {
                return words_for(*found).text;
            }
        }
        return "";
    }

  private:
    [[nodiscard]] BankCustomer& customer() { return static_cast<BankCustomer&>(*customer_->life()); }

    std::deque<sim::SnapshotShelf::Files> folders_;
    sim::SimProcess* customer_ = nullptr;
    std::optional<sequencer::ControlOutcome> outcome_;
};

}  // namespace

TEST_CASE_FIXTURE(BankScene, "wrong state: a hand-over takes the majority's state, and not the quickest") {
    const Started a = live({.replica = "a"});
    const Started c = live({.replica = "c", .from_start = true});
    bank(live({.replica = "b"})).balance = 30;
    CHECK(hand_over({a, c}) == "");
    CHECK(ask() == 99);
}

TEST_CASE_FIXTURE(BankScene, "wrong state: the snapshot of a replica that has lost the vote is withdrawn") {
    const Started a = live({.replica = "a"});
    const Started c = live({.replica = "c"});
    const Started b = live({.replica = "b"});
    bank(b).balance = 30;
    REQUIRE(execute({.verb = ControlVerb::kSnapshot, .replica = "b"}) == "");
    const std::uint64_t index = bank(b).replica().states().last_sent();
    REQUIRE(hand_over({a, c}) == "");
    run_for(seconds(3));
    CHECK(execute({.verb = ControlVerb::kDropSnapshot, .index = index}).find("withdrawn already") !=
          std::string::npos);
}

TEST_CASE_FIXTURE(BankScene, "wrong state: a tie cancels the hand-over, and names the replicas") {
    const Started a = live({.replica = "a"});
    bank(live({.replica = "b"})).balance = 30;
    CHECK(hand_over({a}).find("'a' against 'b'") != std::string::npos);
}

TEST_CASE_FIXTURE(BankScene, "wrong state: a hand-over waits for a majority that is busy") {
    const Started a = live({.replica = "a"});
    const Started c = live({.replica = "c"});
    bank(live({.replica = "b"})).balance = 30;
    launch_heir();
    Duration length = seconds(4);
    SUBCASE("for a moment") {}
    SUBCASE("for over half of the command's time") {
        length = seconds(6);
    }
    bank(a).busy_until = bank(c).busy_until = clock_of(kClients) + length;
    if (length > seconds(5)) {
        CHECK(execute({.verb = ControlVerb::kSwitch, .version = 2}).find("without 'a' and 'c'") !=
              std::string::npos);
    }
    CHECK(execute({.verb = ControlVerb::kSwitch, .version = 2}) == "");
    CHECK(ask() == 99);
}

TEST_CASE_FIXTURE(BankScene, "wrong state: a dry run is refused like its switch while voters are silent") {
    const Started a = live({.replica = "a"});
    const Started c = live({.replica = "c"});
    (void)live({.replica = "b"});
    launch_heir();
    bank(a).busy_until = bank(c).busy_until = clock_of(kClients) + seconds(9);
    run_for(seconds(3));
    for (const ControlVerb verb : {ControlVerb::kPlanSwitch, ControlVerb::kSwitch}) {
        const std::string refusal = outcome_of({.verb = verb, .version = 2}, seconds(2)).refusal;
        CHECK_MESSAGE(refusal.find("without 'a' and 'c'") != std::string::npos, refusal);
    }
}

TEST_CASE_FIXTURE(BankScene, "wrong state: a standby does not hand over while the only writer catches up") {
    const Started a = live({.replica = "a"});
    const Started s = live({.replica = "s", .writes = false});
    fill_log();
    bank(s).balance = 30;
    launch_heir();
    a.process.die({});
    replay_slowly(a);
    SUBCASE("the writer moves") {}
    SUBCASE("the writer is inside a long entry") {
        run_for(seconds(1));
        bank(a).busy_until = clock_of(kClients) + seconds(5);
        run_for(milliseconds(100));
    }
    for (const ControlVerb verb : {ControlVerb::kPlanSwitch, ControlVerb::kSwitch}) {
        const sequencer::ControlOutcome outcome = outcome_of({.verb = verb, .version = 2}, seconds(2));
        INFO(outcome.refusal, outcome.awaited);
        REQUIRE_FALSE(bank(a).core.is_live());
        CHECK(outcome.awaited.starts_with("the writer 'a' has reached index"));
    }
    REQUIRE(run_until([&] { return bank(a).core.is_live(); }, seconds(10)));
    CHECK(execute({.verb = ControlVerb::kSwitch, .version = 2}).find("no state has a majority") !=
          std::string::npos);
    CHECK(ask() == 99);
}

TEST_CASE_FIXTURE(BankScene, "wrong state: a writer that restarts during the hand-over votes") {
    const Started a = live({.replica = "a"});
    const Started s = live({.replica = "s", .writes = false});
    fill_log();
    bank(s).balance = 30;
    launch_heir();
    bank(a).hangs_before_voting = true;
    give({.verb = ControlVerb::kSwitch, .version = 2});
    REQUIRE(run_until([this] { return shows(health::Kind::kHandingOver); }, seconds(3)));
    a.process.die({});
    replay_slowly(a);
    const std::string refusal = await_outcome().refusal;
    CHECK_MESSAGE(refusal.find("'s' against 'a'") != std::string::npos, refusal);
    await_live(a);
    run_for(seconds(2));
    // The standby had heard of a majority before the writer came, and must learn of the tie too.
    const std::string words = words_of(health::Kind::kSnapshotsDisputed);
    CHECK_MESSAGE(words.find("'s'") != std::string::npos, words);
    CHECK(ask() == 99);
}

TEST_CASE_FIXTURE(BankScene, "wrong state: standbys cannot outvote a writer, and the next dry run says so") {
    (void)live({.replica = "a"});
    const Started s = live({.replica = "s", .writes = false});
    const Started t = live({.replica = "t", .writes = false});
    REQUIRE(ask() == 99);
    launch_heir();
    bank(s).balance = bank(t).balance = 30;
    const std::string refusal = execute({.verb = ControlVerb::kSwitch, .version = 2});
    CHECK_MESSAGE(refusal.find("a majority that includes a writer") != std::string::npos, refusal);
    run_for(seconds(2));
    CHECK(execute({.verb = ControlVerb::kPlanSwitch, .version = 2}).starts_with("at the last hand-over"));
    CHECK(ask() == 99);
}

TEST_CASE_FIXTURE(BankScene, "wrong state: a switch does not wait for a writer that keeps restarting") {
    const Started a = live({.replica = "a"});
    (void)live({.replica = "s", .writes = false});
    fill_log();
    launch_heir();
    a.process.die({});
    replay_slowly(a);
    run_for(seconds(3));
    for (const Instant until = clock_of(kClients) + seconds(15); clock_of(kClients) < until;
         run_for(seconds(1))) {
        a.process.die({});
        run_for(milliseconds(10));
        replay_slowly(a);
    }
    const sequencer::ControlOutcome outcome =
        outcome_of({.verb = ControlVerb::kSwitch, .version = 2}, seconds(2));
    CHECK(outcome.awaited == "");
    CHECK_MESSAGE(
        outcome.refusal.starts_with("the hand-over needs the state of the writer 'a'"), outcome.refusal);
}

TEST_CASE_FIXTURE(BankScene, "wrong state: only a promoted standby hands over, and a late writer checks it") {
    const Started a = live({.replica = "a"});
    const Started s = live({.replica = "s", .writes = false});
    REQUIRE(ask() == 99);
    launch_heir();
    bool is_wrong = false;
    SUBCASE("the standby is right") {}
    SUBCASE("the standby is wrong") {
        is_wrong = true;
        bank(s).balance = 30;
    }
    bank(a).busy_until = clock_of(kClients) + seconds(28);
    run_for(seconds(17));
    const std::string refusal = execute({.verb = ControlVerb::kSwitch, .version = 2});
    CHECK_MESSAGE(refusal.find("sequencer promote bank") != std::string::npos, refusal);
    REQUIRE(execute({.verb = ControlVerb::kPromote}) == "");
    REQUIRE(outcome_of({.verb = ControlVerb::kSwitch, .version = 2}) == sequencer::ControlOutcome{});
    REQUIRE(clock_of(kClients) < bank(a).busy_until);
    CHECK(ask() == (is_wrong ? 30 : 99));

    // The writer of the former version ends when it has read the switch.
    REQUIRE(run_until([&] { return !a.process.take_end().empty(); }, seconds(15)));
    a.process.die(seconds(3600));
    run_for(seconds(2));
    elect();
    REQUIRE(shows(health::Kind::kHandOverDoubted) == is_wrong);
    if (is_wrong) {
        CHECK(words_of(health::Kind::kHandOverDoubted).find("its writer 'a'") != std::string::npos);
        CHECK(execute({ControlVerb::kContinue}) == "");
        elect();
        CHECK_FALSE(shows(health::Kind::kHandOverDoubted));
    }
}

TEST_CASE_FIXTURE(BankScene, "bank: one of two replicas that differ gives no further answer") {
    const Started a = live({.replica = "a"});
    const Started b = live({.replica = "b"});
    bank(b).balance = 30;
    pause(a, milliseconds(60));
    (void)ask();
    REQUIRE(run_until([this] { return shows(health::Kind::kHeld); }, seconds(2)));
    CHECK(ask() == 0);
}

TEST_CASE_FIXTURE(BankScene, "bank: another version does not take over while the active one pauses") {
    const Started a = live({.replica = "a"});
    REQUIRE(ask() == 99);
    const Started next = launch({.replica = "next"}, 2);
    run_for(seconds(1));
    bank(a).busy_until = clock_of(kClients) + seconds(8);
    run_for(seconds(4));
    CHECK(ask() == 0);
    CHECK(bank(next).core.index() == 0);
}

TEST_CASE_FIXTURE(BankScene, "bank: a halt outlasts restarts and elections") {
    const Started a = live({.replica = "a", .build = "faulty on one library"});
    REQUIRE(ask() == 99);
    REQUIRE(execute({ControlVerb::kHalt}) == "");
    REQUIRE(run_until([&] { return a.process.take_end().contains("has halted it"); }, seconds(1)));
    (void)launch({.replica = "b", .build = "faulty on another library"});
    (void)live({.replica = "s", .writes = false, .build = "faulty"});
    elect();
    CHECK(ask() == 0);
    CHECK(execute({ControlVerb::kPromote}).contains("sequencer continue bank"));
    SUBCASE("until the operator continues") {}
    SUBCASE("and another build ends it only for itself") {
        const Started corrected = live({.replica = "c", .build = "corrected"});
        CHECK(ask() == 99);
        corrected.process.die(seconds(3600));
        elect();
        CHECK(ask() == 0);
        CHECK(words_of(health::Kind::kHalted).contains("waits, because its build was halted"));
    }
    REQUIRE(execute({ControlVerb::kContinue}) == "");
    await_live(a);
    CHECK(ask() == 99);
    CHECK_FALSE(shows(health::Kind::kHalted));
}

TEST_CASE_FIXTURE(BankScene, "bank: nobody is advised to halt it while its only replica catches up") {
    const Started a = live({.replica = "a"});
    fill_log();
    a.process.die(seconds(3600));
    REQUIRE(run_until([this] { return shows(health::Kind::kAway); }, seconds(20)));
    CHECK(words_of(health::Kind::kAway).find("halt") != std::string::npos);
    replay_slowly(launch({.replica = "s", .writes = false}));
    run_for(seconds(2));
    const std::string words = words_of(health::Kind::kAway);
    CHECK_MESSAGE(words.find("wait until its replica 's' has caught up") != std::string::npos, words);
    CHECK_MESSAGE(words.find("halt") == std::string::npos, words);
}

TEST_CASE_FIXTURE(BankScene, "bank: without tenants, a limit needs a gateway that has opened") {
    (void)live({.replica = "a"});
    const auto limit = [this](const std::string& name, std::int64_t rate) {
        return outcome_of({.verb = ControlVerb::kLimit, .name = name, .rate = rate});
    };
    CHECK(limit("customer", sequencer::kNoLimit).refusal.starts_with("no gateway or tenant has opened"));
    CHECK(limit("customer", 0).refusal.starts_with("no gateway or tenant has opened"));
    CHECK(limit("bank", 0).refusal.starts_with("'bank' is an application"));
    CHECK(ask() == 99);
}

TEST_CASE_FIXTURE(BankScene, "wrong state: a tie shows until its replicas have rebuilt their states") {
    const Started a = live({.replica = "a"});
    const Started b = live({.replica = "b"});
    REQUIRE(ask() == 99);
    run_for(milliseconds(50));
    bank(b).balance = 30;
    REQUIRE(execute({.verb = ControlVerb::kSnapshot, .replica = "b"}) == "");
    REQUIRE(hand_over({a}) != "");
    for (const Started& each : {a, b}) {
        run_for(seconds(2));
        CHECK(shows(health::Kind::kSnapshotsDisputed));
        each.process.die({});
        await_live(each);
        CHECK(bank(each).balance == 99);
    }
    run_for(seconds(3));
    CHECK_FALSE(shows(health::Kind::kSnapshotsDisputed));
}

TEST_CASE_FIXTURE(
    BankScene, "wrong state: the replica that is left after a tie hands over at the same index") {
    const Started a = live({.replica = "a", .snapshot_interval = milliseconds(200)});
    const Started b = live({.replica = "b"});
    REQUIRE(ask() == 99);
    run_for(milliseconds(50));
    bank(b).balance = 30;
    REQUIRE(hand_over({a}) != "");
    b.process.die(seconds(3600));
    run_for(seconds(12));
    CHECK(execute({.verb = ControlVerb::kSwitch, .version = 2}) == "");
    CHECK(ask() == 99);
}

TEST_CASE_FIXTURE(BankScene, "wrong state: writers compare even a slow hash after a snapshot") {
    std::vector all{live({.replica = "a"}), live({.replica = "b"})};
    SUBCASE("two") {}
    SUBCASE("three") {
        all.push_back(live({.replica = "c"}));
    }
    for (const Started& each : all) {
        bank(each).replica().states().compare_by_time(
            [now = Instant{}]() mutable { return now = now + seconds(1); });
    }
    REQUIRE(ask() == 99);
    // They learn what the hash costs.
    REQUIRE(execute({.verb = ControlVerb::kSnapshot, .replica = "a"}) == "");
    REQUIRE(ask() == 99);
    run_for(milliseconds(50));
    bank(all[1]).balance = 30;
    (void)execute({.verb = ControlVerb::kSnapshot,
        .replica = "b"});  // It fails if the comparison is quicker than its answer.
    run_for(seconds(2));
    for (const Started& each : all) {
        CHECK(bank(each).replica().divergence().has_value() == (bank(each).balance == 30));
    }
    all[0].process.die({});
    await_live(all[0]);
    CHECK(bank(all[0]).balance == 99);
}

TEST_CASE_FIXTURE(BankScene, "wrong state: a returning replica passes over a snapshot that nobody compared") {
    const Started a = live({.replica = "a"});
    const Started b = live({.replica = "b"});
    for (const Started& each : {a, b}) {
        bank(each).replica().states().compare_by_time([] { return Instant{}; });
    }
    REQUIRE(ask() == 99);
    REQUIRE(execute({.verb = ControlVerb::kSnapshot, .replica = "a"}) == "");
    run_for(seconds(1));
    a.process.die(seconds(15));
    run_for(seconds(12));
    REQUIRE(ask() == 99);
    bank(b).balance = 30;
    REQUIRE(execute({.verb = ControlVerb::kSnapshot, .replica = "b"}) == "");
    run_for(seconds(3));
    await_live(a);
    CHECK(bank(a).balance == 99);
}

TEST_CASE_FIXTURE(BankScene, "wrong state: a diverged replica restarts from none of its own snapshots") {
    const Started a = live({.replica = "a"});
    const Started b = live({.replica = "b", .snapshot_interval = milliseconds(200)});
    REQUIRE(ask() == 99);
    run_for(milliseconds(50));
    bank(b).balance = 30;
    SUBCASE("the members have one") {
        REQUIRE(execute({.verb = ControlVerb::kSnapshot, .replica = "b"}) == "");
    }
    SUBCASE("only its folder has some") {
        run_for(seconds(1));
    }
    expose(b);
    REQUIRE(execute({ControlVerb::kContinue}) == "");
    for (const Started& each : {b, a}) {
        each.process.die({});
        await_live(each);
        CHECK(bank(each).balance == 99);
    }
}

TEST_CASE_FIXTURE(BankScene, "wrong state: `continue` does not count on a replica that has just died") {
    const Started a = live({.replica = "a"});
    const Started b = live({.replica = "b"});
    bank(b).balance = 30;
    expose(b);
    run_for(seconds(1));
    a.process.die(seconds(3600));
    run_for(milliseconds(100));
    CHECK(explain_continuing().find("had diverged") != std::string::npos);
    CHECK(ask() == 30);
}

TEST_CASE_FIXTURE(BankScene, "wrong state: `continue` revives no diverged writer beside a sound standby") {
    const Started a = live({.replica = "a"});
    const Started b = live({.replica = "b"});
    (void)live({.replica = "s", .writes = false});
    bank(b).balance = 30;
    expose(b);
    a.process.die(seconds(3600));
    run_for(seconds(3));
    CHECK(explain_continuing().find("promote bank") != std::string::npos);
    CHECK(execute({ControlVerb::kPromote}) == "");
    CHECK(ask() == 99);
}

}  // namespace fulmar::scenario
