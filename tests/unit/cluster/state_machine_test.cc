#include "cluster/state_machine.h"

#include "cluster_services/builtin.h"
#include "scripted_service.h"
#include "state_log.h"

namespace cluster_tests {

using namespace fulmar;
using namespace fulmar::cluster;
using namespace fulmar::cluster::test;

namespace {

struct Scene {
    explicit Scene(const StateMachine::Options& options = {}, std::size_t services = 1)
        : member(make(services), options) {}

    /// One scripted service more, known as `heard`.
    Services make(std::size_t count) {
        Services all;
        for (std::size_t i = 0; i < count; ++i) {
            auto service = std::make_unique<Scripted>();
            scripted.push_back(service.get());
            all.push_back(std::move(service));
        }
        return all;
    }
    [[nodiscard]] std::string last(std::size_t service = 0) const { return scripted[service]->heard.back(); }
    /// What is wrong with it.
    std::string refused(const Entry& entry) {
        const Status applied = member.machine.apply(entry.message, entry.position);
        return applied ? "" : applied.error().message;
    }

    Log log;
    std::vector<Scripted*> scripted;
    Member member;
};

}  // namespace

TEST_CASE("state machine: echo answers commands once and messages as often as they come") {
    Log log;
    Member member(services_of(*cluster_services::make_builtin_service("echo")));
    CHECK(member(log.open(1, 77)) == "opened 1 for 77");
    CHECK(member(log.command(1, 1, "a")) == "reply 1.1 code 0 'a'");
    CHECK(member(log.command(1, 1, "a")) == "reply 1.1 code 0 'a'");
    CHECK(member(log.message(1, "b")) == "message 1 'b'");
    CHECK(member(log.message(1, "b")) == "message 1 'b'");
    CHECK(member.machine.position() == log.entries().back().position);
    CHECK_FALSE(cluster_services::make_builtin_service("ecco"));
}

TEST_CASE("state machine: each verdict over a command has its answer") {
    Scene at({.sessions = {.reply_bytes_max = 10}});
    auto& [log, scripted, member] = at;
    member(log.open(1));
    CHECK(member(log.command(1, 1, "reply a")) == "reply 1.1 code 0 'a'");
    CHECK(member(log.command(1, 3, "reply c")).empty());  // ahead: the client repeats both
    CHECK(member(log.command(1, 2, "reply b;reply b")) == "reply 1.2 code 0 'bb'");
    CHECK(member(log.command(1, 1, "reply a")) == "reply 1.1 code 0 'a'");
    CHECK(member(log.command(1, 1, "reply a", 1)) == "reply 1.1 code 1 ''");
    CHECK(member(log.command(1, 3, "nothing")) == "reply 1.3 code 0 ''");
    CHECK(member(log.command(1, 4, "reply 1234567890")) == "reply 1.4 code 0 '1234567890'");
    CHECK(member(log.command(1, 5, "reply d")) == "reply 1.5 code 2 ''");
    CHECK(member(log.command(1, 5, "reply d", 4)) == "reply 1.5 code 0 'd'");
    CHECK(member(log.command(2, 1, "reply e")) == "reply 2.1 code 3 ''");
    CHECK(scripted[0]->heard.size() == 6);  // the opening, and five that were applied
}

TEST_CASE("state machine: sessions open and end by the log, or by a service's word") {
    Scene at({.sessions = {.sessions_max = 3}});
    auto& [log, scripted, member] = at;
    member(log.open(1, 5, "ann"));
    CHECK(at.last() == "open 1ann");
    CHECK(member.machine.next_session_id() == 2);
    member(log.open(4));
    member(log.open(5));
    CHECK(member(log.open(6)) == "closed 6 why 1");  // no room, and no service hears of it
    CHECK(at.last() == "open 5");
    CHECK(member.machine.next_session_id() == 7);
    CHECK(member(log.close(4, CloseReason::kTimeout)) == "closed 4 why 2");
    CHECK(at.last() == "close 4 why 2");
    CHECK(member(log.close(4)).empty());
    CHECK(member(log.message(4, "reply a")).empty());
    // It hears the answer before it hears that it is gone.
    CHECK(member(log.command(1, 1, "end 1;send 1 x;reply bye;end 5;end 5")) ==
          "reply 1.1 code 0 'bye'; closed 1 why 1; closed 5 why 1");
    CHECK(scripted[0]->heard[scripted[0]->heard.size() - 2] == "close 1ann why 1");
    CHECK(member(log.command(1, 1, "end 1")) == "reply 1.1 code 3 ''");
    CHECK(member.machine.sessions().size() == 0);
}

TEST_CASE("state machine: services write to any session") {
    Scene at;
    auto& [log, scripted, member] = at;
    member(log.open(1));
    member(log.open(2));
    CHECK(member(log.message(1, "send 2 a;send 3 b;send 1 c")) == "message 2 'a'; message 1 'c'");
    CHECK(member(log.command(1, 1, "send 1 d;reply e")) == "message 1 'd'; reply 1.1 code 0 'e'");
}

TEST_CASE("state machine: timers fire by the log, and not once they were moved or cancelled") {
    Scene at;
    auto& [log, scripted, member] = at;
    StateMachine& machine = member.machine;
    member(log.open(1));
    member(log.message(1, "timer 7 5000;timer 8 4000;timer 9 4000"));
    CHECK_FALSE(machine.take_due_timer(3'999));
    const auto eight = machine.take_due_timer(5'000);
    const auto nine = machine.take_due_timer(5'000);
    const auto seven = machine.take_due_timer(5'000);
    REQUIRE((seven && eight && nine));
    CHECK_FALSE(machine.take_due_timer(5'000));
    member(log.message(1, "timer 8 6000;cancel 9"));
    log.time_ns = 5'100;
    const std::size_t before = scripted[0]->heard.size();
    member(log.timer(*eight));
    member(log.timer(*nine));
    CHECK(scripted[0]->heard.size() == before);
    member(log.timer(*seven));
    CHECK(at.last() == "timer 7 at 5100");
    member(log.timer(*seven));
    CHECK(scripted[0]->heard.size() == before + 1);

    const auto moved = machine.take_due_timer(6'000);
    REQUIRE(moved);
    CHECK_FALSE(machine.take_due_timer(6'000));
    machine.forget_taken_timers();  // the next leader
    CHECK(machine.take_due_timer(6'000) == moved);
    member(log.timer(*moved));
    CHECK(at.last() == "timer 8 at 5100");
}

TEST_CASE("state machine: services have their own timers, and the first answer is the answer") {
    Scene at({}, 2);
    auto& [log, scripted, member] = at;
    member(log.open(1));
    CHECK(member(log.command(1, 1, "reply a;timer 7 2000")) == "reply 1.1 code 0 'a'");
    const auto first = member.machine.take_due_timer(2'000);
    const auto second = member.machine.take_due_timer(2'000);
    REQUIRE((first && second));
    member(log.timer(*second));
    CHECK(at.last(0) == "message 1 reply a;timer 7 2000");
    CHECK(at.last(1) == "timer 7 at 1000");
    member(log.timer(*first));
    CHECK(at.last(0) == "timer 7 at 1000");
}

TEST_CASE("state machine: an operator's wishes and terms") {
    Scene at;
    auto& [log, scripted, member] = at;
    StateMachine& machine = member.machine;
    CHECK(member(log.action(ClusterAction::kSuspend)) == "action 0");
    CHECK(machine.is_suspended());
    CHECK(member(log.action(ClusterAction::kSnapshot)) == "action 2");
    CHECK(machine.is_suspended());
    CHECK(member(log.action(ClusterAction::kSnapshot, 1)).empty());  // of standbys alone
    CHECK(member(log.action(ClusterAction::kResume)) == "action 1");
    CHECK_FALSE(machine.is_suspended());
    CHECK(machine.term() == 0);
    member(log.term(3));
    CHECK(machine.term() == 3);
    CHECK_FALSE(machine.membership());
    const raft::Membership one{{{0, {1, 2}, true}}};
    const Entry& named = log.membership(one);
    member(named);
    CHECK(machine.membership()->membership == one);
    CHECK(machine.membership()->position == machine.position());
    log.time_ns = 900;
    member(log.term(4));
    CHECK(machine.time_ns() == 1'000);  // never less than before
}

TEST_CASE("state machine: what no leader writes stops a member with one line") {
    const auto refused = [](auto&& write) {
        Scene at;
        at.member(at.log.open(3));
        const std::string why = at.refused(write(at.log));
        // And nothing is applied behind it.
        CHECK(at.refused(at.log.open(9)) == why);
        return why;
    };
    CHECK(refused([](Log& log) { return log.open(3); }).find("session 3 is opened") != std::string::npos);
    CHECK(refused([](Log& log) { return log.term(1, ClusterTimeUnit::kMillis); }) != "");
    CHECK(refused([](Log& log) { return log.close(3, CloseReason{7}); }) != "");
    CHECK(refused([](Log& log) { return log.action(ClusterAction{7}); }) != "");
    CHECK(refused([](Log& log) { return log.add(std::vector<std::byte>(7)); }) != "");
    CHECK(refused([](Log& log) { return log.add(std::vector<std::byte>(64)); }) != "");
    CHECK(refused([](Log& log) {
        auto cut = log.command(3, 1, "").message;
        cut.resize(20);
        return log.add(cut);
    }).find("Command: ") != std::string::npos);
    CHECK(refused([](Log& log) { return log.membership({{{0, {}, false}}}); }) != "");
}

TEST_CASE("state machine: a service that throws ends its member, and says where") {
    Scene at({}, 2);
    auto& [log, scripted, member] = at;
    member(log.open(1));
    const std::string why = at.refused(log.command(1, 1, "throw oops"));
    CHECK(why == "cluster service 0 has failed at log position " + std::to_string(member.machine.position()) +
                     ": oops");
    CHECK(at.refused(log.message(1, "reply a")) == why);

    Scene other;
    other.member.machine.set_role(ClusterRole::kLeader);
    other.member(other.log.open(1));
    other.member.machine.set_role(ClusterRole::kCandidate);
    CHECK(other.refused(other.log.message(1, "")).ends_with(": not me"));
}

TEST_CASE("state machine: reads change nothing and are answered by the first that can") {
    struct Answer final : QueryAnswer {
        void write(std::span<const std::byte> bytes) override { text += text_of(bytes); }
        std::string text;
    };
    auto scripted = std::make_unique<Scripted>();
    Member member(services_of(std::move(scripted), *cluster_services::make_builtin_service("echo")));
    const auto ask = [&](std::string_view question) {
        Answer answer;
        const Status asked = member.machine.query(bytes_of(question), answer);
        return asked ? answer.text : "failed: " + asked.error().message;
    };
    Log log;
    member(log.open(1));
    const std::uint64_t hash = member.machine.hash();
    CHECK(ask("heard") == "1");
    CHECK(ask("else") == "else");
    CHECK(ask("throw") == "failed: cluster service 0 has failed at log position " +
                              std::to_string(member.machine.position()) + ": no answer");
    CHECK(ask("heard") == "1");
    CHECK(member.machine.hash() == hash);
    member(log.message(1, "a"));
}

}  // namespace cluster_tests
