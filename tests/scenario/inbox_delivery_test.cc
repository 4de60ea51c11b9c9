// What a gateway gets in its inbox, pushed and fetched, and what members make of malformed requests for it.
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster_client/visitor.h"
#include "sequencer/order/encoded.h"
#include "sequencer/order/inbox_selection.h"
#include "tests/scenario/inbox_scene.h"

namespace fulmar::scenario {
namespace {

TEST_CASE_FIXTURE(
    InboxScene, "inbox: each gateway gets its own messages, and published ones if it wants them") {
    Desk& publisher = open({.name = "publisher"});
    Desk& other = open({.name = "other"});
    Desk& subscriber = open({.name = "subscriber", .reads = Reads::kInboxAndPublished});
    publisher.ask(300, 64, true);
    other.ask(300, 21);
    subscriber.ask(300, 300);
    for (const Desk* each : {&publisher, &other, &subscriber}) {
        settle(*each);
    }
    await(subscriber, &Desk::published, 300);
    CHECK(publisher.published + other.published == 0);
    CHECK(traffic.fetches == 0);
}

TEST_CASE_FIXTURE(InboxScene, "inbox: a subscriber gets what was published from the next leader") {
    Reads reads = Reads::kInbox;
    SUBCASE("no subscriber") {}
    SUBCASE("subscriber") {
        reads = Reads::kInboxAndPublished;
    }
    const bool subscribes = reads == Reads::kInboxAndPublished;
    Desk& desk = open({.name = "desk", .reads = reads});
    Desk& publisher = open({.name = "publisher"}, beside);
    deafen_clients();
    publisher.ask(100, 64, true);
    settle(publisher);
    replace_leader();
    net.mend();
    desk.ask(1);
    settle(desk);
    CHECK(desk.published == (subscribes ? 100 : 0));
    CHECK(traffic.fetches == 0);
}

TEST_CASE("inbox: requests and answers of the greatest length are pushed and fetched") {
    InboxScene scene({.log_term_length = 1024 * 1024});
    Desk& desk = scene.open();
    const std::size_t longest = desk.core->writer().max_length();
    REQUIRE(longest == sequencer::max_length_in_log(1024 * 1024));
    desk.ask(3, longest);
    scene.settle(desk);
    desk.ask(1);
    scene.settle(desk);
    CHECK(scene.traffic.fetches == 0);

    (void)scene.close(desk);
    scene.await(scene.open({.name = "desk", .from = 1}), &Desk::answered, 4);
    CHECK(scene.traffic.fetches >= 6 * longest / cluster::kVisitMessageMax);
}

TEST_CASE_FIXTURE(InboxScene, "inbox: a handler that throws gets the rest of the batch, and nothing twice") {
    Desk& desk = open();
    desk.throws_every = 7;
    desk.ask(200);
    settle(desk);
    miss(desk, 200);
    restart_two_from_snapshots();
    net.mend();
    settle(desk);
    CHECK(traffic.fetches > 0);
}

TEST_CASE_FIXTURE(InboxScene, "inbox: a gateway that resumes learns which earlier request an answer is for") {
    // The requests fill several intervals of the members' index, so the replay begins after most of them.
    constexpr std::uint64_t kRequests = 200;
    Desk& first = open();
    board->is_paused = true;
    first.ask(kRequests, 1'000);
    await(first, &Desk::own, kRequests);
    const Bookmark bookmark = close(first);
    GatewayOptions options{.name = "desk", .bookmark = bookmark};
    bool answers_first = true;
    SUBCASE("from its bookmark") {}
    SUBCASE("from an index") {
        options = {.name = "desk", .from = bookmark.index + 1};
    }
    SUBCASE("before the answers are in the order") {
        answers_first = false;
    }
    if (answers_first) {
        board->is_paused = false;
        REQUIRE(run_until([this] { return answers_in_order() == kRequests; }, seconds(5)));
    }
    const Desk& second = open(options);
    board->is_paused = false;
    await(second, &Desk::answered, kRequests);
    CHECK(second.own == 0);
}

TEST_CASE_FIXTURE(InboxScene, "inbox: a gateway without a bookmark gets nothing of its predecessor's") {
    Desk& first = open();
    first.ask(5);
    settle(first);
    (void)close(first);
    Desk& second = open();
    second.ask(3);
    settle(second);
    CHECK(second.core->previous().sequence == 5);
    CHECK(traffic.fetches == 0);
}

TEST_CASE("inbox: a long request without space is refused, and later requests go on") {
    InboxScene scene({.log_term_length = 1024 * 1024});
    Desk& desk = scene.open();
    desk.ask(1);
    scene.settle(desk);
    desk.is_paused = true;
    std::string where;
    SUBCASE("at the gateway") {
        scene.fill_memory(InboxScene::kClients);
        where = "on this machine has no space";
    }
    SUBCASE("at the leader") {
        scene.fill_memory(scene.leader());
        where = "says that it has no space";
    }
    std::vector<std::string> heard;
    const Gateway::Handler hear = [&](const Sequenced& each) { heard.emplace_back(each.text()); };
    const std::int64_t session = desk.core->writer().session_id();
    REQUIRE(desk.core->send(std::vector<std::byte>(100'000)).is_ok());
    REQUIRE(desk.core->send(std::vector<std::byte>(16)).is_ok());
    REQUIRE(scene.run_until(
        [&] {
            (void)desk.core->poll(scene.clock_of(InboxScene::kClients), hear);
            return heard.size() == 3;
        },
        seconds(1)));
    CHECK(heard[0].find(where) != std::string::npos);
    CHECK(heard[2].size() == 16);
    CHECK(desk.core->writer().session_id() == session);
}

TEST_CASE_FIXTURE(
    InboxScene, "inbox: the leader refuses a malformed request, and pushes only to the writer") {
    Desk& desk = open();
    const Desk& other = open({.name = "other"});
    const std::int64_t session = other.core->writer().session_id();
    const cluster::HistoryId history = member(leader()).state().history().id();
    const auto request_of = [&](std::int64_t sender, SourceId source, std::int64_t position = 0) {
        return sequencer::encoded<sequencer::WantInbox>(0, [&](sbe::Encoder<sequencer::WantInbox>& request) {
            request.set<"clusterSessionId">(sender)
                .set<"historyHigh">(history.high)
                .set<"historyLow">(history.low)
                .set<"leadershipTerm">(1)
                .set<"position">(position)
                .set<"request">(1'000U)
                .set<"source">(source);
        });
    };
    const auto is_taken = [this](std::span<const std::byte> request, int id) {
        return layer(id).on_ingress(request, nullptr, clock_of(id)).has_value();
    };
    const std::vector<std::byte> whole = request_of(session, desk.id());
    for (std::size_t length = sbe::header_length<sequencer::WantInbox>; length < whole.size(); ++length) {
        CHECK_FALSE(is_taken(std::span(whole).first(length), leader()));
    }
    for (const SourceId source : {kEverybody, order().find("board")->id, SourceId{UINT16_MAX}}) {
        CHECK_FALSE(is_taken(request_of(session, source), leader()));
    }
    CHECK_FALSE(is_taken(request_of(session + 100, desk.id()), leader()));
    CHECK_FALSE(is_taken(whole, beside));
    CHECK_FALSE(is_taken(request_of(session, desk.id(), INT64_MIN), leader()));
    for (const std::int64_t position : {std::int64_t{0}, INT64_MAX}) {
        CHECK(is_taken(request_of(session, desk.id(), position), leader()));
    }
    desk.ask(10);
    settle(desk, milliseconds(200));
    CHECK(other.trouble() == "");
    CHECK(traffic.fetches == 0);
}

struct GapVisitor final : sim::SimProcess::Life {
    GapVisitor(Client& client, const SequencerOptions& where)
        : visitor(client, {.members = where.members, .channel = where.channel}) {}
    int poll(Instant now) override { return visitor.poll(now); }
    [[nodiscard]] std::string end() const override { return ""; }

    cluster_client::Visitor visitor;
};

TEST_CASE_FIXTURE(InboxScene, "inbox: a member refuses a request that names no gap") {
    using cluster::VisitFault;
    using Request = sbe::Encoder<sequencer::ReadInbox>;
    Desk& desk = open();
    desk.ask(1);
    settle(desk);
    const std::uint64_t until = desk.core->bookmark().index;
    const auto request_with = [&](const std::function<void(Request&)>& change) {
        return sequencer::encoded<sequencer::ReadInbox>(0, [&](Request& request) {
            request.set<"until">(until).set<"openId">(desk.core->writer().open_id()).set<"source">(desk.id());
            change(request);
        });
    };
    cluster_client::Visitor& visitor = launch<GapVisitor>(kClients, options_at(kClients)).visitor;
    const auto call = [&](std::span<const std::byte> request) {
        const auto id =
            visitor.ask(cluster_client::VisitTarget::member(leader()), request, milliseconds(300));
        std::optional<cluster_client::VisitResult> result;
        REQUIRE(run_until([&] { return (result = visitor.take(id)).has_value(); }, seconds(1)));
        return *result;
    };
    const auto fault_with = [&](const std::function<void(Request&)>& change) {
        return call(request_with(change)).fault;
    };

    const std::vector<std::byte> whole = request_with([](Request&) {});
    const SourceId application = order().find("board")->id;
    CHECK(call(std::span(whole).first(whole.size() - 1)).fault == VisitFault::kRefused);
    CHECK(fault_with([](Request& to) { to.set<"source">(kEverybody); }) == VisitFault::kRefused);
    CHECK(fault_with([](Request& to) { to.set<"source">(SourceId{UINT16_MAX}); }) == VisitFault::kRefused);
    CHECK(fault_with([&](Request& to) { to.set<"source">(application); }) == VisitFault::kRefused);
    CHECK(fault_with([&](Request& to) { to.set<"after">(until); }) == VisitFault::kRefused);
    CHECK(fault_with([](Request& to) { to.set<"after">(UINT64_MAX); }) == VisitFault::kRefused);
    CHECK(fault_with([](Request& to) { to.set<"offset">(UINT32_MAX); }) == VisitFault::kRefused);
    CHECK(fault_with([](Request& to) { to.set<"position">(-1); }) == VisitFault::kRefused);
    CHECK(fault_with([](Request& to) { to.set<"until">(UINT64_MAX); }) == VisitFault::kAgain);
    CHECK(fault_with([](Request& to) { to.set<"historyLow">(7U).set<"position">(64); }) ==
          VisitFault::kOtherHistory);

    const cluster_client::VisitResult result = call(whole);
    const auto chunk = sbe::Decoder<sequencer::InboxChunk>::decode(result.bytes);
    REQUIRE(chunk);
    CHECK(chunk->get<"index">() == until);
    sequencer::InboxQueue inbox;
    inbox.add_bytes(std::span(result.bytes).subspan(chunk->encoded_length()));
    std::vector<SourceId> writers;
    for (; inbox.has_event(); inbox.drop_event()) {
        const auto batch = sbe::Decoder<sequencer::Batch>::decode(inbox.event());
        writers.push_back(batch ? batch->get<"source">() : kEverybody);
    }
    CHECK(writers == std::vector{desk.id(), application});
}

}  // namespace
}  // namespace fulmar::scenario
