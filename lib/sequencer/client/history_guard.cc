#include "sequencer/client/history_guard.h"

#include <algorithm>

#include "base/plant.h"
#include "cluster/history_schema.h"
#include "cluster/log_messages.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/client/feed_timing.h"

namespace fulmar::sequencer {
namespace {

/// A tick is overdue. The check that starts now is usually answered before the silence holds the reader.
constexpr Duration kCheckAfterSilence = FeedTiming::kTick * 5 / 4;
/// The wait for a member to explain a mismatch.
constexpr Duration kExplanationTimeout = seconds(2);
/// The pause after a check that a member has refused.
constexpr Duration kCheckRetry = milliseconds(250);

}  // namespace

HistoryGuard::HistoryGuard(cluster_client::Visitor& visitor, const Trace& trace, bool is_checked)
    : visitor_(visitor), history_(trace.history), term_(trace.term), polled_position_(trace.position) {
    set_hold(!is_checked && has_trace() && trace.position > 0 ? Hold::kDoubt : Hold::kNone);
}

void HistoryGuard::set_hold(Hold hold) {
    hold_ = FULMAR_PLANTED(kHistoryUnchecked) ? Hold::kNone : hold;
    usual_term_ = is_holding() || term_ == 0 ? kNoTerm : term_;
}

bool HistoryGuard::admits(std::span<const std::byte> message, std::int64_t position) {
    if (is_holding() || term_ == 0) {
        return !is_holding();
    }
    if (const auto term = term_of_event(message)) {
        set_hold(*term == term_ ? Hold::kNone : Hold::kMismatch);
    } else if (const auto event = sbe::Decoder<cluster::NewLeadershipTermEvent>::decode(message)) {
        // A term may happen to begin at the reader's position in another history. It is not the next term
        // then.
        next_term_ = event->get<"leadershipTermId">();
        const bool follows = next_term_ - 1 == term_ && event->get<"termBaseLogPosition">() == position;
        if (next_term_ <= term_) {
            set_hold(Hold::kMismatch);
        } else if (!follows && next_term_ > trusted_term_) {
            set_hold(Hold::kDoubt);
        }
    } else if (const auto entry = sbe::Decoder<cluster::HistoryBegins>::decode(message)) {
        set_hold(entry->get<"leadershipTermId">() == term_ ? Hold::kNone : Hold::kMismatch);
    }
    return !is_holding();
}

void HistoryGuard::on_taken(std::span<const std::byte> message) {
    if (const auto term = term_of_event(message)) {
        term_ = *term;
    } else if (const auto event = sbe::Decoder<cluster::NewLeadershipTermEvent>::decode(message)) {
        term_ = event->get<"leadershipTermId">();
    } else if (const auto entry = sbe::Decoder<cluster::HistoryBegins>::decode(message)) {
        term_ = entry->get<"leadershipTermId">();
        history_ = {entry->get<"historyHigh">(), entry->get<"historyLow">()};
    }
    set_hold(Hold::kNone);
}

bool HistoryGuard::admits_fragment() {
    if (has_trace()) {
        set_hold(Hold::kMismatch);
    }
    return !is_holding();
}

void HistoryGuard::poll(Instant now, std::int64_t position) {
    if (position != polled_position_ || !polled_at_) {
        // The reader has read these messages since the previous call, which may be long ago.
        confirmed_at_ = std::max(confirmed_at_, polled_at_.value_or(now));
        polled_position_ = position;
        check_.reset();
    }
    polled_at_ = now;
    if (error_ || !has_trace() || position == 0) {
        return;
    }
    const Duration silent = now - confirmed_at_;
    if (silent > FeedTiming::kSilenceMax && !is_holding()) {
        set_hold(Hold::kDoubt);
    }
    if (hold_ == Hold::kMismatch) {
        give_up_at_ = std::min(give_up_at_, now + kExplanationTimeout);
        if (now >= give_up_at_) {
            return end_for_mismatch(position);
        }
    }
    if (!check_ && now >= check_at_ && (is_holding() || silent > kCheckAfterSilence)) {
        check_.emplace(visitor_, trace(position));
    }
    if (check_ && check_->poll(now)) {
        on_checked(now, position);
        check_.reset();
    }
}

void HistoryGuard::on_checked(Instant now, std::int64_t position) {
    const std::optional<Ending>& error = check_->error();
    if (error && error->reason != EndReason::kOther) {
        error_ = error;
    } else if (hold_ == Hold::kMismatch) {
        end_for_mismatch(position);
    } else if (error) {
        check_at_ = now + kCheckRetry;
    } else {
        const HistoryCheck::Passed& passed = check_->passed();
        // A reader may stop between a branch and the entry that names the new history.
        const bool keeps_own = history_.is_set() && FULMAR_PLANTED(kParkedBeyondBranch);
        history_ = passed.history.is_set() && !keeps_own ? passed.history : history_;
        trusted_term_ = std::max(passed.newest_term, next_term_);
        confirmed_at_ = now;
        set_hold(Hold::kNone);
    }
}

void HistoryGuard::end_for_mismatch(std::int64_t position) {
    check_.reset();
    error_.emplace(EndReason::kOtherHistory,
        "the members' log does not continue what this process has read before position " +
            std::to_string(position) + ", in term " + std::to_string(term_) +
            ": the cluster was recovered, restored or replaced; discard this process's state and start it again");
}

std::string HistoryGuard::why_holding() const {
    if (!is_holding()) {
        return "";
    }
    const std::string why = check_ ? check_->why_waiting() : "";
    return "no member has confirmed the history yet" + (why.empty() ? "" : ": " + why);
}

}  // namespace fulmar::sequencer
