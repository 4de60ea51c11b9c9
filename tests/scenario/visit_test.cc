// Visitors ask members that lead, lag, restart, die, or want a login.
#include "tests/scenario/visit_stage.h"

using namespace fulmar;
using namespace fulmar::scenario;
using cluster::VisitFault;
using cluster_client::Visitor;
using cluster_client::VisitTarget;

namespace {

void refuse_at(FeedMember& member, VisitFault fault) {
    member.on_visit = [fault](cluster::Visit& visit) { visit.refuse(fault, "no\nway"); };
}

void answer_only_as_leader(VisitStage& stage) {
    for (const auto& member : stage.member_list) {
        member->on_visit = [&each = *member](cluster::Visit& visit) {
            each.leader == each.options().id ? visit.answer({}) : visit.refuse(VisitFault::kNotLeader, "");
        };
    }
}

void answer_with_principal(VisitStage& stage) {
    for (const auto& member : stage.member_list) {
        member->on_visit = [](cluster::Visit& visit) { visit.answer(visit.principal()); };
    }
}

bool mentions(const cluster_client::VisitResult& result, std::string_view words) {
    return result.text.find(words) != std::string::npos;
}

}  // namespace

TEST_CASE("visits: each request gets its own answer, from the member that it names") {
    VisitStage stage(3);
    VisitingProcess process(stage);
    std::vector<cluster_client::VisitId> ids;
    ids.reserve(30);
    for (int i = 0; i < 30; ++i) {
        ids.push_back(process.visitor->ask(VisitTarget::member(i % 3), as_vector(":" + std::to_string(i))));
    }
    for (int i = 29; i >= 0; --i) {
        const auto result = process.await(ids[static_cast<std::size_t>(i)]);
        CHECK(text_of(result.bytes) == std::to_string(i % 3) + ":" + std::to_string(i));
        CHECK(result.member == i % 3);
    }
    const std::string longest(cluster::kVisitMessageMax - 1, 'x');
    CHECK(text_of(process.call(VisitTarget::member(1), longest).bytes) == "1" + longest);
}

TEST_CASE("visits: what cannot be sent or answered is refused at once") {
    VisitStage stage(1);
    VisitingProcess process(stage);
    CHECK(mentions(process.call(VisitTarget::member(7)), "member 7 is not one of"));
    CHECK(mentions(process.call({}, std::string(cluster::kVisitMessageMax + 1, 'x')), "sends at most"));
    CHECK(mentions(process.call({}, std::string(cluster::kVisitMessageMax, 'x')), "ask for less"));
    stage.member(0).on_visit = [](cluster::Visit&) {};
    CHECK(process.call({}).fault == VisitFault::kUnknown);
    refuse_at(stage.member(0), VisitFault::kRefused);
    CHECK(process.call({}).text == "no way");

    for (std::size_t i = 0; i < Visitor::kRequestsMax; ++i) {
        (void)process.visitor->ask({}, {});
    }
    CHECK(mentions(process.call({}), "take or cancel some"));

    Visitor wrong(*process.client, {.members = "nonsense"});
    CHECK(wrong.error());
    CHECK(wrong.take(wrong.ask({}, {})).value().fault == VisitFault::kRefused);
}

TEST_CASE("visits: a visitor finds the leader, also one that is not in its list, and after a change") {
    VisitStage stage(3);
    answer_only_as_leader(stage);
    VisitingProcess process(stage, {.members = "0=" + endpoint_of(0, kFeedIngressPort)});
    CHECK(process.call(VisitTarget::leader(), "?", milliseconds(100)).fault == VisitFault::kNotLeader);
    stage.set_leader(2);
    CHECK(process.call(VisitTarget::leader()).member == 2);
    stage.kill(2);
    stage.set_leader(1);
    CHECK(process.call(VisitTarget::leader()).member == 1);
    CHECK(process.took < seconds(1));
}

TEST_CASE("visits: a request to any member moves on from one that is silent") {
    VisitStage stage(3);
    VisitingProcess process(stage);
    const auto first = static_cast<std::size_t>(process.call({}).member);
    stage.pause_member(first, seconds(2));
    const auto second = process.call({});
    REQUIRE(second.is_ok());
    CHECK(second.member != static_cast<int>(first));
    CHECK(process.took < milliseconds(600));
    CHECK(process.call({}).member == second.member);
    CHECK(process.took < milliseconds(5));
}

TEST_CASE("visits: something is gone only when no member has it or may yet have it") {
    VisitStage stage(3);
    VisitingProcess process(stage);
    refuse_at(stage.member(0), VisitFault::kGone);
    refuse_at(stage.member(2), VisitFault::kUnknown);
    CHECK(process.call({}).member == 1);
    refuse_at(stage.member(1), VisitFault::kAgain);
    CHECK(process.call({}, "?", milliseconds(200)).fault == VisitFault::kAgain);
    refuse_at(stage.member(1), VisitFault::kGone);
    CHECK(process.call({}).fault == VisitFault::kGone);
    CHECK(process.took < milliseconds(20));
}

