// What the files of a log tell of the time before the snapshot with which a member started.
#include "cluster_log/older_terms.h"

#include "log_rig.h"

namespace cluster_log_tests {

using namespace fulmar;
using namespace fulmar::cluster;
using namespace fulmar::cluster::test;

namespace {

/// A log of three terms, whose member starts anew at a snapshot of its end.
struct Restarted {
    Restarted() {
        REQUIRE(at.start());
        for (raft::Term term = 1; term <= 3; ++term) {
            terms.push_back({term, at.store->end()});
            at.lead(term);
            at.offer(5'000, 30);
            end = at.end_source();
        }
        at.power_cut(false);
        REQUIRE(at.start({.position = end, .term = 3, .membership = members(0)}));
        REQUIRE(at.opening->facts().terms.entries().size() == 1);
    }
    [[nodiscard]] std::unique_ptr<OlderTerms> read() {
        auto older = std::make_unique<OlderTerms>(at.hub(), *at.store, end);
        REQUIRE(at.turn_until([&] {
            older->poll(at.now);
            return older->is_done();
        }));
        return older;
    }

    LogRig at;
    std::vector<raft::TermEntry> terms;
    std::int64_t end = 0;
};

}  // namespace

TEST_CASE("older terms: they begin where the log says so, before the snapshot") {
    Restarted log;
    const auto older = log.read();
    CHECK_FALSE(older->error());
    CHECK(older->begin() == 0);
    CHECK(older->terms() == log.terms);
}

TEST_CASE("older terms: of a log that was purged, those that begin in what is left") {
    Restarted log;
    log.at.store->purge(log.terms[1].base + 1'000);
    const std::int64_t begin = log.at.store->begin_position();
    REQUIRE(begin > 0);
    const auto older = log.read();
    CHECK_FALSE(older->error());
    CHECK(older->begin() == begin);
    std::erase_if(log.terms, [begin](const raft::TermEntry& entry) { return entry.base < begin; });
    REQUIRE_FALSE(log.terms.empty());
    CHECK(older->terms() == log.terms);
}

}  // namespace cluster_log_tests
