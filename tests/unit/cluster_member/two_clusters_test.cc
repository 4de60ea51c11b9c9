// No second cluster is founded, one that has lost its place stops serving, and clients choose between two.
#include "tests/unit/cluster_member/cluster_scene.h"

namespace fulmar::cluster::test {
namespace {

/// It has three hosts. Members with different keys do not hear each other, but clients reach them all.
struct SplitScene : ClusterScene {
    explicit SplitScene(int founders) : ClusterScene(0, raft::Durability::kQuorum, {}, 3) {
        turn_time = milliseconds(1);
        for (int id = 0; id < founders; ++id) {
            options.members.push_back(address_of(id));
        }
        for (int id = 0; id < 3; ++id) {
            start(id);
        }
        await_leader();
        CHECK_FALSE(member(0).health().may_found_alone);
        for (int id = founders; id < 3; ++id) {
            await([&] {
                return member(await_leader()).operators().on_add(id, address_of(id).ingress, "").has_value();
            });
            order(OperatorVerb::kPromote, id);
        }
        await([&] { return member(await_leader()).health().failures_bearable == 1; });
        run(milliseconds(300));  // until each has reported its history
    }

    /// Gives a command to the leader, which is member 1 or 2 if two clusters run.
    void order(OperatorVerb verb, int id = raft::kNobody, int first = 0) {
        await([&] {
            const int leader =
                member(2).consensus().leader() >= first ? member(2).consensus().leader() : serving();
            return leader >= first && member(leader).operators().on_verb(verb, id).has_value();
        });
    }
    bool others_serve() { return member(1).is_serving() || member(2).is_serving(); }
    bool others_are_ready() {
        return others_serve() && member(1).health().why_not_ready().empty() &&
               member(2).health().why_not_ready().empty() && !member(1).state().is_suspended();
    }
    void restart_others() {
        for (const int id : {1, 2}) {
            cut_power(id);
        }
        for (const int id : {1, 2}) {
            start(id);
        }
        await([&] { return others_serve(); });
        run(milliseconds(500));
    }
    /// Member 0 goes on alone, while the others remain a quorum.
    void branch_off(BranchCause cause) {
        cut_power(0);
        await([&] { return others_serve(); });
        recover(0, [cause](BranchPlan& plan) { plan.cause = cause; });
        start(0);
        await([&] { return member(0).is_serving(); });
    }
    void lose_first_disk() {
        cut_power(0);
        empty_disk(0);
    }
    static std::string list(const std::vector<int>& ids) {
        std::string text;
        for (const int id : ids) {
            text += (text.empty() ? "" : ",") + std::to_string(id) + "=" + address_of(id).ingress;
        }
        return text;
    }
    ClusterResult<std::unique_ptr<ClusterClient>> open(const std::string& members) {
        ClusterClientOptions wanted;
        wanted.ingress_endpoints = members;
        wanted.egress_channel = client_channel();
        wanted.term_length = 64 * 1024;
        wanted.message_timeout = seconds(2);
        const auto connecting = cluster_client::async_connect(client(), std::move(wanted)).value();
        for (;; run(turn_time)) {
            if (auto opened = connecting->poll(); !opened || *opened != nullptr) {
                return opened;
            }
        }
    }
    cluster_client::VisitResult greet(
        cluster_client::Visitor& visitor, cluster_client::VisitTarget target = {}) {
        const auto id = visitor.ask(target, encode_visit<VisitHello>([](auto&) {}));
        for (;; run(turn_time)) {
            visitor.poll(now());
            if (auto result = visitor.take(id)) {
                return *result;
            }
        }
    }
    cluster_client::Visitor visitor() {
        return {client(), {.members = list({0, 1, 2}), .channel = client_channel()}};
    }
};

/// It has three members with the default of `may-found`, which do not run yet.
struct UnfoundedScene : ClusterScene {
    UnfoundedScene() : ClusterScene(0, raft::Durability::kQuorum, {}, 3) {
        turn_time = milliseconds(1);
        options.may_found = MemberOptions().may_found;
        options.members = {address_of(0), address_of(1), address_of(2)};
    }
    Status found(int id) { return member(id).operators().on_verb(OperatorVerb::kFound, id); }
    bool is_whole() {
        return serving() != raft::kNobody && member(serving()).health().failures_bearable == 1;
    }
    void restart(const std::vector<int>& ids, const std::vector<int>& without_disks) {
        for (const int id : ids) {
            cut_power(id);
        }
        for (const int id : without_disks) {
            empty_disk(id);
        }
        for (const int id : ids) {
            start(id);
        }
    }
};

}  // namespace

TEST_CASE("two clusters: the first member of a grown cluster founds none after it has lost its disk") {
    for (const int seconds_away : {0, 8}) {
        CAPTURE(seconds_away);
        SplitScene scene(1);
        CHECK(scene.member(0).health().may_found_alone);
        CHECK_FALSE(scene.member(1).health().may_found_alone);
        scene.lose_first_disk();
        for (int second = 0; second < seconds_away; ++second) {
            scene.run(seconds(1));
        }
        scene.drop_waiting(0);
        scene.start(0);
        scene.run(seconds(1));
        REQUIRE_FALSE(scene.member(0).is_serving());
        scene.order(OperatorVerb::kReplace, 0);
        scene.await([&] { return scene.member(0).health().why_not_ready().empty(); });
        CHECK(scene.member(0).state().history().id() == scene.member(1).state().history().id());
    }
}

TEST_CASE("two clusters: while the others are silent, only the setting prevents a founding") {
    for (const bool may_found : {false, true}) {
        CAPTURE(may_found);
        SplitScene scene(1);
        scene.lose_first_disk();
        scene.cut_power(1);
        scene.cut_power(2);
        scene.options.may_found = may_found;
        scene.start(0);
        scene.run(seconds(1));
        REQUIRE(scene.member(0).is_serving() == may_found);
        scene.restart_others();
        CHECK(scene.others_are_ready());
        CHECK(scene.member(0).state().is_suspended() == may_found);
        CHECK(scene.member(0).health().is_superseded == may_found);
        CHECK_FALSE(scene.member(0).health().may_found_alone);
        CHECK(scene.open(scene.list({0, 1, 2})).value()->leader().member_id != 0);
    }
}

TEST_CASE("two clusters: a member that may not found one gives no vote to those that may") {
    ClusterScene scene(2);
    scene.cut_power(1);
    scene.options.may_found = false;
    scene.start(1);
    scene.run(seconds(1));
    CHECK(scene.serving() == raft::kNobody);
}

TEST_CASE("founding: it needs a command and all members, and happens once") {
    UnfoundedScene scene;
    scene.start(0);
    scene.start(1);
    scene.run(seconds(1));
    CHECK(scene.found(0).error().code == ErrorCode::kResourceTemporarilyUnavailable);
    scene.start(2);
    scene.run(seconds(1));
    REQUIRE(scene.serving() == raft::kNobody);
    REQUIRE(scene.found(2));
    scene.await([&] { return scene.is_whole(); });
    CHECK(scene.found(0).error().code == ErrorCode::kGeneric);

    scene.restart({0, 1, 2}, {0, 1});
    scene.await([&] { return scene.member(2).health().needs_recovery; });
    CHECK(scene.found(0).error().message.starts_with("member 2 has a cluster's log"));
    scene.restart({2}, {2});
    scene.run(seconds(1));
    CHECK(scene.serving() == raft::kNobody);
}

TEST_CASE("founding: whenever a power cut interrupts it, the command given again is enough") {
    for (const std::vector<int>& victims : {std::vector{2}, std::vector{0, 1, 2}}) {
        for (int turns = 0; turns < 14; ++turns) {
            CAPTURE(turns);
            UnfoundedScene scene;
            scene.sync_time = milliseconds(1);
            for (const int id : {0, 1, 2}) {
                scene.start(id);
            }
            scene.await([&] { return scene.found(0).has_value(); });
            scene.await([&] { return scene.member(0).consensus().term() > 0; });
            scene.run(scene.turn_time * turns);
            scene.restart(victims, {});
            scene.await([&] {
                const bool is_given = scene.found(0) || scene.found(1) || scene.found(2);
                return !is_given && scene.is_whole();
            });
        }
    }
}

TEST_CASE("two clusters: the old quorum suspends itself after a recovery, until it is resumed for good") {
    for (const int founders : {3, 1}) {
        CAPTURE(founders);
        SplitScene scene(founders);
        scene.branch_off(BranchCause::kRecovered);
        scene.await([&] { return scene.member(1).state().is_suspended(); });
        const auto refused = scene.open(scene.list({1, 2}));
        REQUIRE_FALSE(refused);
        CHECK(refused.error().message.ends_with(kSupersededText));
        CHECK(scene.open(scene.list({1, 2, 0})).value()->leader().member_id == 0);
        CHECK(scene.member(0).health().why_not_ready().empty());

        scene.cut_power(0);
        scene.restart_others();
        CHECK(scene.member(1).health().why_not_ready() == kSupersededText);
        CHECK(scene.member(2).health().why_not_ready() == kSupersededText);

        scene.order(OperatorVerb::kResume, raft::kNobody, 1);
        scene.await([&] { return scene.others_are_ready(); });
        scene.order(OperatorVerb::kSnapshot, raft::kNobody, 1);
        scene.start(0);
        scene.run(milliseconds(500));
        scene.restart_others();
        CHECK(scene.others_are_ready());
        CHECK_FALSE(scene.open(scene.list({0, 1, 2})));
        CHECK(scene.member(1).health().failures_bearable == 0);
        scene.order(OperatorVerb::kSuspend, raft::kNobody, 1);
        scene.run(milliseconds(100));
        CHECK_FALSE(scene.member(1).health().is_superseded);
    }
}

TEST_CASE("two clusters: of two members that were recovered separately, exactly one stays") {
    for (const int ahead : {raft::kNobody, 0, 1}) {
        CAPTURE(ahead);
        SplitScene scene(3);
        scene.may_end = true;
        scene.options.election_timeout = seconds(1);
        for (const int id : {0, 1, 2}) {
            scene.cut_power(id);
        }
        scene.recover(0);
        scene.recover(1);
        const int stays = std::max(ahead, 0);
        scene.start(stays);
        if (ahead != raft::kNobody) {
            scene.await_leader();
        }
        scene.start(1 - stays);
        scene.run(seconds(3));
        REQUIRE(scene.serving() == stays);
        scene.cut_power(stays);
        CHECK(scene.serving() == raft::kNobody);
    }
}

TEST_CASE("two clusters: it is enough that a follower hears the recovered member") {
    SplitScene scene(3);
    scene.cut_power(0);
    scene.await([&] { return scene.others_serve(); });
    const int leader = scene.serving();
    scene.options.members.erase(scene.options.members.begin() + leader);
    scene.recover(0);
    scene.start(0);
    scene.await([&] { return scene.member(leader).state().is_suspended(); });
    CHECK(scene.member(leader).health().is_superseded);
}

TEST_CASE("two clusters: a restored copy neither suspends its original, nor ends it during an election") {
    SplitScene scene(3);
    scene.branch_off(BranchCause::kRestored);
    scene.run(seconds(1));
    CHECK(scene.others_are_ready());
    const int follower = scene.member(1).is_serving() ? 2 : 1;
    scene.set_stopped(follower, true);
    scene.run(milliseconds(500));
    scene.set_stopped(follower, false);
    scene.await([&] { return scene.others_are_ready(); });
    scene.restart_others();
    CHECK(scene.others_are_ready());
}

TEST_CASE("two clusters: a redirect does not lead to a restored copy that the client has not listed") {
    SplitScene scene(3);
    scene.branch_off(BranchCause::kRestored);
    const int follower = scene.member(1).is_serving() ? 2 : 1;
    const auto session = scene.open(scene.list({follower})).value();
    CHECK(session->leader().member_id != 0);
    CHECK(scene.open(session->ingress_endpoints()).value()->leader().member_id != 0);
}

TEST_CASE("two clusters: a restored copy takes no clients while its original serves") {
    SplitScene scene(3);
    auto running = scene.visitor();
    CHECK(scene.greet(running).is_ok());
    scene.branch_off(BranchCause::kRestored);
    scene.run(seconds(3));
    for (const std::string& members : {scene.list({0, 1, 2}), scene.list({2, 1, 0})}) {
        const auto refused = scene.open(members);
        REQUIRE_FALSE(refused);
        CHECK(refused.error().message.find("a cluster and its restored copy") != std::string::npos);
    }
    CHECK(scene.greet(running, cluster_client::VisitTarget::member(0)).is_ok());
    CHECK(scene.greet(running).member > 0);

    // One member that was forgotten does not keep the clients from a real restore.
    scene.cut_power(1);
    scene.run(seconds(4));
    CHECK(scene.open(scene.list({0, 1, 2})).value()->leader().member_id == 0);
    scene.await([&] {
        (void)scene.greet(running, cluster_client::VisitTarget::member(2));
        return scene.greet(running).member == 0;
    });
}

TEST_CASE("two clusters: a member that catches up with a restored cluster is not taken for its original") {
    SplitScene scene(3);
    const auto session = scene.open(scene.list({0, 1, 2})).value();
    const std::array<std::byte, 4000> command{};
    scene.await([&] {
        session->poll(scene.now());
        (void)session->send(command);
        return scene.member(0).state().position() > 1'000'000;
    });
    const HistoryId original = scene.member(0).state().history().id();
    scene.branch_off(BranchCause::kRestored);
    scene.cut_power(1);
    scene.cut_power(2);
    scene.empty_disk(1);
    scene.start(1);
    scene.quick_member = 0;
    scene.sync_time = milliseconds(100);
    scene.hold_writes_during_syncs(1);
    scene.await([&] {
        (void)scene.member(0).replace(1);
        return scene.member(1).state().history().id() == original && scene.member(1).health().has_leader;
    });
    scene.sync_time = seconds(3);
    auto visitor = scene.visitor();
    const auto greeted = scene.greet(visitor, cluster_client::VisitTarget::member(1));
    CHECK_MESSAGE(greeted.is_ok(), greeted.text);
    CHECK(scene.member(1).state().history().id() == original);
}

TEST_CASE("two clusters: after a recovery from the last member, the first one founds none") {
    SplitScene scene(1);
    scene.lose_first_disk();
    scene.cut_power(1);
    scene.cut_power(2);
    scene.recover(2);
    scene.start(2);
    scene.await_leader();
    scene.drop_waiting(0);
    scene.start(0);
    scene.run(seconds(1));
    REQUIRE_FALSE(scene.member(0).is_serving());
    scene.order(OperatorVerb::kReplace, 0);
    scene.await([&] { return scene.member(0).health().why_not_ready().empty(); });
}

TEST_CASE("two clusters: clients follow the descendant, and return when it is gone") {
    SplitScene scene(3);
    scene.options.key.fill(std::byte{1});
    scene.branch_off(BranchCause::kRecovered);
    scene.run(seconds(3));
    REQUIRE(scene.others_are_ready());
    CHECK(scene.open(scene.list({1, 2, 0})).value()->leader().member_id == 0);
    for (int each = 0; each < 4; ++each) {
        auto visitor = scene.visitor();
        CHECK(scene.greet(visitor).member == 0);
    }
    auto visitor = scene.visitor();
    CHECK(scene.greet(visitor).member == 0);
    scene.cut_power(0);
    scene.run(seconds(4));
    CHECK(scene.greet(visitor).member > 0);
}

TEST_CASE("two clusters: new clients refuse unrelated ones that both serve, and a running one stays") {
    SplitScene scene(1);
    auto running = scene.visitor();
    CHECK(scene.greet(running).is_ok());
    scene.lose_first_disk();
    scene.options.key.fill(std::byte{1});
    scene.start(0);
    scene.run(seconds(3));
    for (const std::string& members : {scene.list({0, 1, 2}), scene.list({2, 1, 0})}) {
        const auto refused = scene.open(members);
        REQUIRE_FALSE(refused);
        CHECK(refused.error().message.find("two unrelated clusters") != std::string::npos);
    }
    auto starting = scene.visitor();
    CHECK(scene.greet(starting).text.find("two unrelated clusters") != std::string::npos);
    CHECK(scene.greet(running, cluster_client::VisitTarget::member(0)).is_ok());
    CHECK(scene.greet(running).member > 0);
    CHECK(scene.open(scene.list({1, 2})));
}

TEST_CASE("a client connects again with the members that its last session has learnt") {
    SplitScene scene(1);
    const int first = scene.await_leader();
    const auto session = scene.open(scene.list({first})).value();
    session->close();
    scene.cut_power(first);
    CHECK(scene.open(session->ingress_endpoints()));
}

}  // namespace fulmar::cluster::test
