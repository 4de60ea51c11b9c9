// The steps of a takeover, against a model of what the hosts do with them.
#include "operator_client/zone_takeover.h"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/used_log.h"

namespace fulmar::operator_client::takeover_test {

using Wish = TakeoverView::Wish;
using Step = TakeoverStep::Kind;

/// Members 0 to 2 had the votes, and are gone. Of the learners 3 to 5, member 4 has the longest log.
struct StandbyZone {
    static constexpr std::int64_t kTerm = 7;
    static constexpr std::int64_t kRecoveredTerm = kTerm + cluster::kRecoveryTermStep;
    static constexpr const char* kWhole = "stop 345, ask, mark 345, recover 4, join 345, serve";

    StandbyZone() {
        for (const int id : {3, 4, 5}) {
            const HostLog log{.term = kTerm,
                .end = id == 4 ? 640 : 320,
                .voters = {0, 1, 2},
                .learners = {3, 4, 5},
                .keepable = {3, 4, 5}};
            view.near.push_back(
                {{.id = id, .zone = "standby", .runs = true, .far_members = {0, 1, 2}, .log = log},
                    "host" + std::to_string(id)});
        }
    }
    SeenHost& host(int id) { return *std::ranges::find(view.near, id, &SeenHost::id); }
    HostLog& log_of(int id) { return host(id).log.value(); }
    void lose(int id) {
        std::erase_if(view.near, [id](const SeenHost& each) { return each.id == id; });
    }
    /// Adds a member of a third zone that has taken over alone.
    SeenHost& add_rival() {
        const HostLog log{.term = kRecoveredTerm, .end = 960, .voters = {6}, .branch = 320};
        return view.far.emplace_back(SeenHost{{.id = 6, .zone = "third", .runs = true, .log = log}, "host6"});
    }

    /// Runs the command, which is interrupted after so many choices. Returns what it has done, or its
    /// refusal.
    std::string run(Wish wish = Wish::kTakeOver, int choices = 10) {
        view.wish = wish;
        view.stage = TakeoverView::Stage::kLooked;
        view.agreed.reset();
        return go_on(choices);
    }
    std::string go_on(int choices = 10) {
        std::string done;
        for (; choices > 0; --choices) {
            const TakeoverChoice choice = next_takeover_step(view);
            done += take(choice);
            switch (choice.kind) {
                case TakeoverChoice::Kind::kRefuse: return done + choice.refusal;
                case TakeoverChoice::Kind::kUndo: return done + "undone";
                case TakeoverChoice::Kind::kServe: return done + "serve";
                case TakeoverChoice::Kind::kTake: view.stage = choice.stage; break;
                case TakeoverChoice::Kind::kAsk:
                    view.agreed = choice.plan;
                    if (view.wish == Wish::kDryRun) {
                        return done + "ask";
                    }
                    done += "ask, ";
            }
        }
        return done;
    }

    TakeoverView view{.listed = {0, 1, 2, 3, 4, 5}};
    std::vector<TakeoverStep> recoveries;

