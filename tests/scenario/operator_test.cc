// The tool's client of the operators' protocol, against simulated members.
#include <memory>
#include <string>
#include <utility>

#include "cluster/command_record.h"
#include "cluster/view_schema.h"
#include "operator_client/remote_connection.h"
#include "operator_client/sequencer_calls.h"
#include "sequencer/client/gateway/gateway_core.h"
#include "sequencer/client/question.h"
#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/order/heartbeat.h"
#include "tests/scenario/sequencer_stage.h"

namespace fulmar::scenario {
namespace {

using operator_client::CallCause;

/// The simulator's drivers would give up on a client that has the default interval of keep-alives.
agent::DriverOptions driver_for_tools() {
    agent::DriverOptions driver = sim::base_plan(1).driver;
    driver.client_liveness_timeout = seconds(10);
    return driver;
}

class OperatorScene : public SequencerStage {
  public:
    OperatorScene()
        : SequencerStage({}, seconds(10), {microseconds(200), milliseconds(2)}, driver_for_tools()) {
        run_for(milliseconds(500));  // The followers hear of the leader.
    }

    [[nodiscard]] int follower() const { return (leader() + 1) % kMembers; }

    operator_client::LocalConnection& open_local(int machine, Duration timeout = seconds(5)) {
        client_ = connect(machine);
        operator_client::LocalConnection::Streams streams{
            client_->add_subscription(cluster::kOperatorChannel, cluster::kOperatorAnswerStream).value(),
            client_->add_exclusive_publication(cluster::kOperatorChannel, cluster::kOperatorRequestStream)
                .value()};
        local_ = std::make_unique<operator_client::LocalConnection>(
            *client_, std::move(streams), [] { return cluster::encode_claimed_author("ann", "desk"); },
            timeout);
        return *local_;
    }
    operator_client::RemoteConnection& open_remote(Duration wait_for_others = {}) {
        client_ = connect(kClients);
        ClusterClientOptions options;
        options.ingress_endpoints = options_at(kClients).members;
        options.egress_channel = options_at(kClients).channel;
        remote_ =
            operator_client::RemoteConnection::create(*client_, options, {.options = {"--members", "all"}})
                .value();
        REQUIRE(poll_for(seconds(12), [&](Instant time) { return remote_->connect(time, wait_for_others); })
                    .value()
                    .has_value());
        return *remote_;
    }

    /// Polls until there is a result or an error, at most for `bound`.
    template <class Poll>
    auto poll_for(Duration bound, const Poll& poll) -> decltype(poll(Instant{})) {
        auto progress = poll(client_->now());
        (void)run_until(
            [&] {
                if (progress && !*progress) {
                    (void)client_->poll();
                    progress = poll(client_->now());
                }
                return !progress || progress->has_value();
            },
            bound);
        return progress;
    }
    template <class Call>
    auto run(Call&& call, Duration bound = seconds(12)) {
        return poll_for(bound, [&call](Instant time) { return call.poll(time); });
    }
    operator_client::AnswerBytes ask_leader(
        operator_client::Connection& connection, sequencer::StatusTopic topic) {
        const auto request = operator_client::request_for({.topic = topic, .is_for_leader = true});
        return run(operator_client::RequestCall(connection, request))
            .value()
            .value_or(operator_client::AnswerBytes{});
    }
    /// Sends the leader a replica's heartbeat, and returns whether it was taken.
    bool tell(const sequencer::ReplicaHeartbeat& heartbeat, int machine) {
        cluster_client::Visitor visitor(*client_, {options_at(machine).members, options_at(machine).channel});
        sequencer::Question question(visitor);
        question.ask(cluster_client::VisitTarget::leader(), encode_heartbeat(heartbeat));
        const auto answer =
            poll_for(seconds(5), [&](Instant time) -> Result<std::optional<cluster_client::VisitResult>> {
                return question.poll(time);
            }).value();
        return answer && answer->is_ok();
    }
    [[nodiscard]] Client& client() const { return *client_; }
    [[nodiscard]] Instant client_time() const { return client_->now(); }

