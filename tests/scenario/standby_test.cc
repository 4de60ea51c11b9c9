// Replicas that stand by until the member whose driver they use has a vote.
#include <algorithm>
#include <optional>

#include "cluster_member/member_counters.h"
#include "health/member_health.h"
#include "sequencer/client/replica/follower_core.h"
#include "sequencer/leader/control/operator_wire.h"
#include "tests/scenario/sequencer_stage.h"
#include "tests/sim/snapshot_shelf.h"

namespace fulmar::scenario {
namespace {

using sequencer::OwnMember;
static_assert(OwnMember::kStandingType == cluster::kStandingCounter);
static_assert(OwnMember::kVotersType == cluster::counter_of(&cluster::MemberHealth::voters));
static_assert(OwnMember::kIdInKey == cluster::kMemberIdInKey);
static_assert(OwnMember::kVoter == static_cast<std::int64_t>(cluster::Standing::kVoter));
static_assert(
    OwnMember::kPermanentLearner == static_cast<std::int64_t>(cluster::Standing::kPermanentLearner));

struct UntilVoteReplica final : sim::SimProcess::Life, Application {
    UntilVoteReplica(Client& client, FollowerOptions options, std::uint32_t version)
        : core(client, std::move(options), std::make_unique<sim::SnapshotShelf>(files)) {
        core.stand_by_until_vote();
        core.add("engine", version, *this);
    }
    int poll(Instant now) override { return core.poll(now); }
    [[nodiscard]] std::string end() const override { return core.error() ? core.error()->message : ""; }

    void on_message(const Sequenced& /*message*/, Turn& /*turn*/) override {}
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write(std::vector<std::byte>(1));
        return true;
    }
    [[nodiscard]] Status load_snapshot(
        std::span<const std::byte> /*record*/, std::uint32_t /*version*/) override {
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return 1; }

    sim::SnapshotShelf::Files files;
    Follower::Core core;
};

/// Two voters and a learner.
class UntilVoteScene : public SequencerStage {
  public:
    UntilVoteScene() : SequencerStage({}, seconds(10), {microseconds(200), milliseconds(2)}) {
        run_for(seconds(1));  // The leader must have heard that the others are sound.
        change_vote(cluster::OperatorVerb::kDemote, cluster::Standing::kPermanentLearner);
    }

    const int learner = (leader() + 1) % kMembers;
    const int voter = (leader() + 2) % kMembers;

    void give_vote() { change_vote(cluster::OperatorVerb::kPromote, cluster::Standing::kVoter); }
    Started launch(int machine, const std::string& name, std::uint32_t version = 1) {
        FollowerOptions options{
            .sequencer = options_at(machine), .replica = name, .writes = false, .awaits_switch = true};
        options.sequencer.connect_timeout = seconds(2);
        return start(machine, [options, version](Client& client) {
            return std::make_unique<UntilVoteReplica>(client, options, version);
        });
    }
    Started live(int machine, const std::string& name) {
        const Started started = launch(machine, name);
        await_live(started);
        return started;
    }
    void await_live(const Started& started) {
        REQUIRE(run_until(
            [&] { return started.process.life() != nullptr && core_of(started).is_live(); }, seconds(5)));
        run_for(milliseconds(300));
    }
    [[nodiscard]] static Follower::Core& core_of(const Started& started) {
        return static_cast<UntilVoteReplica&>(*started.process.life()).core;
    }
    /// Whether the order that this replica has read lists it as a writer.
    [[nodiscard]] static bool writes(const Started& started) {
        const sequencer::FollowerServices& services = core_of(started).services();
        const sequencer::SourceState* source = services.host.order().find("engine");
        return source != nullptr && !source->is_gone &&
               std::ranges::count(source->writers, services.options.replica, &sequencer::Writer::replica) > 0;
    }
    /// Gives the leader a command about the application, and returns its refusal.
    std::string execute(sequencer::ControlCommand command) {
        command.name = "engine";
        refusal_.reset();
        const_cast<cluster::Layer&>(*member(leader()).layer())
            .execute(sequencer::encode_command(command, 0, seconds(10)), leader(), clock_of(leader()),
                [this, command](const cluster::CommandOutcome& outcome) {
                    refusal_ = sequencer::decode_outcome(command, outcome.refusal).refusal;
                });
        REQUIRE(run_until([this] { return refusal_.has_value(); }, seconds(12)));
        return refusal_.value_or("");
    }

  private:
    void change_vote(cluster::OperatorVerb verb, cluster::Standing wanted) {
        const Status taken = member(leader()).operators().on_verb(verb, learner);
        REQUIRE_MESSAGE(taken, (taken ? std::string() : taken.error().message));
        REQUIRE(run_until([&] { return member(learner).health().standing == wanted; }, seconds(5)));
        run_for(milliseconds(500));
    }

    std::optional<std::string> refusal_;
};

}  // namespace

TEST_CASE_FIXTURE(UntilVoteScene, "standby: it writes once its member has a vote, unless that ends a halt") {
    const Started writer = live(voter, "a");
    CHECK(writes(writer));
    const Started standby = live(learner, "s");
    CHECK(core_of(standby).services().member.id() == learner);
    CHECK_FALSE(writes(standby));
    SUBCASE("while the application runs") {
        give_vote();
        CHECK(writes(standby));
    }
    SUBCASE("after a halt") {
        writer.process.die(seconds(60));
        REQUIRE(execute({.verb = sequencer::ControlVerb::kHalt}) == "");
        give_vote();
        CHECK_FALSE(writes(standby));
        REQUIRE(execute({.verb = sequencer::ControlVerb::kContinue}) == "");
        run_for(seconds(1));
        CHECK(writes(standby));
    }
}

TEST_CASE_FIXTURE(UntilVoteScene, "standby: it takes part in a hand-over, and writes after the vote") {
    (void)live(voter, "a");
    (void)live(learner, "s");
    const Started writer = launch(voter, "a2", 2);
    const Started standby = launch(learner, "s2", 2);
    run_for(seconds(1));
    REQUIRE(execute({.verb = sequencer::ControlVerb::kSwitch, .version = 2}) == "");
    await_live(standby);
    CHECK(writes(writer));
    CHECK_FALSE(writes(standby));
    give_vote();
    CHECK(writes(standby));
}

TEST_CASE_FIXTURE(UntilVoteScene, "standby: it loads the snapshot of its own learner") {
    (void)live(voter, "a");
    REQUIRE(execute({.verb = sequencer::ControlVerb::kSnapshot}) == "");
    run_for(milliseconds(500));
    const std::string origin(core_of(live(learner, "s")).origin("engine"));
    CHECK_MESSAGE(origin.ends_with("from member " + std::to_string(learner)), origin);
}

TEST_CASE_FIXTURE(UntilVoteScene, "standby: it ends on a driver without a member") {
    const Started lost = launch(kClients, "s");
    std::string why;
    REQUIRE(run_until([&] { return !(why = lost.process.take_end()).empty(); }, seconds(5)));
    CHECK_MESSAGE(why.starts_with("--standby-until-vote needs the driver of one member"), why);
}

}  // namespace fulmar::scenario