  private:
    std::string take(const TakeoverChoice& choice) {
        const TakeoverStep& step = choice.step;
        if (step.kind == Step::kLook) {
            return "";
        }
        std::string done = std::array{"", "stop ", "mark ", "recover ", "join ", "abort "}.at(
            static_cast<std::size_t>(step.kind));
        for (const int id : choice.members) {
            done += std::to_string(id);
            host(id).runs = step.kind == Step::kJoin || step.kind == Step::kAbort;
            if (step.kind == Step::kMark || step.kind == Step::kAbort) {
                host(id).mark = step.kind == Step::kMark ? std::optional(step.mark) : std::nullopt;
            } else if (step.kind == Step::kRecover) {
                recoveries.push_back(step);
                log_of(id) = {.term = kRecoveredTerm,
                    .end = log_of(id).end,
                    .voters = {id},
                    .learners = step.kept,
                    .branch = log_of(id).end};
            }
        }
        return done + ", ";
    }
};

TEST_CASE_FIXTURE(
    StandbyZone, "takeover: the best log is recovered once all members are stopped and marked") {
    CHECK(run() == kWhole);
    REQUIRE(recoveries.size() == 1);
    CHECK(recoveries[0].mark == cluster::TakeoverMark{kTerm, 4});
    CHECK(recoveries[0].kept == std::vector{3, 5});
    CHECK(recoveries[0].lost == std::vector{0, 1, 2});
    CHECK(host(3).mark == recoveries[0].mark);
}

TEST_CASE_FIXTURE(StandbyZone, "takeover: a dry run changes nothing, and its plan has the best log") {
    int survivor = 4;
    std::vector lost{0, 1, 2};
    SUBCASE("the longest") {}
    SUBCASE("a later term beats a longer log") {
        ++log_of(survivor = 5).term;
    }
    SUBCASE("a log from which the applications start beats a later term") {
        ++log_of(4).term;
        log_of(4).can_start = log_of(5).can_start = false;
        survivor = 3;
    }
    SUBCASE("a member that does not answer is lost") {
        lose(5);
        lost.push_back(5);
    }
    SUBCASE("a member that the log cannot keep is lost") {
        log_of(4).keepable = {5};
        lost.push_back(3);
    }
    REQUIRE(run(Wish::kDryRun) == "ask");
    CHECK(view.agreed.value().survivor == survivor);
    CHECK(view.agreed.value().lost == lost);
}

TEST_CASE("takeover: a run that is interrupted at any step is finished by the next, with one recovery") {
    for (int choices = 1; choices <= 5; ++choices) {
        CAPTURE(choices);
        StandbyZone zone;
        (void)zone.run(Wish::kTakeOver, choices);
        CHECK(zone.run() == (choices < 4 ? StandbyZone::kWhole : "join 345, serve"));
        CHECK(zone.recoveries.size() == 1);
    }
}

TEST_CASE("takeover: it can be aborted until a log is recovered") {
    for (int choices = 0; choices <= 5; ++choices) {
        CAPTURE(choices);
        StandbyZone zone;
        (void)zone.run(Wish::kTakeOver, choices);
        CHECK(zone.run(Wish::kAbort)
                  .starts_with(choices < 4 ? "abort 345, undone"
                                           : "the zone has the votes already, and that cannot be undone"));
    }
}

TEST_CASE_FIXTURE(StandbyZone, "takeover: an operator who does not agree gets the standby back") {
    REQUIRE(run(Wish::kTakeOver, 1) == "stop 345, ");
    view.wish = Wish::kAbort;
    CHECK(go_on() == "abort 345, undone");
}

TEST_CASE_FIXTURE(StandbyZone, "takeover: a log that changes after the operator's answer is not recovered") {
    REQUIRE(run(Wish::kTakeOver, 3) == "stop 345, ask, mark 345, ");
    SUBCASE("it has grown") {
        log_of(4).end += 64;
    }
    SUBCASE("another one is better now") {
        ++log_of(3).term;
    }
    CHECK(go_on().starts_with("a log has changed meanwhile"));
}

TEST_CASE_FIXTURE(StandbyZone, "takeover: no other log is recovered while the chosen one cannot be read") {
    (void)run(Wish::kTakeOver, 3);
    const std::string refusal = "an earlier run may have recovered member 4";
    SUBCASE("its host is gone") {
        lose(4);
        CHECK(run().starts_with(refusal));
        CHECK(run(Wish::kAbort).starts_with(refusal));
        view.given_up = {4};
        CHECK(run() == "stop 35, ask, mark 35, recover 3, join 35, serve");
    }
    SUBCASE("its directory has not settled") {
        const HostLog log = log_of(4);
        host(4).log.reset();
        CHECK(run(Wish::kDryRun).starts_with(refusal));
        CHECK(run().starts_with("stop 4, " + refusal));
        host(4).log = log;
        CHECK(go_on() == kWhole);
    }
}

TEST_CASE_FIXTURE(StandbyZone, "takeover: a zone that has the votes takes no step") {
    for (SeenHost& each : view.near) {
        std::swap(each.log.value().voters, each.log.value().learners);
    }
    CHECK(run() == "serve");
    CHECK(run(Wish::kAbort).starts_with("the zone has the votes already, and that cannot be undone"));
    SUBCASE("its members are stopped") {
        for (SeenHost& each : view.near) {
            each.runs = false;
        }
        CHECK(run().starts_with("the zone has the votes already, and its members are stopped"));
        CHECK(run(Wish::kDryRun) == "serve");
    }
    SUBCASE("most of its voters cannot be reached") {
        lose(3);
        lose(5);
        CHECK(run().starts_with("the zone may serve already, because its voters 3,5 cannot be reached"));
        view.given_up = {3, 5};
        CHECK(run() == "stop 4, ask, mark 4, recover 4, join 4, serve");
    }
    SUBCASE("another zone has taken over from it") {
        add_rival().runs = false;
        CHECK(run().starts_with("zone 'third' has taken over from this one, as the log on host6 shows"));
    }
}

TEST_CASE_FIXTURE(StandbyZone, "takeover: it is refused while a member runs that has given this zone up") {
    SeenHost& rival = add_rival();
    for (const Wish wish : {Wish::kDryRun, Wish::kTakeOver}) {
        CHECK(run(wish).starts_with(
            "zone 'third' has taken over and has given this one up, and its member on host6 runs"));
    }
    SUBCASE("that member is stopped") {
        rival.runs = false;
    }
    SUBCASE("it has taken this zone in again") {
        rival.log.value().learners = {3, 4, 5};
    }
    SUBCASE("its recovery is older than this zone's log") {
        rival.log.value().term = kTerm - 1;
    }
    CHECK(run() == kWhole);
}

TEST_CASE_FIXTURE(StandbyZone, "takeover: only members can be given up, and some log must be usable") {
    view.given_up = {9};
    CHECK(run().starts_with("--give-up names 9, which is no member"));
    view.given_up.clear();
    for (SeenHost& each : view.near) {
        each.log.reset();
        each.why_no_log = "it is empty";
    }
    const std::string refusal = "no member of the zone has a usable log (host3: it is empty)";
    CHECK(run(Wish::kDryRun).starts_with(refusal));
    CHECK(run().starts_with("stop 345, " + refusal));
}

}  // namespace fulmar::operator_client::takeover_test
