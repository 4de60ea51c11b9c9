/// Compares a replica's outputs and state hashes with those that the log holds for its application, and
/// decides what the replica does when they differ.
///
/// Normally the replica is *confirming*: it expects each logged output to equal its own. It is not confirming
/// while any of these holds:
///
///     diverged     Its output or state hash has differed. It still receives all events, and writes nothing.
///     yielding     It drops its own outputs in favour of the logged ones, equal or not, and writes nothing.
///     rehearsing   It is under test, so a Comparison counts its differences. It never writes or diverges.
///
/// After a divergence, an operator can accept the logged outputs (lib/decisions/0089). So a replica yields:
/// - while it replays the log up to such an acceptance, because the differences there are accepted;
/// - after it has diverged in a registered application. The replica then keeps only the outputs that the log
///   lacks, so that it can send them after an acceptance.
/// threads: the replica's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "fulmar/application.h"
#include "sequencer/application/divergence.h"
#include "sequencer/order/outbox.h"
#include "sequencer/order/rules.h"
#include "sequencer/order/state_at.h"

namespace fulmar::sequencer {

class Comparison;

class GroupAgreement {
  public:
    GroupAgreement(const std::string& group, Outbox& outbox) : group_(group), outbox_(outbox) {}

    /// From now on `comparison` gets the group's logged outputs and state hashes, and empties the outbox. The
    /// replica's owner must neither send its output nor keep its snapshots.
    void rehearse(Comparison& comparison);
    /// Only an application that is registered in the log can have acceptances.
    void set_registered(bool is_registered) { is_registered_ = is_registered; }
    /// The replica has ended, and never writes again.
    void on_end();

    // ---- the mode

    [[nodiscard]] bool is_confirming() const { return is_confirming_; }
    [[nodiscard]] bool is_yielding() const { return is_yielding_; }
    [[nodiscard]] bool is_rehearsing() const { return comparison_ != nullptr; }
    /// It is null unless the replica rehearses.
    [[nodiscard]] Comparison* comparison() const { return comparison_; }
    /// The first difference from the log. It stays until an acceptance revives the replica.
    [[nodiscard]] const std::optional<Divergence>& divergence() const { return divergence_; }
    /// True unless the replica has diverged or ended.
    [[nodiscard]] bool may_write() const { return !divergence_ && !has_ended_; }
    /// Whether new output belongs in the outbox. It is false after a divergence that nobody can accept.
    [[nodiscard]] bool keeps_output() const { return !divergence_ || is_yielding_; }

    // ---- outputs

    /// Takes a logged output of the group while the replica is not confirming.
    [[gnu::noinline]] void on_unconfirmed(const Sequenced& logged);
    /// A confirming replica has found that this logged output is not its own next one. It diverges.
    [[gnu::cold, gnu::noinline]] void on_mismatch(const Sequenced& logged);
    /// The log has a refusal in place of an output. Returns this replica's matching output, if it has one.
    [[nodiscard]] std::optional<Outbox::Message> on_refused(const Sequenced& refused, std::size_t max_length);

    /// The log's number for the oldest message in the outbox, minus the outbox's number for it. It is 0
    /// unless the replica yields.
    [[nodiscard]] std::uint64_t skew() const {
        return is_yielding_ && last_logged_ != 0 ? last_logged_ + 1 - outbox_.first() : 0;
    }
    /// Renumbers the outbox, so that skew() is 0.
    void take_logged_numbers();
    /// Changes whenever the replica starts or stops yielding. The outbox may have other numbers then.
    [[nodiscard]] std::uint32_t numbering() const { return numbering_; }
    /// A rehearsal does not renumber its outbox at an acceptance. It adds this to the number that it hashes.
    [[nodiscard]] std::uint64_t rehearsed_skew() const { return rehearsed_skew_; }

    // ---- states

    /// Takes the group's hash for an index, and this replica's own hash for it.
    void on_logged_state(const StateAt& logged, std::uint64_t own_hash);
    /// Another replica had the same state at this index.
    void on_equal_state(std::uint64_t index);
    /// Most replicas had another state at a hand-over, so this one diverges.
    void on_outvoted(const StateAt& own, std::uint64_t of_majority);
    /// The last index at which the state was equal to another replica's, or 0.
    [[nodiscard]] std::uint64_t equal_at() const { return equal_at_; }
    /// True if the replica has yielded to something that differed from its own result, and its state has not
    /// been equal to another replica's since.
    [[nodiscard]] bool is_overruled() const { return is_overruled_; }

    // ---- acceptances

    /// The replica starts at this log position. It yields if the rules have a later acceptance.
    void begin_under(const Rules& rules, std::int64_t position);
    /// The replica has read the entry of an acceptance.
    void on_accepted(const RuleChange& change);
    /// Whether the replica started with an acceptance whose entry it has not read yet.
    [[nodiscard]] bool has_unread_acceptance() const { return unread_acceptance_.has_value(); }
    /// Whether an operator has ever accepted a divergence of this application.
    [[nodiscard]] bool has_acceptance() const { return has_acceptance_; }
    /// The acceptances that the replica has read cover the state hashes up to this index.
    [[nodiscard]] std::uint64_t accepted_until() const { return accepted_until_; }

  private:
    void diverge(Divergence divergence);
    void set_yielding(bool is_on);
    void update_confirming() { is_confirming_ = may_write() && !is_yielding_ && !is_rehearsing(); }
    /// Drops the replica's outputs of earlier causes, and one output of the same cause.
    void yield_to(const Sequenced& logged);
    [[nodiscard]] std::optional<Outbox::Message> yield_to_refusal(
        const Sequenced& refused, std::size_t max_length);

    const std::string& group_;
    Outbox& outbox_;
    Comparison* comparison_ = nullptr;
    bool is_confirming_ = true;  // derived from the other members, so that a message costs one test
    bool is_yielding_ = false;
    bool is_registered_ = false;
    bool has_ended_ = false;
    std::optional<Divergence> divergence_;

    std::uint32_t numbering_ = 0;
    std::uint64_t last_logged_ = 0;  // the log's last number that it has yielded to or rehearsed, or 0
    std::uint64_t rehearsed_skew_ = 0;
    std::uint64_t equal_at_ = 0;
    bool is_overruled_ = false;
    bool has_acceptance_ = false;
    std::uint64_t accepted_until_ = 0;
    std::optional<RuleChange> unread_acceptance_;
};

}  // namespace fulmar::sequencer
