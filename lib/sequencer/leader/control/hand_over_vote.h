/// Keeps a hand-over from passing on the state of a diverged replica (lib/decisions/0121). The old version's
/// replicas each report their state hash at the place of the hand-over, and this class finds the majority's.
/// threads: the member's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sequencer/leader/control/switch_checks.h"
#include "sequencer/retention/registered_replicas.h"

namespace fulmar::sequencer {

class HandOverVote {
  public:
    /// The leader waits at least this long for a silent voter that has no session.
    static constexpr Duration kVoteTimeout = seconds(5);

    /// The voters are the outgoing replicas that are live or parked at the place. A silent writer counts
    /// until its session ends, because it may only have paused.
    HandOverVote(
        const SwitchFacts& facts, const RegisteredReplicas& replicas, const RuleChange& begun, Instant now);

    /// Names the voters that were silent at the start, if the others cannot be a majority without them.
    [[nodiscard]] std::string needed_but_silent() const;

    void take(const ReplicaHeartbeat& replica, Instant now);
    /// A replica has reached the place, whether it votes or not.
    void on_reached(Instant now);
    /// Stops waiting for the voters that have ended or diverged. The votes that were given stay. If no writer
    /// is left among the voters, one that catches up becomes a voter.
    void review(const SwitchFacts& facts, const RegisteredReplicas& replicas, Instant now);

    [[nodiscard]] std::int64_t hand_over() const { return begun_.logged_at; }
    /// The state that has the most votes, once the missing votes cannot change that. If writers vote, one of
    /// them must have it.
    [[nodiscard]] std::optional<StateVote> majority() const;
    /// Whether the members may take an outgoing snapshot with this state. Without voters they take any.
    [[nodiscard]] bool admits(std::uint64_t state_hash) const;
    /// Whether a writer and another replica have both voted for the majority's state.
    [[nodiscard]] bool is_confirmed() const;
    [[nodiscard]] bool has_voters_of(const HandOverVote& other) const;
    [[nodiscard]] bool is_tied() const { return !voters_.empty() && count(std::nullopt) == 0 && !majority(); }
    /// Says why the hand-over must be cancelled. It is empty unless the votes are tied.
    [[nodiscard]] std::string tie() const;
    /// Names the voters that keep the result open. It is empty if there are none.
    [[nodiscard]] std::string awaited() const;

  private:
    struct Voter {
        std::uint64_t instance = 0;
        std::string name;
        bool writes = false;
        bool was_silent = false;
        std::optional<std::uint64_t> state_hash{};
    };

    [[nodiscard]] bool may_vote(const ReplicaHeartbeat& replica) const;
    /// Counts the voters with this state. An empty one counts those that have not voted.
    [[nodiscard]] std::ptrdiff_t count(std::optional<std::uint64_t> state_hash) const;
    [[nodiscard]] std::string names_with(std::optional<std::uint64_t> state_hash) const;

    RuleChange begun_;
    Instant begun_at_;
    Instant wait_until_ = Instant::never();
    std::vector<Voter> voters_;
};

}  // namespace fulmar::sequencer
