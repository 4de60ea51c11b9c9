// The samples of applications' latency, and what a leader tells of them.
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "sequencer/leader/status/latency_sampler.h"
#include "sequencer/leader/status/latency_status.h"
#include "tests/unit/sequencer_leader/leader_scene.h"

namespace fulmar::sequencer::test {
namespace {

/// Plays the leader's part for two applications.
class SampledOrder {
  public:
    static constexpr SourceId kBank = 1;
    static constexpr SourceId kRisk = 3;

    SampledOrder() {
        sampler.restart(clock);
        pass({});
    }

    Instant clock = Instant{} + seconds(1);
    LatencySampler sampler;
    LatencySampler::Condition condition;
    std::uint64_t last = 0;

    void pass(Duration duration) {
        const Instant until = clock + duration;
        do {
            clock = earlier(until, clock + milliseconds(100));
            sampler.observe(kBank, condition, clock);
            sampler.observe(kRisk, condition, clock);
            sampler.advance(clock);
        } while (clock < until);
    }
    /// Appends a request for each recipient, and returns the first index.
    std::uint64_t ask(const std::vector<SourceId>& recipients = {kBank}) {
        BatchBuilder batch(1'000);
        for (const SourceId to : recipients) {
            REQUIRE(batch.add({}, to, 0));
        }
        if (sampler.wants_requests(recipients.front(), clock)) {
            sampler.on_requests(batch.messages(), last + 1, clock);
        }
        return std::exchange(last, last + recipients.size()) + 1;
    }
    void answer(
        const std::vector<std::uint64_t>& causes, LatencySampler::Output output = {.application = kBank}) {
        BatchBuilder batch(1'000);
        for (const std::uint64_t cause : causes) {
            REQUIRE(batch.add({}, 2, cause));
        }
        output.last_index = last += causes.size();
        output.cause = batch.cause();
        output.messages = batch.messages();
        if (sampler.wants_output(output.application, causes.back())) {
            sampler.on_output(output, clock);
        }
    }
    void commit_after(Duration duration) {
        pass(duration);
        if (sampler.wants_commit(last)) {
            sampler.on_commit(last, clock);
        }
    }
    /// The request's commit takes 1 ms, and that of the answer 2 ms.
    void serve(Duration handling) {
        const std::uint64_t request = ask();
        commit_after(milliseconds(1));
        pass(handling);
        answer({request});
        commit_after(milliseconds(2));
    }

    [[nodiscard]] LatencySampler::Summary summary(SourceId application = kBank) const {
        return sampler.summary_of(application, clock).value();
    }
    [[nodiscard]] LatencySampler::Part part(LatencyPart which, SourceId application = kBank) const {
        return summary(application).parts[static_cast<std::size_t>(which)];
    }
    [[nodiscard]] bool has_median(LatencyPart which, Duration expected) const {
        return std::abs(part(which).quantiles[0].ns - expected.ns) * 10 < expected.ns;
    }
};

}  // namespace

TEST_CASE_FIXTURE(SampledOrder, "latency: a handler's time is the median, however the requests are paced") {
    for (const Duration handling : {microseconds(300), milliseconds(5), milliseconds(50), seconds(2)}) {
        // The pauses are after each request, and after every 100th one.
        for (const auto& [pause, rest] :
            {std::pair{Duration{}, Duration{}}, {milliseconds(700), Duration{}}, {Duration{}, seconds(10)}}) {
            sampler.restart(clock);
            pass({});
            for (int i = 1; i <= 250; ++i) {
                serve(handling);
                pass(i % 100 == 0 ? rest : pause);
            }
            CHECK(has_median(LatencyPart::kRequestCommit, milliseconds(1)));
            CHECK(has_median(LatencyPart::kHandling, handling));
            CHECK(has_median(LatencyPart::kAnswerCommit, milliseconds(2)));
            CHECK(has_median(LatencyPart::kTotal, handling + milliseconds(3)));
            CHECK(part(LatencyPart::kHandling).count == 250);
            CHECK(part(LatencyPart::kHandling).sum == handling * 250);
        }
    }
}

TEST_CASE_FIXTURE(SampledOrder, "latency: a stall counts for the delayed requests, in its part, for 15 s") {
    for (int i = 0; i < 1'000; ++i) {
        serve(milliseconds(1));
    }
    serve(milliseconds(400));
    CHECK(std::abs(part(LatencyPart::kHandling).samples - 1'100) <= 2);
    CHECK(part(LatencyPart::kAnswerCommit).samples == 1'001);
    pass(LatencySampler::kWindow);
    CHECK(part(LatencyPart::kTotal).quantiles[2] > milliseconds(300));
    pass(milliseconds(3'600));
    CHECK(part(LatencyPart::kTotal).samples == 0);
    CHECK(part(LatencyPart::kTotal).quantiles[2] == Duration{});
    CHECK(part(LatencyPart::kAnswerCommit).count == 1'001);
    CHECK(sampler.window(clock) >= LatencySampler::kWindow);
}

TEST_CASE_FIXTURE(SampledOrder, "latency: a request that waits for long shows before it is answered") {
    (void)ask();
    commit_after(milliseconds(1));
    pass(seconds(2));
    CHECK(part(LatencyPart::kTotal).samples == 0);
    pass(seconds(3));
    CHECK(has_median(LatencyPart::kHandling, seconds(5)));
    CHECK(part(LatencyPart::kHandling).count == 0);
    pass(LatencySampler::kAnswerWaitMax);
    CHECK(summary().since_restart.unanswered == 1);
    CHECK(part(LatencyPart::kTotal).samples == 0);
}

TEST_CASE_FIXTURE(SampledOrder, "latency: an eager replica's handling begins at the append") {
    const std::uint64_t request = ask();
    SUBCASE("it answers before the commit") {
        pass(milliseconds(5));
        answer({request});
    }
    SUBCASE("it answers after the commit") {
        commit_after(milliseconds(3));
        pass(milliseconds(2));
        answer({request}, {.application = kBank, .is_eager = true});
    }
    commit_after(milliseconds(2));
    CHECK(part(LatencyPart::kRequestCommit).count == 0);
    CHECK(part(LatencyPart::kHandling).sum == milliseconds(5));
    CHECK(part(LatencyPart::kTotal).sum == milliseconds(7));
}

TEST_CASE_FIXTURE(SampledOrder, "latency: each application follows its own request of a batch") {
    last = 10;
    const std::uint64_t first = ask({kBank, kBank, kEverybody});
    commit_after(milliseconds(1));
    answer({first - 1, first, first + 1});
    answer({first + 2}, {.application = kRisk, .is_of_timers = true});
    commit_after(milliseconds(1));
    answer({first + 2}, {.application = kRisk});
    commit_after(milliseconds(1));
    CHECK(part(LatencyPart::kTotal, kBank).sum == milliseconds(2));
    CHECK(part(LatencyPart::kTotal, kRisk).sum == milliseconds(3));
}

TEST_CASE_FIXTURE(SampledOrder, "latency: at most one sample begins in a millisecond") {
    for (int i = 0; i < 100; ++i) {
        answer({ask({kEverybody})});
        commit_after(microseconds(100));
    }
    CHECK(part(LatencyPart::kTotal).count == 10);
}

TEST_CASE_FIXTURE(SampledOrder, "latency: a sample without an answer is counted apart") {
    const std::uint64_t request = ask({kBank, kBank});
    commit_after(milliseconds(1));
    SUBCASE("a later request is answered") {
        answer({request + 1});
        serve(milliseconds(5));  // It is skipped.
    }
    SUBCASE("one replica reports twice, and nothing is written in between") {
        sampler.on_report(kBank, 7, request - 1, 40);
        sampler.on_report(kBank, 7, request, 40);
        sampler.on_report(kBank, 8, request, 40);
        sampler.on_report(kBank, 7, request, 41);
        CHECK(summary().in_window.unanswered == 0);
        sampler.on_report(kBank, 7, request, 41);
    }
    SUBCASE("the application is away") {
        condition.is_away = true;
        pass(milliseconds(5));
        condition.is_away = false;
    }
    CHECK(summary().in_window.unanswered == 1);
    serve(milliseconds(1));
    CHECK(part(LatencyPart::kTotal).sum == milliseconds(4));
}

TEST_CASE_FIXTURE(SampledOrder, "latency: requests are sampled although unanswered ones always come first") {
    for (const std::size_t notices : {1U, 3U}) {
        pass(seconds(20));
        for (int round = 0; round < 20; ++round) {
            const std::uint64_t first = ask(std::vector<SourceId>(notices + 1, kBank));
            commit_after(milliseconds(1));
            pass(milliseconds(20));
            answer({first + notices});
            commit_after(milliseconds(2));
        }
        CHECK(part(LatencyPart::kHandling).samples >= 4);
        CHECK(has_median(LatencyPart::kHandling, milliseconds(20)));
    }
}

TEST_CASE_FIXTURE(SampledOrder, "latency: a suspension is not blamed on the handler") {
    const std::uint64_t request = ask();
    commit_after(milliseconds(1));
    condition = {.holds_addressed = true, .holds_answers = true};
    pass(seconds(4));
    condition = {};
    answer({request});
    commit_after(milliseconds(1));
    CHECK(part(LatencyPart::kHandling).samples == 0);
    CHECK(summary().in_window.held == seconds(4));
    CHECK(summary().in_window.unanswered == 0);
}

TEST_CASE_FIXTURE(SampledOrder, "latency: a hold counts for the applications whose requests it concerns") {
    serve(milliseconds(1));
    condition = {.holds_broadcast = true};
    pass(seconds(2));
    condition = {.holds_addressed = true};
    pass(seconds(1));
    condition = {};
    CHECK(summary(kBank).in_window.held == seconds(1));
    CHECK(summary(kRisk).in_window.held == seconds(2));
    pass(seconds(20));
    CHECK(summary(kBank).in_window.held == Duration{});
    CHECK(summary(kBank).since_restart.held == seconds(1));
}

TEST_CASE("latency: the leader's answer has the applications that answer, and a new term begins empty") {
    LeaderScene at;
    const TestWriter gateway = at.open("gate");
    const TestWriter engine = at.open("engine", SourceKind::kGroup, "a");
    const TestWriter reader = at.open("reader", SourceKind::kGroup, "a");
    at.report(engine, at.applied.index());
    at.report(reader, at.applied.index());
    at.run(milliseconds(10));
    at.write(gateway, 1, {"request"});
    const std::uint64_t request = at.leader.last_index();
    at.run(milliseconds(40));
    at.report(engine, request);
    at.write(engine, 1, {"answer"}, request);
    at.run(milliseconds(2));

    std::vector<std::string> told;
    const auto ask = [&] {
        told.clear();
        Bytes buffer(1'000);
        const auto bytes = encode_latency(at.leader, at.now(), {}, buffer).value();
        const auto answer = sbe::Decoder<LatencyAnswer>::decode(bytes).value();
        for (const auto application : answer.group<"applications">()) {
            told.emplace_back(application.data<"name">());
            for (const auto part : application.group<"parts">()) {
                const bool is_long = std::abs(part.get<"p50">() - milliseconds(40).ns) < milliseconds(4).ns;
                told.push_back(
                    std::string(kLatencyPartNames.at(part.get<"part">())) + (is_long ? " long" : ""));
            }
        }
    };
    ask();
    CHECK(told == std::vector<std::string>{
                      "engine", "total long", "request_commit", "handling long", "answer_commit"});

    at.follow();
    at.run(milliseconds(1));
    CHECK(!at.leader.latency_of(*at.applied.find(engine.source), at.now()));
    at.lead(2);
    at.run(milliseconds(10));
    ask();
    CHECK(told == std::vector<std::string>{"engine"});
}

}  // namespace fulmar::sequencer::test
