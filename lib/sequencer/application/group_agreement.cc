// How a replica passes outputs that an operator has accepted (lib/decisions/0089).
#include <algorithm>

#include "sequencer/application/comparison.h"
#include "sequencer/application/replica.h"

namespace fulmar::sequencer {

void Replica::begin_accepted(const Rules& rules, std::int64_t position) {
    const RuleChange* last = rules.last(ChangeKind::kAccepted);
    trust_.has_acceptance = last != nullptr && comparison_ == nullptr;
    if (last != nullptr && position <= last->logged_at && comparison_ == nullptr) {
        yielding_.until = *last;
        set_yielding(true);
    }
}

void Replica::set_yielding(bool is_on) {
    yielding_.is_on = is_on;
    yielding_.last_logged = 0;
    ++yielding_.changes;
    confirms_ = !is_on;
}

void Replica::take_logged_numbers() {
    if (skew() != 0) {
        outbox_.renumber(yielding_.last_logged);
    }
}

void Replica::on_accepted(const RuleChange& change) {
    if (comparison_ != nullptr) {
        if (yielding_.last_logged != 0) {
            yielding_.rehearsed_skew = yielding_.last_logged + 1 - comparison_->first_unmatched();
        }
        return;
    }
    trust_.has_acceptance = true;
    for (HashSeries* series : {&running_hashes_, &full_hashes_}) {
        series->last_compared = std::max(series->last_compared, change.index);
    }
    if (!is_yielding() || (yielding_.until ? yielding_.until != change : !change.revives())) {
        return;
    }
    // A revived replica's state is the group's from here on.
    if (divergence_) {
        trust_.on_equal(change.index);
    }
    take_logged_numbers();
    yielding_.until.reset();
    divergence_.reset();
    set_yielding(false);
}

/// The log has passed all earlier causes. Of its own cause, each logged output replaces one.
void Replica::yield_to(const Sequenced& logged) {
    yielding_.last_logged = logged.sequence;
    std::uint64_t number = outbox_.first();
    while (number < outbox_.next() && outbox_.at(number).cause < logged.cause) {
        ++number;
    }
    const bool has_own = number < outbox_.next() && outbox_.at(number).cause == logged.cause;
    trust_.is_overruled |= !has_own || number != outbox_.first() || outbox_.at(number).to != logged.to ||
                           !has_same_bytes(outbox_.at(number).bytes, logged.bytes);
    outbox_.release(has_own ? number : number - 1);
}

/// A refusal does not name its cause. It replaces nothing if this build's outputs all fit into the log.
std::optional<Outbox::Message> Replica::yield_to_refusal(const Sequenced& refused) {
    yielding_.last_logged = refused.sequence;
    for (std::uint64_t number = outbox_.first(); number < outbox_.next(); ++number) {
        if (const Outbox::Message own = outbox_.at(number); own.bytes.size() > max_length_) {
            outbox_.release(number);
            return own;
        }
    }
    return std::nullopt;
}

}  // namespace fulmar::sequencer
