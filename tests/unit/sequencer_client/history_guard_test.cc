// What a reader can tell about its history from the log alone. No member answers visits here.
#include "sequencer/client/history_guard.h"

#include "cluster/history_entries.h"
#include "cluster/log_messages.h"
#include "scripted_sequencer.h"

using namespace fulmar;
using namespace fulmar::sequencer;

namespace {

constexpr cluster::HistoryId kHistory{4, 5};
constexpr std::int64_t kPosition = 640;

std::vector<std::byte> tick_of_term(std::int64_t term) {
    return cluster::encode_visit<Tick>([term](auto& tick) { tick.template set<"leadershipTerm">(term); });
}

std::vector<std::byte> start_of_term(std::int64_t term, std::int64_t base = kPosition) {
    return cluster::encode_visit<cluster::NewLeadershipTermEvent>([=](auto& event) {
        event.template set<"leadershipTermId">(term).template set<"termBaseLogPosition">(base);
    });
}

struct Guarded {
    explicit Guarded(std::int64_t term = 3, bool is_checked = true)
        : visitor(*stage.client, {.members = std::string(cluster_client::test::kEndpoints),
                                     .channel = std::string(cluster_client::test::kEgressChannel)}),
          guard(visitor, {kHistory, term, kPosition}, is_checked) {}

    /// Returns whether the reader hands the message out.
    bool read(std::span<const std::byte> message) {
        if (guard.is_usual(message)) {
            return true;
        }
        const bool is_admitted = guard.admits(message, kPosition);
        if (is_admitted) {
            guard.on_taken(message);
        }
        return is_admitted;
    }
    /// Only the guard's clock advances, so the members stay silent.
    void wait(Duration duration) {
        for (const Instant end = now + duration; now < end; now = now + milliseconds(10)) {
            guard.poll(now, kPosition);
        }
    }

    fulmar::sequencer::test::Stage stage;
    Instant now = stage.now();
    cluster_client::Visitor visitor;
    HistoryGuard guard;
};

}  // namespace

TEST_CASE("history guard: follows terms and histories that begin in the log") {
    Guarded reader(0);
    CHECK(reader.read(tick_of_term(3)));
    CHECK(reader.guard.is_usual(tick_of_term(3)));
    CHECK(reader.guard.admits(start_of_term(4), kPosition));
    CHECK(reader.guard.trace(kPosition).term == 3);  // The handler may still refuse the message.
    CHECK(reader.read(start_of_term(4)));
    CHECK(reader.read(cluster::encode_history_entry(4, {.branch = {.id = {6, 7}}})));
    CHECK(reader.read(tick_of_term(4)));
    CHECK(reader.guard.trace(kPosition) == Trace{{6, 7}, 4, kPosition});
}

TEST_CASE("history guard: ends a reader that meets another term, even if no member says why") {
    Guarded reader;
    SUBCASE("in an event") {
        CHECK_FALSE(reader.read(tick_of_term(4)));
    }
    SUBCASE("in an earlier term's first entry") {
        CHECK_FALSE(reader.read(start_of_term(3)));
    }
    SUBCASE("in the middle of a message") {
        CHECK_FALSE(reader.guard.admits_fragment());
    }
    CHECK_FALSE(reader.read(tick_of_term(3)));
    reader.wait(seconds(3));
    REQUIRE(reader.guard.error());
    CHECK(reader.guard.error()->reason == EndReason::kOtherHistory);
}

TEST_CASE("history guard: holds a reader for as long as nobody confirms its history") {
    std::optional<Guarded> reader;
    SUBCASE("at the start") {
        reader.emplace(3, false);
    }
    SUBCASE("when terms are skipped") {
        CHECK_FALSE(reader.emplace().read(start_of_term(1'000'004)));
    }
    SUBCASE("when the next term has begun elsewhere") {
        CHECK_FALSE(reader.emplace().read(start_of_term(4, kPosition - 64)));
    }
    SUBCASE("after a long silence") {
        reader.emplace().wait(seconds(2));
        CHECK_FALSE(reader->guard.is_holding());
        reader->wait(seconds(1));
    }
    reader->wait(seconds(6));
    CHECK_FALSE(reader->read(tick_of_term(3)));
    CHECK_FALSE(reader->guard.error());
    CHECK(reader->guard.why_holding().starts_with("no member has confirmed the history yet"));
}
