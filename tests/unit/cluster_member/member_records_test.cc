// Operators add, promote, demote and remove members while the cluster runs.
#include "health/trouble_list.h"
#include "raft/given_up_disks.h"
#include "tests/unit/cluster_member/cluster_scene.h"

namespace fulmar::cluster::test {
namespace {

struct ChangingScene : ClusterScene {
    ChangingScene(int members, int spare, raft::Durability durability = raft::Durability::kQuorum)
        : ClusterScene(members, durability, {}, spare) {
        turn_time = milliseconds(1);
        await([&] { return serving() != raft::kNobody && leading().membership().names_disks(); });
    }

    const raft::Node& leading() { return member(await_leader()).consensus(); }
    Status ask(OperatorVerb verb, int id) {
        OperatorHandler& leader = member(await_leader()).operators();
        return verb == OperatorVerb::kAdd ? leader.on_add(id, address_of(id).ingress, "")
                                          : leader.on_verb(verb, id);
    }
    /// Repeats a command as the tool does, and waits until its effect is committed.
    void order(OperatorVerb verb, int id) {
        await([&] { return ask(verb, id).has_value(); });
        await([&] {
            const raft::Node& node = leading();
            const raft::Member* listed = node.membership().find(id);
            const bool is_done =
                verb == OperatorVerb::kRemove
                    ? listed == nullptr
                    : listed != nullptr && listed->is_voter == (verb == OperatorVerb::kPromote);
            return is_done && node.membership_position() <= node.commit();
        });
    }
    void add_voter(int id) {
        start(id);
        order(OperatorVerb::kAdd, id);
        order(OperatorVerb::kPromote, id);
    }
    /// Returns what the member's status says about its troubles.
    std::string troubles_told_by(int id) {
        std::vector<std::byte> bytes(std::size_t{64} * 1024);
        sbe::Encoder<StatusAnswer> answer(bytes);
        member(id).operators().on_status(answer);
        const auto status = sbe::Decoder<StatusAnswer>::decode(answer.finish().value()).value();
        std::string text;
        for (const health::Trouble& each : health::decode_troubles(status.data<"troubles">())) {
            text += words_for(each).text + "\n";
        }
        return text;
    }
    void await_log(int id) {
        await([this, id, end = leading().commit()] { return member(id).state().position() >= end; });
    }
};

/// Member 0 votes, and members 1 and 2 are permanent learners.
struct StandbyScene : ChangingScene {
    StandbyScene() : ChangingScene(1, 2) {
        for (const int id : {1, 2}) {
            start(id);
            order(OperatorVerb::kAdd, id);
        }
        await_log(1);
        await_log(2);
    }

