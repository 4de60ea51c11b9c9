// How much the leader admits for an application. `simulate --profile overload` has whole clusters.
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "sequencer/leader/inbox_backlog.h"
#include "sequencer/leader/work_budget.h"
#include "sequencer/order/overload_schema.h"
#include "tests/unit/sequencer_leader/leader_scene.h"

namespace fulmar::sequencer::test {
namespace {

/// Keeps a budget full for 20 s, and returns its size. The handler takes 1 ms.
std::int64_t saturated_budget(std::size_t commit_ms, std::size_t way_ms) {
    WorkBudget budget(milliseconds(100));
    std::vector<std::uint64_t> taken{0};  // by millisecond
    const auto taken_ago = [&taken](
                               std::size_t ms) { return taken[taken.size() - std::min(ms, taken.size())]; };
    std::uint64_t handled = 0;
    for (Instant now; now < Instant() + seconds(20); now = now + milliseconds(1)) {
        budget.on_commit(taken_ago(commit_ms), now);
        handled += handled < taken_ago(commit_ms + way_ms) ? 1 : 0;
        budget.on_handled(handled, now);
        budget.age(now);
        const std::int64_t room = std::max<std::int64_t>(0, budget.room());
        taken.push_back(taken.back() + static_cast<std::uint64_t>(room));
        if (room > 0) {
            budget.on_taken(taken.back(), room, now);
        }
    }
    return budget.size();
}

struct TwoApplications : LeaderScene {
    TwoApplications() {
        leader_options.queue_time = milliseconds(100);
        for (const TestWriter& application : {slow, fast}) {
            report(application, applied.index());
            write(application, 1, {"answer"});
        }
    }
    /// Offers the same batch to everybody again, and returns how much of it the order has.
    std::uint64_t offer_batch() {
        run(milliseconds(5));
        std::vector<std::string> batch(100);
        std::ranges::generate(batch, [number = 0]() mutable { return std::to_string(++number); });
        action = write(flood, 1, batch);
        run(milliseconds(5));
        return applied.find(flood.source)->sequence;
    }

