#include "sequencer/leader/control/hand_over_vote.h"

#include <algorithm>
#include <set>

#include "base/plant.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {

HandOverVote::HandOverVote(
    const SwitchFacts& facts, const RegisteredReplicas& replicas, const RuleChange& begun, Instant now)
    : begun_(begun), begun_at_(now) {
    const auto consider = [this](const ReplicaHeartbeat& each, bool is_silent) {
        if (may_vote(each) && (each.is_live || each.build.parked) && !FULMAR_PLANTED(kQuickestHandsOver)) {
            voters_.push_back({each.instance, each.replica, each.role == ReplicaRole::kWriter, is_silent});
        }
    };
    for (const ReplicaHeartbeat* each : facts.running) {
        consider(*each, false);
    }
    for (const Writer& writer : facts.source == nullptr ? std::span<const Writer>() : facts.source->writers) {
        const RegisteredReplica* last = replicas.find(facts.application.id, writer.replica);
        if (last != nullptr && !last->is_present(now) && !last->said.build.fault) {
            consider(last->said, true);
        }
    }
}

std::string HandOverVote::needed_but_silent() const {
    std::string names;
    for (const Voter& voter : voters_) {
        names += !voter.was_silent ? "" : (names.empty() ? "" : " and ") + quote(voter.name);
    }
    return std::ranges::count(voters_, true, &Voter::was_silent) * 2 >= std::ssize(voters_) ? names : "";
}

bool HandOverVote::may_vote(const ReplicaHeartbeat& replica) const {
    const std::optional<Place>& parked = replica.build.parked;
    return replica.version == begun_.from && replica.diverged_at == 0 &&
           (!parked || begun_.hands_over_at(*parked));
}

void HandOverVote::take(const ReplicaHeartbeat& replica, Instant now) {
    const auto voter = std::ranges::find(voters_, replica.instance, &Voter::instance);
    const std::optional<StateVote>& vote = replica.build.vote;
    if (voter != voters_.end() && !voter->state_hash && vote && vote->hand_over == begun_.logged_at) {
        voter->state_hash = vote->state_hash;
        on_reached(now);
    }
}

void HandOverVote::on_reached(Instant now) {
    // A replica is silent while it hashes its state, and the first one shows how long that may take.
    wait_until_ = earlier(wait_until_, now + std::max(kVoteTimeout, now - begun_at_));
}

void HandOverVote::review(const SwitchFacts& facts, const RegisteredReplicas& replicas, Instant now) {
    std::erase_if(voters_, [&](const Voter& voter) {
        if (voter.state_hash) {
            return false;
        }
        const auto running = std::ranges::find(facts.running, voter.instance, &ReplicaHeartbeat::instance);
        if (running != facts.running.end()) {
            return !may_vote(**running);
        }
        const RegisteredReplica* last = replicas.find(facts.application.id, voter.name);
        const bool is_silent = last == nullptr || !last->is_present(now);
        if (is_silent && voter.writes && facts.source != nullptr) {
            return std::ranges::count(facts.source->writers, voter.name, &Writer::replica) == 0;
        }
        return !is_silent || now >= wait_until_;
    });
    if (begun_.is_parked || std::ranges::any_of(voters_, &Voter::writes) ||
        FULMAR_PLANTED(kStandbyHandsOver)) {
        return;
    }
    for (const ReplicaHeartbeat* each : facts.running) {
        if (each->role == ReplicaRole::kWriter && may_vote(*each) && !each->build.fault && !voters_.empty()) {
            voters_.push_back({each->instance, each->replica, true});
            return take(*each, now);
        }
    }
}

std::ptrdiff_t HandOverVote::count(std::optional<std::uint64_t> state_hash) const {
    return std::ranges::count(voters_, state_hash, &Voter::state_hash);
}

std::optional<StateVote> HandOverVote::majority() const {
    const std::ptrdiff_t missing = count(std::nullopt);
    const bool has_writers =
        std::ranges::any_of(voters_, &Voter::writes) && !FULMAR_PLANTED(kStandbyHandsOver);
    for (const Voter& voter : voters_) {
        const std::ptrdiff_t lead = count(voter.state_hash) - missing;
        const auto is_beaten = [&](const Voter& other) {
            return !other.state_hash || other.state_hash == voter.state_hash ||
                   count(other.state_hash) < lead;
        };
        // Only the writers' outputs are in the log, so standbys cannot outvote them.
        if (voter.state_hash && (voter.writes || !has_writers) && lead > 0 &&
            std::ranges::all_of(voters_, is_beaten)) {
            return StateVote{begun_.logged_at, *voter.state_hash};
        }
    }
    return std::nullopt;
}

bool HandOverVote::admits(std::uint64_t state_hash) const {
    return voters_.empty() || majority() == StateVote{begun_.logged_at, state_hash};
}

bool HandOverVote::is_confirmed() const {
    const std::optional<StateVote> winner = majority();
    return winner && count(winner->state_hash) > 1 && std::ranges::any_of(voters_, &Voter::writes);
}

bool HandOverVote::has_voters_of(const HandOverVote& other) const {
    return std::ranges::is_permutation(voters_, other.voters_, {}, &Voter::instance, &Voter::instance);
}

std::string HandOverVote::names_with(std::optional<std::uint64_t> state_hash) const {
    std::string names;
    for (const Voter& voter : voters_) {
        if (voter.state_hash == state_hash) {
            names += (names.empty() ? "" : " and ") + quote(voter.name);
        }
    }
    return names;
}

std::string HandOverVote::tie() const {
    if (!is_tied()) {
        return "";
    }
    std::string sides;
    std::set<std::optional<std::uint64_t>> named;
    for (const Voter& voter : voters_) {
        if (named.insert(voter.state_hash).second) {
            sides += (sides.empty() ? "" : " against ") + names_with(voter.state_hash);
        }
    }
    return "the replicas have different states, and no state has a majority" +
           std::string(std::ranges::any_of(voters_, &Voter::writes) ? " that includes a writer (" : " (") +
           sides + "); restart them one at a time, or stop those whose state is wrong, and switch again";
}

std::string HandOverVote::awaited() const {
    return majority() ? "" : names_with(std::nullopt);
}

}  // namespace fulmar::sequencer