TEST_CASE("visits: a removed member that keeps running does not hide that something is gone") {
    VisitStage stage(2);
    VisitingProcess process(stage);
    refuse_at(stage.member(0), VisitFault::kGone);
    refuse_at(stage.member(1), VisitFault::kAgain);
    process.visitor->known()->members = {{0, endpoint_of(0, kFeedIngressPort)}};
    CHECK(process.call({}, "?", milliseconds(200)).fault == VisitFault::kGone);
}

TEST_CASE("visits: a deferred request reaches its handler once, and again if the handler drops it") {
    VisitStage stage(1);
    std::vector<cluster::VisitReply> replies;
    stage.member(0).on_visit = [&](cluster::Visit& visit) { replies.push_back(visit.defer()); };
    VisitingProcess process(stage);
    const auto id = process.visitor->ask({}, {});
    stage.run_for(milliseconds(1200));
    REQUIRE(replies.size() == 1);
    replies.clear();
    REQUIRE(stage.run_until([&] { return replies.size() == 1; }, milliseconds(50)));
    replies.front().answer(as_vector("late"));
    CHECK(text_of(process.await(id).bytes) == "late");
}

TEST_CASE("visits: both sides give their streams back when idle, and a reply outlives its visitor") {
    VisitStage stage(1);
    cluster::VisitReply reply;
    const auto echo =
        std::exchange(stage.member(0).on_visit, [&](cluster::Visit& visit) { reply = visit.defer(); });
    VisitingProcess process(stage);
    CHECK(process.call({}, "?", milliseconds(50)).fault == VisitFault::kUnreachable);
    CHECK(reply.is_awaited());
    REQUIRE(stage.run_until([&] { return stage.member(0).visits->clients() == 0; }, seconds(5)));
    CHECK_FALSE(reply.is_awaited());
    reply.answer({});
    stage.member(0).on_visit = echo;
    CHECK(process.call({}).is_ok());
}

TEST_CASE("visits: a request outlasts a pause of its own process") {
    VisitStage stage(1);
    VisitingProcess process(stage);
    const auto id = process.visitor->ask({}, {}, milliseconds(500));
    REQUIRE(process.visitor->poll(stage.last_node().clock().now()) == 0);
    process.is_held = true;
    stage.run_for(seconds(1));
    process.is_held = false;
    CHECK(process.await(id).is_ok());
}

TEST_CASE("visits: a visitor logs in once at a member, and again after its restart") {
    Doorkeeper doorkeeper;
    VisitStage stage(1, &doorkeeper);
    answer_with_principal(stage);
    VisitingProcess ann(stage, {.credentials = showing("ann")});
    VisitingProcess bob(stage, {.credentials = showing("bob", "42")});
    for (int i = 0; i < 3; ++i) {
        CHECK(text_of(ann.call({}).bytes) == "ann");
        CHECK(text_of(bob.call({}).bytes) == "bob");
    }
    CHECK(doorkeeper.begun == 2);

    const auto shown = ann.visitor->ticket(0);
    std::vector<std::byte> ticket(shown.begin(), shown.end());
    const auto is_valid = [&] { return stage.member(0).visits->tickets().check(ticket, {}).has_value(); };
    for (std::byte& each : ticket) {
        each ^= std::byte{1};
        CHECK_FALSE(is_valid());
        each ^= std::byte{1};
    }
    CHECK(is_valid());
    stage.member(0).draw_new_key();
    CHECK_FALSE(is_valid());
    CHECK(text_of(ann.call({}).bytes) == "ann");
    CHECK(doorkeeper.begun == 3);
    CHECK(doorkeeper.ended == 3);
}

TEST_CASE("visits: no request is answered without a whole login") {
    Doorkeeper doorkeeper;
    VisitStage stage(1, &doorkeeper);
    answer_with_principal(stage);
    VisitingProcess nobody(stage);
    VisitingProcess eve(stage, {.credentials = showing("eve")});
    VisitingProcess bob(stage, {.credentials = showing("bob", "41")});
    CHECK(mentions(nobody.call({}, "open"), "must log in"));
    CHECK(mentions(eve.call({}, "open"), "not accepted"));
    CHECK(mentions(bob.call({}, "open"), "not accepted"));
}

TEST_CASE("visits: a ticket has the feed pass of its login, which is the same at all members") {
    Doorkeeper doorkeeper;
    VisitStage stage(2, &doorkeeper);
    VisitingProcess ann(stage, {.credentials = showing("ann")});
    VisitingProcess bob(stage, {.credentials = showing("bob", "42")});
    for (const int member : {0, 1}) {
        REQUIRE(ann.call(VisitTarget::member(member)).is_ok());
        REQUIRE(bob.call(VisitTarget::member(member)).is_ok());
        CHECK(cluster::feed_pass_in(ann.visitor->ticket(member)) == cluster::feed_pass("ann", ""));
        CHECK(cluster::feed_pass_in(bob.visitor->ticket(member)) == cluster::feed_pass("bob", "42"));
    }
}

TEST_CASE("visits: a member that lacks the others' logins sends each visitor on") {
    VisitStage stage(2);
    VisitingProcess process(stage);
    REQUIRE(process.call(VisitTarget::member(0)).is_ok());
    stage.member(0).visits->tickets().set_closed(true);
    CHECK(mentions(process.call(VisitTarget::member(0), "?", milliseconds(300)), "lacks the logins"));
    CHECK(process.call({}).member == 1);
}
