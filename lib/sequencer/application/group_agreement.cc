#include "sequencer/application/group_agreement.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"
#include "sequencer/application/comparison.h"

namespace fulmar::sequencer {
namespace {

Output copy_of(std::span<const std::byte> bytes, SourceId to, std::uint64_t cause) {
    return {{bytes.begin(), bytes.end()}, to, cause};
}

}  // namespace

void GroupAgreement::rehearse(Comparison& comparison) {
    comparison_ = &comparison;
    update_confirming();
}

void GroupAgreement::on_end() {
    has_ended_ = true;
    update_confirming();
}

void GroupAgreement::set_yielding(bool is_on) {
    is_yielding_ = is_on;
    last_logged_ = 0;
    ++numbering_;
    update_confirming();
}

void GroupAgreement::diverge(Divergence divergence) {
    FULMAR_ASSERT(!divergence_, "only the first divergence is recorded");
    divergence.group = group_;
    if (divergence.own) {
        divergence.own_digest = digest_of(*divergence.own);
    }
    if (divergence.logged) {
        divergence.logged_digest = digest_of(*divergence.logged);
    }
    divergence_ = std::move(divergence);
    update_confirming();
    if (is_registered_) {
        set_yielding(true);
    } else {
        outbox_.restart(outbox_.next() - 1);
    }
}

// ---- outputs

void GroupAgreement::on_unconfirmed(const Sequenced& logged) {
    if (is_yielding_) {
        yield_to(logged);
    } else if (is_rehearsing() && !has_ended_) {
        last_logged_ = logged.sequence;
        comparison_->on_logged({logged.bytes, logged.to, logged.cause});
    }
}

void GroupAgreement::on_mismatch(const Sequenced& logged) {
    Divergence divergence{.index = logged.index,
        .sequence = logged.sequence,
        .logged = copy_of(logged.bytes, logged.to, logged.cause)};
    if (logged.sequence < outbox_.next()) {
        const Outbox::Message own = outbox_.at(logged.sequence);
        divergence.own = copy_of(own.bytes, own.to, own.cause);
    }
    diverge(std::move(divergence));
    yield_to(logged);
}

std::optional<Outbox::Message> GroupAgreement::on_refused(const Sequenced& refused, std::size_t max_length) {
    if (is_yielding_) {
        return yield_to_refusal(refused, max_length);
    }
    if (is_rehearsing()) {
        last_logged_ = refused.sequence;
        return comparison_->on_refused(refused.index, max_length);
    }
    FULMAR_SIM_ASSERT(refused.sequence == outbox_.first(), "the outbox begins where the order ends");
    if (refused.sequence >= outbox_.next()) {
        diverge({.index = refused.index, .sequence = refused.sequence});
        return yield_to_refusal(refused, max_length);
    }
    const Outbox::Message own = outbox_.at(refused.sequence);
    outbox_.release(refused.sequence);
    return own;
}

void GroupAgreement::yield_to(const Sequenced& logged) {
    last_logged_ = logged.sequence;
    std::uint64_t number = outbox_.first();
    while (number < outbox_.next() && outbox_.at(number).cause < logged.cause) {
        ++number;
    }
    const bool has_own = number < outbox_.next() && outbox_.at(number).cause == logged.cause;
    is_overruled_ |= !has_own || number != outbox_.first() || outbox_.at(number).to != logged.to ||
                     !has_same_bytes(outbox_.at(number).bytes, logged.bytes);
    outbox_.release(has_own ? number : number - 1);
}

/// A refusal does not name its cause. It replaces nothing if this build's outputs all fit into the log.
std::optional<Outbox::Message> GroupAgreement::yield_to_refusal(
    const Sequenced& refused, std::size_t max_length) {
    last_logged_ = refused.sequence;
    for (std::uint64_t number = outbox_.first(); number < outbox_.next(); ++number) {
        if (const Outbox::Message own = outbox_.at(number); own.bytes.size() > max_length) {
            outbox_.release(number);
            return own;
        }
    }
    return std::nullopt;
}

void GroupAgreement::take_logged_numbers() {
    if (skew() != 0) {
        outbox_.renumber(last_logged_);
    }
}

// ---- states

void GroupAgreement::on_logged_state(const StateAt& logged, std::uint64_t own_hash) {
    if (is_yielding_) {
        is_overruled_ |= own_hash != logged.hash;
    } else if (is_rehearsing()) {
        comparison_->on_state(logged.index, own_hash, logged.hash);
    } else if (own_hash != logged.hash) {
        diverge({.index = logged.index,
            .own_digest = own_hash,
            .logged_digest = logged.hash,
            .is_running = logged.is_running});
    }
}

void GroupAgreement::on_equal_state(std::uint64_t index) {
    equal_at_ = std::max(equal_at_, index);
    is_overruled_ = false;
}

void GroupAgreement::on_outvoted(const StateAt& own, std::uint64_t of_majority) {
    if (may_write()) {
        diverge({.index = own.index, .own_digest = own.hash, .logged_digest = of_majority});
    }
}

// ---- acceptances

void GroupAgreement::begin_under(const Rules& rules, std::int64_t position) {
    const RuleChange* last = rules.last(ChangeKind::kAccepted);
    has_acceptance_ = last != nullptr && !is_rehearsing();
    if (has_acceptance_ && position <= last->logged_at) {
        unread_acceptance_ = *last;
        set_yielding(true);
    }
}

void GroupAgreement::on_accepted(const RuleChange& change) {
    if (is_rehearsing()) {
        if (last_logged_ != 0) {
            rehearsed_skew_ = last_logged_ + 1 - comparison_->first_unmatched();
        }
        return;
    }
    has_acceptance_ = true;
    accepted_until_ = std::max(accepted_until_, change.index);
    if (!is_yielding_ || (unread_acceptance_ ? unread_acceptance_ != change : !change.revives())) {
        return;
    }
    // A revived replica's state is the group's from here on.
    if (divergence_) {
        on_equal_state(change.index);
    }
    take_logged_numbers();
    unread_acceptance_.reset();
    divergence_.reset();
    set_yielding(false);
}

}  // namespace fulmar::sequencer
