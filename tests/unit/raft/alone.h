/// One node that a test drives step by step.
#pragma once

#include <vector>

#include <doctest/doctest.h>

#include "raft/node.h"

namespace fulmar::raft::test {

constexpr DiskId disk_of(MemberId id) {
    return {static_cast<std::uint64_t>(id) + 1, 7};
}

inline Membership members(int count) {
    Membership all;
    for (MemberId id = 0; id < count; ++id) {
        all.members.push_back({id, disk_of(id), true});
    }
    return all;
}

/// Member 0, and what others say to it.
struct Alone {
    explicit Alone(int count = 3, Durability durability = Durability::kQuorum, State state = {})
        : Alone(members(count), durability, state) {}
    explicit Alone(const Membership& first, Durability durability = Durability::kQuorum, State state = {})
        : node({.id = 0, .disk = disk_of(0), .durability = durability}, state, facts(first), 1, now) {}
    Alone(State state, const LogFacts& log) : node({.id = 0, .disk = disk_of(0)}, state, log, 1, now) {}

    static LogFacts facts(const Membership& first) {
        LogFacts log;
        log.memberships.push_back({0, first});
        return log;
    }
    void pass(Duration time) {
        const Instant end = now + time;
        while (now < end) {
            now = now + milliseconds(1);
            node.tick(now);
        }
    }
    Ready ready() {
        Ready all;
        Ready some;
        while (node.ready(some)) {
            all.state = some.state ? some.state : all.state;
            all.order = some.order ? some.order : all.order;
            all.messages.insert(all.messages.end(), some.messages.begin(), some.messages.end());
            all.reads.insert(all.reads.end(), some.reads.begin(), some.reads.end());
        }
        return all;
    }
    void keep(const Ready& ready) {
        if (ready.state) {
            node.on_state_durable(ready.state->number);
        }
    }
    template <class Body>
    void hear(MemberId from, Term term, Body body) {
        node.step(
            {.from = from, .to = 0, .disk = disk_of(from), .term = term, .after = {}, .body = body}, now);
    }
    /// Leads `term` 1 with its first message appended and durable.
    void lead() {
        pass(milliseconds(250));
        (void)ready();
        hear(1, 1, VoteReply{.is_pre = true, .is_granted = true});
        keep(ready());
        hear(1, 1, VoteReply{.is_granted = true});
        const Ready elected = ready();
        REQUIRE(elected.order);
        REQUIRE(elected.order->kind == Order::Kind::kLead);
        append(64, 64, {{1, 0}});
    }
    void append(std::int64_t end, std::int64_t durable, std::vector<TermEntry> terms = {}) {
        node.on_log({end, durable, terms, {}});
    }

    Instant now{1'000'000'000};
    Node node;
};

template <class Body>
std::vector<Message> of(const Ready& ready) {
    std::vector<Message> found;
    for (const Message& message : ready.messages) {
        if (std::holds_alternative<Body>(message.body)) {
            found.push_back(message);
        }
    }
    return found;
}

}  // namespace fulmar::raft::test
