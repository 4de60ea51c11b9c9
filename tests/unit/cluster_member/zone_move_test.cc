// The steps of a move between zones, against a model of what a leader does with them.
#include "operator_client/zone_move.h"

#include <algorithm>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace fulmar::operator_client {
namespace {

using StepKind = MoveStep::Kind;

struct MovingCluster {
    std::vector<MoveMember> members;  // by id
    int leader = 0;
    bool prefers_zone = false;  // whom a leader chooses when it hands over
    int terms = 0;
    int crossings = 0;
    std::string commands{};

    /// The first `outside` members vote, and the others are the zone.
    static MovingCluster before_move(int outside, int inside) {
        MovingCluster cluster;
        for (int id = 0; id < outside + inside; ++id) {
            cluster.members.push_back({id, id >= outside, id < outside, false, true});
        }
        return cluster;
    }

    MoveMember& at(int id) { return members.at(static_cast<std::size_t>(id)); }
    int count(bool (*matches)(const MoveMember&)) const {
        return static_cast<int>(std::ranges::count_if(members, matches));
    }
    int voters() const {
        return count([](const MoveMember& m) { return m.has_vote; });
    }
    bool has_quorum() const {
        return 2 * count([](const MoveMember& m) { return m.has_vote && m.is_current; }) > voters();
    }
    bool is_tied() const {
        return 2 * count([](const MoveMember& m) { return m.has_vote && m.is_in_zone; }) == voters();
    }
    bool has_moved() const {
        return count([](const MoveMember& m) { return m.has_vote != m.is_in_zone || m.is_changing; }) == 0;
    }

    void lead(int id) {
        ++terms;
        crossings += at(id).is_in_zone != at(leader).is_in_zone ? 1 : 0;
        leader = id;
    }
    void hand_over() {
        const MoveMember* next = nullptr;
        for (const MoveMember& m : members) {
            if (m.id != leader && m.has_vote && m.is_current && !m.is_changing &&
                (next == nullptr || m.is_in_zone == prefers_zone)) {
                next = &m;
            }
        }
        lead(next != nullptr ? next->id : leader);
    }
    /// Carries out one pending change, if one is due.
    bool follow_records() {
        for (MoveMember& m : members) {
            if (m.is_changing && (m.has_vote ? can_spare(members, m) : m.is_current)) {
                if (m.id == leader) {
                    hand_over();
                }
                const int half = voters() / 2;
                m.has_vote = !m.has_vote;
                m.is_changing = false;
                if (voters() / 2 != half) {
                    hand_over();
                }
                return true;
            }
        }
        return false;
    }
    /// Returns false if nothing more happens.
    bool step() {
        const MoveStep next = next_move_step(members, leader);
        if (next.kind == StepKind::kWait || next.kind == StepKind::kDone) {
            return next.kind == StepKind::kWait && follow_records();
        }
        MoveMember& member = at(next.member);
        if (next.kind == StepKind::kTransfer) {
            commands += 't';
            lead(member.id);
        } else {
            commands += next.kind == StepKind::kPromote ? 'p' : 'd';
            member.is_changing = member.has_vote != (next.kind == StepKind::kPromote);
        }
        return true;
    }
    /// Returns false if the move loses the quorum, or does not come to rest.
    bool run() {
        for (int left = 100; left > 0 && has_quorum(); --left) {
            if (!step()) {
                return true;
            }
        }
        return false;
    }
};

TEST_CASE("zone move: three voters move in three terms, with the leader last") {
    MovingCluster cluster = MovingCluster::before_move(3, 3);
    REQUIRE(cluster.run());
    CHECK(cluster.commands == "ppdpdtd");
    CHECK(cluster.terms == 3);
    CHECK(next_move_step(cluster.members, cluster.leader).kind == StepKind::kDone);
}

TEST_CASE("zone move: the lead crosses once between zones of three to five, whomever a leader chooses") {
    for (int outside = 3; outside <= 5; ++outside) {
        for (int inside = 3; inside <= 5; ++inside) {
            for (const bool prefers_zone : {false, true}) {
                CAPTURE(outside);
                CAPTURE(inside);
                MovingCluster cluster = MovingCluster::before_move(outside, inside);
                cluster.prefers_zone = prefers_zone;
                while (cluster.step()) {
                    REQUIRE(cluster.voters() >= 3);
                    REQUIRE(cluster.commands.size() < 20);
                }
                CHECK(cluster.has_moved());
                CHECK(cluster.terms <= 3);
                CHECK(cluster.crossings == 1);
            }
        }
    }
}

TEST_CASE("zone move: a dead voter goes first, and a missing member of the zone prevents the first step") {
    MovingCluster cluster = MovingCluster::before_move(3, 3);
    cluster.at(2).is_current = false;
    CHECK(next_move_step(cluster.members, 0) == MoveStep{StepKind::kDemote, 2});
    CHECK(next_move_step(cluster.members, -1) == MoveStep{StepKind::kWait, -1});
    cluster.at(5).is_current = false;
    CHECK(next_move_step(cluster.members, 0) == MoveStep{StepKind::kWait, 5});
}

/// Each member has three bits of `state`.
MovingCluster cluster_in_state(int outside, int inside, unsigned state) {
    MovingCluster cluster = MovingCluster::before_move(outside, inside);
    for (MoveMember& member : cluster.members) {
        member.has_vote = (state & 1U) != 0;
        member.is_changing = (state & 2U) != 0;
        member.is_current = (state & 4U) != 0;
        state >>= 3U;
    }
    return cluster;
}

/// The members of one side differ only in their states, so one order of those is enough.
bool is_ascending(unsigned state, int from, int until) {
    for (int id = from + 1; id < until; ++id) {
        if (((state >> (3 * id)) & 7U) < ((state >> (3 * (id - 1))) & 7U)) {
            return false;
        }
    }
    return true;
}

bool ends_well(MovingCluster cluster) {
    const bool is_zone_whole =
        cluster.count([](const MoveMember& m) { return m.is_in_zone && !m.is_current; }) == 0;
    if (!cluster.run()) {
        return false;
    }
    if (is_zone_whole) {
        return cluster.has_moved() && cluster.at(cluster.leader).is_in_zone;
    }
    return !cluster.is_tied();
}

TEST_CASE("zone move: from every membership it keeps a quorum, and ends in the zone or at least in no tie") {
    for (int outside = 1; outside <= 3; ++outside) {
        for (int inside = 1; inside <= 3; ++inside) {
            const int size = outside + inside;
            for (unsigned state = 0; state < 1U << (3 * size); ++state) {
                if (!is_ascending(state, 0, outside) || !is_ascending(state, outside, size)) {
                    continue;
                }
                MovingCluster cluster = cluster_in_state(outside, inside, state);
                for (const MoveMember& leader : cluster.members) {
                    cluster.leader = leader.id;
                    if (cluster.has_quorum() && leader.has_vote && leader.is_current && !ends_well(cluster)) {
                        FAIL(outside << " to " << inside << ", state " << state << ", leader " << leader.id);
                    }
                }
            }
        }
    }
}

}  // namespace
}  // namespace fulmar::operator_client
