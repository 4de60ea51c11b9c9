// The verdict asks whether work gets done, and a leader that cannot replicate passes the lead on.
#include "cluster/messages.h"
#include "health/path_troubles.h"
#include "tests/unit/cluster_member/cluster_scene.h"

namespace fulmar::cluster::test {
namespace {

class Outcome : public ClusterScene {
  public:
    Outcome() : ClusterScene(3) {
        await_leader();
        turn_time = milliseconds(5);
    }

    /// Restarts the members. The log of the `senders` then goes to ports at which nobody listens.
    void close_log_ports(std::initializer_list<int> senders) {
        const std::vector<MemberAddress> open = options.members;
        for (int id = 0; id < 3; ++id) {
            cut_power(id);
            for (MemberAddress& other : options.members) {
                if (other.id != id && std::ranges::count(senders, id) > 0) {
                    other.log.back() = '9';
                }
            }
            start(id);
            options.members = open;
        }
    }
    int leading() {
        for (int id = 0; id < 3; ++id) {
            if (member(id).consensus().role() == raft::Role::kLeader) {
                return id;
            }
        }
        return raft::kNobody;
    }
    std::string verdict(int id) { return line_of(health::Verdict{member(id).cause()}, {}); }
    /// Calls `look` ten times a second.
    void watch(
        Duration time, const std::function<void()>& look = [] {}) {
        for (const Instant end = now() + time; now() < end;) {
            run(milliseconds(100));
            look();
        }
    }
    void check_not_stopped() {
        for (int id = 0; id < 3; ++id) {
            REQUIRE_MESSAGE(!verdict(id).starts_with("Stopped"), verdict(id));
        }
    }
};

constexpr CommitWatch::Work kUnacknowledged{
    .is_serving = true, .appended = 64, .stored = 64, .commit = 32, .applied = 32};

/// Lets member 0 lead with the same work for some time.
void lead_for(CommitWatch& watch, Instant& now, Duration time, const CommitWatch::Work& work) {
    for (const Instant end = now + time; now < end;) {
        now = now + milliseconds(20);
        watch.lead(1, work, now);
    }
}

}  // namespace

TEST_CASE_FIXTURE(Outcome, "outcome: all members stay stopped, and each leads in turn for a minute") {
    close_log_ports({0, 1, 2});
    await([&] { return leading() != raft::kNobody; });
    const int first = leading();
    watch(milliseconds(5600));
    CHECK(verdict(first).find("too few members receive its log") != std::string::npos);
    std::vector<int> leaders{first};
    std::vector<Instant> changes;
    watch(seconds(64), [&] {
        for (int id = 0; id < 3; ++id) {
            REQUIRE_MESSAGE(verdict(id).starts_with("Stopped"), verdict(id));
            REQUIRE(!member(id).health().why_not_ready().empty());
        }
        if (leading() != raft::kNobody && leading() != leaders.back()) {
            leaders.push_back(leading());
            changes.push_back(now());
        }
    });
    REQUIRE(leaders == std::vector{first, (first + 1) % 3, (first + 2) % 3});
    CHECK((changes[1] - changes[0]).ns >= milliseconds(59'900).ns);
}

TEST_CASE_FIXTURE(Outcome, "outcome: another member takes over from a leader whose log reaches nobody") {
    close_log_ports({0});
    await([&] { return leading() != raft::kNobody; });
    if (leading() != 0) {
        await_leader();
        run(milliseconds(200));
        REQUIRE(member(leading()).operators().on_verb(OperatorVerb::kTransfer, 0));
        await([&] { return leading() == 0; });
    }
    watch(seconds(7));
    CHECK(serving() == 1);
    check_not_stopped();
}

TEST_CASE_FIXTURE(
    Outcome, "outcome: an idle or suspended cluster is not stalled, and disks that hang stall it") {
    watch(seconds(1));
    watch(seconds(7), [&] { check_not_stopped(); });
    connect();
    const int leader = serving();
    REQUIRE(member(leader).operators().on_verb(OperatorVerb::kSuspend, 0));
    watch(seconds(7), [&] { REQUIRE(member(leader).health().stall == Stall::kNone); });
    REQUIRE(member(leader).operators().on_verb(OperatorVerb::kResume, 0));
    await_answer();

    quick_member = leader;
    sync_time = seconds(30);
    watch(milliseconds(5600));
    CHECK(verdict(leader).find("too few members acknowledge its log") != std::string::npos);
    watch(seconds(1));
    CHECK_MESSAGE(leading() != leader, "it steps down, since no successor gets the end of its log");
}

TEST_CASE_FIXTURE(Outcome, "outcome: a leader is stopped if its answers reach none of the clients that ask") {
    const int leader = serving();
    const auto ingress = [&] {
        const std::string channel = "aeron:udp?endpoint=" + address_of(leader).ingress + "|term-length=64k";
        const auto id = client().async_add_exclusive_publication(channel, options.ingress_stream_id).value();
        std::unique_ptr<ExclusivePublication> found;
        await([&] { return (found = client().find_exclusive_publication(id).value()) != nullptr; });
        return found;
    }();
    const auto ask = [&] {
        std::array<std::byte, 256> bytes{};
        sbe::Encoder<SessionConnectRequest> request(bytes);
        request.set<"responseStreamId">(1).set<"version">(kClientProtocolVersion);
        request.data<"responseChannel">("aeron:udp?endpoint=10.77.0.4:20099|term-length=64k");
        const auto message = *request.finish();
        await([&] { return ingress->offer(message).is_ok(); });
    };
    ask();
    watch(seconds(1));
    watch(seconds(6), [&] { check_not_stopped(); });
    ask();
    watch(seconds(6));
    CHECK(verdict(leader).find("its answers reach none of the clients") != std::string::npos);
    CHECK(verdict((leader + 1) % 3).starts_with("Stopped"));
    watch(seconds(15));
    check_not_stopped();
}

TEST_CASE_FIXTURE(Outcome, "outcome: a leader without its ingress is stopped, and a follower only at risk") {
    watch(seconds(1));
    const int leader = serving();
    member((leader + 1) % 3).set_ingress_lost(true);
    watch(seconds(1), [&] { check_not_stopped(); });
    member((leader + 2) % 3).set_ingress_lost(true);
    member(leader).set_ingress_lost(true);
    watch(seconds(1));
    CHECK(verdict(leader).starts_with("Stopped"));
}

TEST_CASE_FIXTURE(Outcome, "outcome: followers have the leader's cause and its age") {
    watch(seconds(1));
    const int leader = serving();

    const int follower = (leader + 1) % 3;
    member(follower).set_ingress_lost(true);
    watch(seconds(3));
    for (int id = 0; id < 3; ++id) {
        CHECK(member(id).health().has_leaders_verdict == (id != leader));
        CHECK(member(id).cause().value_or(health::Cause{}).trouble.subject == std::to_string(follower));
        CHECK(member(id).cause().value_or(health::Cause{}).age > seconds(2));
    }
    member(follower).set_ingress_lost(false);
    watch(seconds(1));
    CHECK(verdict(follower) == "No problems");
}

TEST_CASE("outcome: the leader names a trouble of a follower's driver, and where it is") {
    ClusterScene scene(3);
    const int follower = (scene.await_leader() + 1) % 3;
    auto counter = client::PendingCounter(
        scene.client_of(follower), {.type_id = health::kReloadFailedType, .key = {}, .label = "reload"});
    scene.await([&counter] { return counter.poll(); });
    counter.set(1);
    scene.run(seconds(2));
    for (int id = 0; id < 3; ++id) {
        const std::string line = line_of(health::Verdict{scene.member(id).cause()}, {.dir = "/elsewhere"});
        CAPTURE(line);
        CHECK(line.find("on member " + std::to_string(follower) + ", the last reload") != std::string::npos);
        CHECK(line.find("--dir " + scene.client_of(follower).dir() + "`") != std::string::npos);
    }
}

TEST_CASE("outcome: a pause of the process and slow progress are no stall") {
    CommitWatch watch;
    Instant now{seconds(1).ns};
    CommitWatch::Work work = kUnacknowledged;
    lead_for(watch, now, seconds(1), work);
    now = now + seconds(3600);
    for (int round = 0; round < 3; ++round) {
        lead_for(watch, now, seconds(3), work);
        CHECK(watch.stall() == Stall::kNone);
        work.applied = work.commit = work.appended;
        work.stored = work.appended += 32;
    }
    lead_for(watch, now, seconds(7), work);
    CHECK(watch.stall() == Stall::kNotAcknowledged);
    CHECK(watch.should_pass_lead(now));
}

TEST_CASE("outcome: a leader that still applies its log is stalled, and keeps the lead") {
    CommitWatch watch;
    Instant now{seconds(1).ns};
    for (std::int64_t applied = 0; applied < 7; ++applied) {
        lead_for(watch, now, seconds(1), {.appended = 64, .stored = 64, .commit = 64, .applied = applied});
    }
    CHECK(watch.stall() == Stall::kNotApplied);
    CHECK_FALSE(watch.should_pass_lead(now));
}

}  // namespace fulmar::cluster::test