    /// Member 0 commits an entry that only `ahead` gets, and dies. Member 1 takes over, and keeps member 2.
    void take_over(int ahead) {
        shut_down(3 - ahead);
        const std::int64_t end = leading().log_end();
        await([&] { return ask(OperatorVerb::kResume, raft::kNobody).has_value(); });
        await([&] { return leading().commit() > end; });
        await_log(ahead);
        cut_power(0);
        shut_down(ahead);
        recover(1, {}, {2});
        start(1);
        start(2);
    }
    void await_vote(int id) {
        await([&] { return leading().membership().is_voter(id, member(id).consensus().disk()); });
        await_log(id);
    }
};

bool is_refused_with(const Status& status, std::string_view words) {
    return !status && status.error().message.find(words) != std::string::npos;
}

/// Returns the bytes that were offered on a driver's streams to `endpoint`, and not sent.
std::int64_t unsent_to(const agent::DriverCore& driver, const std::string& endpoint) {
    std::int64_t bytes = 0;
    observe::for_each_counter(driver.cnc().counter_metadata(), driver.cnc().counter_values(),
        [&](const observe::CounterView& counter) {
            if (counter.label.find(endpoint) != std::string_view::npos) {
                bytes += counter.type_id == layout::counter_type::kPublisherPosition ? counter.value : 0;
                bytes -= counter.type_id == layout::counter_type::kSenderPosition ? counter.value : 0;
            }
        });
    return bytes;
}

}  // namespace

TEST_CASE("member records: a learner stays one under the next leader, is ready, and takes no live stream") {
    ChangingScene scene(3, 1);
    scene.connect();
    scene.start(3);
    scene.order(OperatorVerb::kAdd, 3);
    scene.cut_power(scene.await_leader());
    scene.await_answer();
    scene.await_log(3);
    scene.run(milliseconds(500));
    CHECK_FALSE(scene.leading().membership().find(3)->is_voter);
    CHECK(scene.member(3).health().why_not_ready().empty());
    CHECK(scene.member(scene.serving()).health().peer(3).standing == Standing::kPermanentLearner);
    CHECK(scene.member(3).follower().is_catching_up());

    scene.order(OperatorVerb::kPromote, 3);
    scene.await([&] { return !scene.member(3).follower().is_catching_up(); });
    scene.await_answer();
}

TEST_CASE("member records: the only voter does not wait for a learner that stops before its promotion") {
    ChangingScene scene(1, 1);
    scene.connect();
    scene.start(1);
    scene.order(OperatorVerb::kAdd, 1);
    scene.await_log(1);
    scene.await([&] { return scene.ask(OperatorVerb::kPromote, 1).has_value(); });
    scene.set_hung(1);
    constexpr int kCommandsOfTwoTerms = 1'000;
    for (int command = 0; command < kCommandsOfTwoTerms; ++command) {
        REQUIRE(scene.await_answer() < milliseconds(100));
    }
    CHECK(scene.leading().membership().voters() == 1);
}

TEST_CASE("member records: a member that was away follows a leader that was added meanwhile") {
    ChangingScene scene(3, 1);
    scene.run(milliseconds(50));
    scene.cut_power(2);
    scene.add_voter(3);
    scene.await([&] {
        (void)scene.ask(OperatorVerb::kTransfer, 3);
        scene.run(milliseconds(100));
        return scene.serving() == 3;
    });
    scene.start(2);
    scene.await_log(2);
    CHECK(scene.member(2).consensus().leader() == 3);
}

TEST_CASE("member records: members find each other after a restart by what they have stored") {
    ChangingScene scene(1, 2);
    scene.connect();
    scene.add_voter(1);
    scene.add_voter(2);
    scene.order(OperatorVerb::kRemove, 0);
    scene.cut_power(0);
    scene.await_answer();
    SUBCASE("in the log") {}
    SUBCASE("in a snapshot") {
        REQUIRE(scene.ask(OperatorVerb::kSnapshot, 0));
        scene.await([&] {
            return scene.member(1).snapshots().newest() > 0 && scene.member(2).snapshots().newest() > 0;
        });
    }
    scene.cut_power(1);
    scene.cut_power(2);
    scene.start(1);
    scene.start(2);
    CHECK(scene.leading().membership().voters() == 2);
}

TEST_CASE("member records: a member is apart as soon as a new membership gives other services a quorum") {
    ChangingScene scene(4, 0);
    for (int id = 0; id < 4; ++id) {
        scene.shut_down(id);
    }
    for (int id = 0; id < 4; ++id) {
        scene.options.services = id < 2 ? "these" : "those";
        scene.start(id);
    }
    const int leader = scene.await_leader();
    const int alike = leader ^ 1;
    scene.run(milliseconds(1100));
    REQUIRE_FALSE(scene.member(leader).is_apart());
    scene.await([&] { return scene.ask(OperatorVerb::kRemove, alike).has_value(); });
    scene.await([&] { return scene.member(leader).consensus().membership().voters() == 3; });
    CHECK(scene.await([&] { return scene.member(leader).is_apart(); }) <= scene.turn_time * 2);
}

TEST_CASE("member records: a leader hands over before it is removed") {
    ChangingScene scene(3, 0);
    const int leader = scene.serving();
    scene.await([&] { return scene.ask(OperatorVerb::kRemove, leader).has_value(); });
    const raft::Node& node = scene.member(leader).consensus();
    scene.await([&] { return node.role() != raft::Role::kLeader; });
    CHECK(node.membership().find(leader) != nullptr);
    CHECK(scene.await([&] { return scene.leading().membership().find(leader) == nullptr; }) <
          scene.options.election_timeout);
    scene.await([&] { return scene.member(leader).health().standing == Standing::kRemoved; });
}

TEST_CASE("member records: a client does not wait for removed members that keep running") {
    ChangingScene scene(3, 0);
    for (const int id : {0, 1}) {
        scene.order(OperatorVerb::kRemove, id);
        scene.await([&] { return scene.member(id).health().standing == Standing::kRemoved; });
    }
    scene.run(scene.options.election_timeout * 3);
    const Instant begin = scene.now();
    scene.connect();
    CHECK(scene.now() - begin < seconds(1));
}

TEST_CASE("member records: nothing waits to be sent to a dead member after its removal") {
    ChangingScene scene(3, 0);
    // These heartbeats fill the stream's window before it disconnects.
    scene.options.heartbeat_interval = milliseconds(5);
    for (int id = 0; id < 3; ++id) {
        scene.shut_down(id);
        scene.start(id);
    }
    const int leader = scene.await_leader();
    scene.await([&] { return scene.member(leader).health().failures_bearable == 1; });
    const int dead = (leader + 1) % 3;
    const std::string endpoint = ClusterScene::address_of(dead).consensus;
    scene.cut_power(dead);
    scene.await([&] { return unsent_to(scene.driver(leader), endpoint) > 1000; });
    scene.order(OperatorVerb::kRemove, dead);
    scene.turn_time = milliseconds(5);
    scene.run(seconds(4));  // The stream disconnects after five seconds of silence.
    scene.await([&] { return unsent_to(scene.driver(leader), endpoint) == 0; });
}

TEST_CASE("member records: no step is taken that a dead voter would have to commit") {
    ChangingScene scene(3, 0);
    scene.connect();
    const int leader = scene.serving();
    const int dead = (leader + 1) % 3;
    const int live = (leader + 2) % 3;
    scene.await([&] { return scene.member(leader).health().failures_bearable == 1; });
    scene.cut_power(dead);
    REQUIRE(scene.ask(OperatorVerb::kDemote, live));  // Nobody has missed the dead one yet.
    scene.await([&] { return !scene.member(leader).health().peer(dead).answers; });
    scene.await_answer();
    CHECK(scene.leading().membership().voters() == 3);
    CHECK(is_refused_with(scene.ask(OperatorVerb::kDemote, live), "would stop the cluster"));
    CHECK(scene.member(leader).health().leaving == live);
    scene.start(dead);
    scene.await([&] { return scene.leading().membership().voters() == 2; });
}

TEST_CASE("member records: a leader that has just handed over does so again in its next term") {
    ChangingScene scene(3, 1);
    const int first = scene.serving();
    scene.add_voter(3);
    scene.await([&] { return scene.serving() != raft::kNobody && scene.serving() != first; });
    scene.await([&] { return scene.ask(OperatorVerb::kTransfer, first).has_value(); });
    scene.await([&] { return scene.serving() == first; });
    scene.await([&] { return scene.ask(OperatorVerb::kDemote, 3).has_value(); });
    const raft::Node& node = scene.member(first).consensus();
    const raft::Term term = node.term();
    scene.await([&] { return node.role() != raft::Role::kLeader; });
    CHECK(node.term() > term);  // One that only steps down stays in its term until an election begins.
}

TEST_CASE("member records: a dead voter is removed although every voter must acknowledge") {
    ChangingScene scene(3, 0, raft::Durability::kAll);
    scene.connect();
    const int dead = (scene.serving() + 1) % 3;
    scene.cut_power(dead);
    scene.order(OperatorVerb::kRemove, dead);
    scene.await_answer();
}

TEST_CASE("member records: a wrong command stores nothing, and the right one works afterwards") {
    ChangingScene scene(1, 2);
    scene.start(1);
    OperatorHandler& leader = scene.member(0).operators();
    for (const char* address : {"", "host", "host:0", "host:65532", "0.0.0.0:20000", "a|mtu=1:20000"}) {
        CHECK(is_refused_with(leader.on_add(1, address, ""), "is invalid"));
    }
    CHECK(is_refused_with(leader.on_add(1024, "10.77.0.2:20000", ""), "between 0 and 1023"));
    CHECK(is_refused_with(leader.on_add(1, "10.77.0.1:20002", ""), "would share"));
    CHECK(is_refused_with(scene.ask(OperatorVerb::kAdd, 0), "in the membership already"));
    CHECK(is_refused_with(scene.ask(OperatorVerb::kPromote, 1), "not in the membership"));
    CHECK(is_refused_with(scene.ask(OperatorVerb::kDemote, 0), "no voter would be left"));
    for (int attempt = 0; attempt < 5; ++attempt) {
        CHECK(is_refused_with(leader.on_add(1, "10.77.0.3:20000", ""), "does not answer at 10.77.0.3:20000"));
        scene.run(milliseconds(100));
    }
    CHECK(scene.member(0).state().member_records().empty());
    scene.order(OperatorVerb::kAdd, 1);
    CHECK(scene.ask(OperatorVerb::kAdd, 1));
}

TEST_CASE("member records: a member with other settings or another ingress is not added") {
    ChangingScene scene(1, 1);
    std::string ingress;
    std::string words;
    SUBCASE("log-mtu") {
        scene.options.log_mtu = 1024;
        words = "has log-mtu = 1024, and member 0 has 1408";
    }
    SUBCASE("durability") {
        scene.options.durability = raft::Durability::kMemory;
        words = "has durability = memory, and member 0 has quorum";
    }
    SUBCASE("ingress") {
        ingress = "10.77.0.2:30000";
        words = "does not serve clients at " + ingress;
    }
    scene.start(1);
    scene.await([&] {
        return is_refused_with(
            scene.member(0).operators().on_add(1, ClusterScene::address_of(1).ingress, ingress), words);
    });
    CHECK(scene.member(0).state().member_records().empty());
}

TEST_CASE("member records: a voter that comes back with other settings is named") {
    std::string said;
    ChangingScene scene(3, 0);
    const int leader = scene.serving();
    const int other = (leader + 1) % 3;
    scene.cut_power(other);
    scene.options.durability = raft::Durability::kAll;
    scene.options.on_error = [&said](const Error& error) { said += error.message; };
    scene.start(other);
    scene.await([&] { return said.find("has durability = quorum") != std::string::npos; });
    CHECK(said.find("has all: give all members the same") != std::string::npos);
}

TEST_CASE("member records: a member that was removed while away learns that, and its id keeps its address") {
    ChangingScene scene(3, 0);
    const int away = (scene.serving() + 1) % 3;
    scene.await_log(away);
    scene.run(milliseconds(50));
    scene.cut_power(away);
    scene.order(OperatorVerb::kRemove, away);
    CHECK(scene.ask(OperatorVerb::kRemove, away));
    scene.start(away);
    scene.await([&] { return scene.member(away).health().standing == Standing::kRemoved; });
    CHECK(is_refused_with(
        scene.member(scene.serving()).operators().on_add(away, "10.77.0.9:20000", ""), "never used"));
    scene.order(OperatorVerb::kAdd, away);
    scene.await([&] { return scene.member(away).health().standing == Standing::kPermanentLearner; });
}

TEST_CASE("member records: a leader keeps the address of a member that the last one has only just added") {
    ChangingScene scene(3, 1);
    scene.start(3);
    scene.turn_time = microseconds(20);
    scene.order(OperatorVerb::kAdd, 3);
    const int next = (scene.serving() + 1) % 3;
    REQUIRE(scene.ask(OperatorVerb::kTransfer, next));
    scene.await([&] { return scene.serving() == next; });
    scene.order(OperatorVerb::kDemote, 3);
    scene.run(milliseconds(10));
    CHECK(scene.member(next).state().member_records().at(3).address == ClusterScene::address_of(3).ingress);
}

TEST_CASE("member records: every voter sees that a learner has lost its disk") {
    ChangingScene scene(3, 1);
    scene.start(3);
    scene.order(OperatorVerb::kAdd, 3);
    scene.await_log(3);
    scene.cut_power(3);
    scene.empty_disk(3);
    scene.start(3);
    for (int id = 0; id < 3; ++id) {
        scene.await([&] { return scene.member(id).health().peer(3).standing == Standing::kOtherDisk; });
        CHECK(scene.member(id).health().failures_bearable == 1);
    }
}

TEST_CASE("member records: a learner that is recovered keeps its vote") {
    ChangingScene scene(1, 1);
    scene.start(1);
    scene.order(OperatorVerb::kAdd, 1);
    scene.await_log(1);
    scene.cut_power(0);
    scene.shut_down(1);
    scene.recover(1);
    scene.start(1);
    REQUIRE(scene.await_leader() == 1);
    const MemberRecord& record = scene.member(1).state().member_records().at(1);
    CHECK(record.role == MemberRole::kVoter);
    CHECK(record.address == ClusterScene::address_of(1).ingress);
}

TEST_CASE("member records: a kept learner gets a vote, and a member that was given up returns as a learner") {
    StandbyScene scene;
    const raft::DiskId lost = scene.member(0).consensus().disk();
    const raft::DiskId kept = scene.member(2).consensus().disk();
    scene.take_over(1);
    scene.await_vote(2);
    CHECK(scene.member(2).consensus().disk() == kept);
    CHECK(scene.member(2).state().history().branches.back().cause == BranchCause::kRecovered);

    scene.options.members.push_back(ClusterScene::address_of(1));
    scene.options.members.push_back(ClusterScene::address_of(2));
    scene.empty_disk(0);
    scene.drop_waiting(0);
    scene.start(0);
    scene.order(OperatorVerb::kAdd, 0);
    scene.await([&] { return scene.member(0).health().standing == Standing::kPermanentLearner; });
    CHECK(scene.leading().membership().voters() == 2);
    CHECK(raft::is_given_up(scene.leading().membership(), lost));
}

TEST_CASE("member records: a kept member whose log goes beyond the branch needs `replace`") {
    StandbyScene scene;
    scene.take_over(2);
    scene.await_leader();
    scene.await(
        [&] { return scene.member(1).health().has_differences && scene.member(2).health().has_differences; });
    scene.run(milliseconds(300));
    CHECK(scene.leading().acknowledged_by(2) < 0);
    CHECK(scene.member(2).consensus().term() < kRecoveryTermStep);

    scene.cut_power(2);
    scene.empty_disk(2);
    scene.start(2);
    scene.await([&] { return scene.ask(OperatorVerb::kReplace, 2).has_value(); });
    scene.await_vote(2);
}

TEST_CASE("member records: a kept member that is refused neither catches up nor counts for its zone") {
    StandbyScene scene;
    scene.options.zone = "standby";
    scene.take_over(2);
    scene.await_leader();
    scene.await(
        [&] { return scene.member(1).health().has_differences && scene.member(1).health().peer(2).answers; });
    scene.run(milliseconds(300));
    const std::string told = scene.troubles_told_by(1);
    CHECK_MESSAGE(told.find("so it cannot catch up: first export") != std::string::npos, told);
    REQUIRE(scene.member(1).health().zones.size() == 1);
    CHECK(scene.member(1).health().zones.front().lack == ZoneLack::kMembers);
}

TEST_CASE("member records: the takeover is advised only if the missing voters are in another zone") {
    for (const std::string_view other : {"main", "far"}) {
        ChangingScene scene(2, 0);
        for (const int id : {0, 1}) {
            scene.cut_power(id);
            scene.options.zone = id == 0 ? std::string_view("main") : other;
            scene.start(id);
        }
        scene.await_leader();
        scene.run(milliseconds(300));
        scene.set_stopped(1, true);
        scene.await([&] {
            return !scene.member(0).health().has_leader && !scene.member(0).health().peer(1).answers;
        });
        const std::string told = scene.troubles_told_by(0);
        CHECK_MESSAGE((told.find("take over with") != std::string::npos) == (other == "far"), told);
    }
}

TEST_CASE("member records: a kept voter that has committed only an election beyond the branch is refused") {
    ChangingScene scene(3, 0);
    scene.run(milliseconds(300));
    const int lost = scene.await_leader();
    const int survivor = (lost + 1) % 3;
    const int kept = (lost + 2) % 3;
    scene.shut_down(survivor);
    scene.await([&] { return scene.ask(OperatorVerb::kTransfer, kept).has_value(); });
    scene.await([&] { return scene.serving() == kept; });
    scene.cut_power(lost);
    scene.recover(survivor, {}, {kept});
    scene.start(survivor);
    scene.await([&] { return scene.member(survivor).health().has_differences; });
    CHECK(scene.member(kept).consensus().term() < kRecoveryTermStep);
}

}  // namespace fulmar::cluster::test