  private:
    std::unique_ptr<Client> client_;
    std::unique_ptr<operator_client::LocalConnection> local_;
    std::unique_ptr<operator_client::RemoteConnection> remote_;
};

}  // namespace

TEST_CASE_FIXTURE(OperatorScene, "operator: a follower passes a command on to its leader") {
    auto& connection = open_local(follower());
    REQUIRE(run(operator_client::ClusterCall(connection, {cluster::OperatorVerb::kSuspend}, client_time()))
                .value()
                .has_value());
    const Instant applied = client_time() + milliseconds(200);
    const auto status = run(operator_client::StatusCall(connection, std::nullopt, applied)).value();
    REQUIRE(status.has_value());
    CHECK((*status)->get<"memberId">() == follower());
    CHECK((*status)->get<"isSuspended">() != 0);
}

TEST_CASE_FIXTURE(OperatorScene, "operator: a follower returns its leader's answers") {
    auto& connection = open_local(follower());
    const auto status =
        operator_client::MemberStatus::read(ask_leader(connection, sequencer::StatusTopic::kMember));
    CHECK(status.value()->get<"memberId">() == leader());

    const auto members = operator_client::MemberAnswer<cluster::MembersAnswer>::read(
        ask_leader(connection, sequencer::StatusTopic::kMembers));
    int count = 0;
    for (const auto each : members.value()->group<"members">()) {
        CHECK(each.data<"address">() == member_options().find(each.get<"id">())->consensus);
        ++count;
    }
    CHECK(count == kMembers);
}

TEST_CASE_FIXTURE(OperatorScene, "operator: a replica's index from before a restore hides no exception") {
    const int machine = follower();
    auto& connection = open_local(machine);
    Gateway::Core gateway(client(), {.sequencer = options_at(machine), .name = "desk"});
    REQUIRE(gateway.await_opening());  // The order has an index now.
    const sequencer::BuildReport build{.versions = {1, 1}};
    sequencer::ReplicaHeartbeat stale{
        .name = "engine", .replica = "a", .instance = 1, .version = 1, .build = build};
    REQUIRE(tell(stale, machine));
    stale.applied = 1'000'000;
    REQUIRE(tell(stale, machine));
    sequencer::ReplicaHeartbeat thrown{
        .name = "engine", .replica = "b", .instance = 2, .version = 1, .build = build};
    thrown.build.threw_at = 1;
    REQUIRE(tell(thrown, machine));

    const auto versions = operator_client::MemberAnswer<sequencer::VersionsAnswer>::read(
        ask_leader(connection, sequencer::StatusTopic::kVersions));
    std::uint64_t skippable = 0;
    for (const auto each : versions.value()->group<"applications">()) {
        skippable = each.get<"isSkippable">() != 0 ? each.get<"stoppedAt">() : 0;
    }
    CHECK(skippable == 1);
}

TEST_CASE_FIXTURE(OperatorScene, "operator: a follower refuses in time if its leader is silent") {
    const int asked = follower();
    auto& connection = open_local(asked);
    for (const int other : {(asked + 1) % kMembers, (asked + 2) % kMembers}) {
        silence(other, seconds(20));
    }
    const Instant begin = client_time();
    const auto bytes = ask_leader(connection, sequencer::StatusTopic::kMember);
    CHECK(sbe::Decoder<cluster::OperatorAnswer>::decode(bytes).value().get<"isTransient">() == 1);
    CHECK(client_time() - begin < seconds(1));
}

TEST_CASE_FIXTURE(OperatorScene, "operator: the command in a refusal reaches the member that was asked") {
    auto& connection = open_local(follower());
    const auto done = run(
        operator_client::SequencerCall(connection, {sequencer::ControlVerb::kHalt, "ghost"}, client_time()));
    REQUIRE(has_failed_by(done, CallCause::kOther));
    CHECK(done.error().message == "nobody has written as 'ghost': `fulmar sequencer status --dir " +
                                      config::shell_word(connection.reach().dir) + "` lists the names");
}

TEST_CASE_FIXTURE(OperatorScene, "operator: a sequencer's command goes to the next leader") {
    const int former = leader();
    auto& connection = open_local(follower(), seconds(8));
    operator_client::SequencerCall call(
        connection, {sequencer::ControlVerb::kPromote, "ghost"}, client_time());
    REQUIRE_FALSE(run(call, milliseconds(200)).value().has_value());
    silence(former, seconds(20));
    const auto done = run(call);
    CHECK(leader() != former);
    // Only a leader that has the command can say this.
    REQUIRE_FALSE(done.has_value());
    const std::string& refusal = done.error().message;
    CHECK_MESSAGE(refusal.starts_with("no standby of 'ghost' has begun to write"), refusal);
}

TEST_CASE_FIXTURE(OperatorScene, "operator: an interrupted question does not blame the member") {
    operator_client::StatusCall call(open_local(follower()));
    REQUIRE_FALSE(call.poll(client_time()).value().has_value());
    CHECK(call.interrupted().message.starts_with("interrupted"));
}

TEST_CASE_FIXTURE(OperatorScene, "operator: a driver without a member is silent") {
    auto& connection = open_local(kClients, milliseconds(100));
    CHECK(has_failed_by(run(operator_client::StatusCall(connection)), CallCause::kSilence));
}

TEST_CASE_FIXTURE(
    OperatorScene, "operator: a connection over the network finds the leader, and may turn away") {
    auto& connection = open_remote();
    CHECK(connection.chosen() == leader());
    CHECK_FALSE(connection.choose(kMembers));
    REQUIRE(connection.choose(follower()));
    const auto status = run(operator_client::StatusCall(connection)).value();
    REQUIRE(status.has_value());
    CHECK((*status)->get<"memberId">() == follower());
}

TEST_CASE_FIXTURE(
    OperatorScene, "operator: a connection may hear the others too, and goes on without a silent one") {
    net.cut(follower(), kClients, now() + seconds(20));
    auto& connection = open_remote(milliseconds(300));
    CHECK(connection.chosen() == leader());
    CHECK(std::ssize(connection.heard()) == kMembers - 1);
}

}  // namespace fulmar::scenario