    const TestWriter flood = open("flood");
    const TestWriter slow = open("slow", SourceKind::kGroup, "a");
    const TestWriter fast = open("fast", SourceKind::kGroup, "a");
    ControlledAction action = ControlledAction::kContinue;
};

}  // namespace

TEST_CASE("work budget: it is the queue's time beyond one round trip") {
    CHECK(saturated_budget(1, 1) == doctest::Approx(102).epsilon(0.05));
    CHECK(saturated_budget(300, 1) == doctest::Approx(401).epsilon(0.05));
    CHECK(saturated_budget(1, 60) == doctest::Approx(161).epsilon(0.05));
    CHECK(saturated_budget(1, 300) >= 301);
}

TEST_CASE(
    "application queues: a message to everybody waits for each application, and a batch enters in parts") {
    TwoApplications at;
    CHECK(at.offer_batch() == WorkBudget::kMin);
    CHECK(at.action == ControlledAction::kAbort);
    at.report(at.fast, at.applied.index());
    CHECK(at.write_raw(at.slow, 2, 1, bytes_of("cut")) == ControlledAction::kContinue);
    CHECK(at.offer_batch() == WorkBudget::kMin);  // A refused output is no sign of progress.

    for (int round = 0; round < 10 && at.action == ControlledAction::kAbort; ++round) {
        at.report(at.slow, at.applied.index());
        at.report(at.fast, at.applied.index());
        (void)at.offer_batch();
    }
    CHECK(at.action == ControlledAction::kContinue);
    std::vector<std::string> texts = at.texts();
    std::erase_if(texts, [](const std::string& each) { return !each.starts_with("flood"); });
    REQUIRE(texts.size() == 100);
    for (std::size_t number = 1; number <= 100; ++number) {
        CHECK(texts[number - 1] == "flood: " + std::to_string(number));
    }
}

TEST_CASE("application queues: either setting of 0 turns them off") {
    for (const bool by_lead : {false, true}) {
        TwoApplications at;
        by_lead ? void(at.leader_options.lead_max = 0) : void(at.leader_options.queue_time = {});
        CHECK(at.offer_batch() == 100);
    }
}

TEST_CASE("application queues: an application that stays behind is not called overloaded for ever") {
    LeaderScene at;
    const TestWriter desk = at.open("desk");
    const TestWriter bank = at.open("bank", SourceKind::kGroup, "a");
    const std::uint64_t handled = at.applied.index();
    at.report(bank, handled);
    at.write(bank, 1, {"1", "2", "3", "4"});
    at.leader_options = {.lead_max = 2};
    at.run(milliseconds(5));

    ReplicaReports reports;
    AdmissionControl admission(at.leader_options, at.applied, reports);
    const auto hold_after = [&](Duration time, std::uint64_t index) {
        reports.take({bank.session, index});
        admission.poll(at.now() + time);
        admission.set_recipient(*at.applied.find(desk.source), bank.source);
        const Bytes progress = encode<ProgressAndQueue>([&](auto& each) {
            admission.describe(each, *at.applied.find(desk.source), true, at.now() + time);
        });
        return sbe::Decoder<ProgressAndQueue>::decode(progress)->get<"hold">();
    };
    CHECK(hold_after(seconds(0), handled) == Hold::kOverloaded);
    CHECK(hold_after(seconds(29), handled) == Hold::kOverloaded);
    CHECK(hold_after(seconds(31), handled) == Hold::kOther);
    CHECK(hold_after(seconds(32), handled + 1) == Hold::kOverloaded);
}

TEST_CASE("application queues: the largest sender is the one that offers the most") {
    TwoApplications at;
    const auto report = [&at](const TestWriter& gateway, std::uint32_t refused, bool shares_name) {
        at.say(encode<RecipientAndRefusals>([&](auto& message) {
            message.template set<"clusterSessionId">(gateway.session)
                .template set<"source">(gateway.source)
                .template set<"application">(at.slow.source)
                .template set<"refused">(refused)
                .template set<"sharesName">(static_cast<std::uint8_t>(shares_name));
        }));
    };
    const auto sender = [&at](Duration later = {}) {
        health::Troubles troubles;
        at.leader.admission().add_troubles(troubles, at.now() + later);
        return troubles.empty() ? "" : troubles.front().figures["sender"];
    };
    CHECK(at.offer_batch() == WorkBudget::kMin);
    CHECK(sender().empty());
    report(at.open("desk-1"), 100, false);
    CHECK(sender() == "desk-1");
    report(at.open("web-0"), 90, true);
    report(at.open("web-1"), 90, true);
    CHECK(sender() == "web");
    CHECK(sender(seconds(6)).empty());
}

TEST_CASE("application queues: the status shows a gateway that is shut out") {
    Claims claims;
    claims.set_limit("flood", "", 0);
    TwoApplications at;
    at.leader.set_claims(claims);
    const auto verdict = [&at] { return at.leader.admission().verdict_of(*at.applied.find("flood")); };
    CHECK(verdict() == AdmissionControl::Verdict::kTake);
    (void)at.offer_batch();
    CHECK(verdict() == AdmissionControl::Verdict::kRefuse);
    at.run(seconds(2));
    CHECK(verdict() == AdmissionControl::Verdict::kTake);
}

TEST_CASE("recent inboxes: events are found until the memory has wrapped around") {
    RecentInboxes recent(64 * 1024);
    RecentInboxes::Link newest;
    for (std::uint64_t index = 1; index <= 100; ++index) {
        const std::vector event(100'000, static_cast<std::byte>(index));
        recent.address(newest, index, event, {});
        recent.publish(index - 1, event, {});
    }
    CHECK_FALSE(recent.addressed_after(newest, 16));
    CHECK_FALSE(recent.published_after(16));
    CHECK(recent.addressed_after(newest, 17).value().size() == 83);

    InboxBacklog backlog;
    backlog.restart(&recent.published(), recent.published_after(17).value());
    backlog.add(recent.published_after(50).value(), bytes_of("own"), {});
    InboxQueue arrived;
    while (backlog.size() > 0) {
        const auto piece = backlog.next(1'300);
        REQUIRE(backlog.copied() < 1'400);  // Published bytes are shared until they are sent.
        arrived.add_bytes(piece);
        backlog.on_sent(piece.size());
    }
    for (int index = 18; index <= 100; ++index) {
        CHECK(std::ranges::count(arrived.event(), static_cast<std::byte>(index)) == 100'000);
        arrived.drop_event();
        if (index == 50) {
            CHECK(arrived.event().size() == 3);
            arrived.drop_event();
        }
    }
    CHECK(arrived.size() == 0);
}

}  // namespace fulmar::sequencer::test
