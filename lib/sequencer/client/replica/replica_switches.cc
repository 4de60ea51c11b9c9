#include "sequencer/client/replica/replica_switches.h"

#include "sequencer/client/replica/advice.h"

namespace fulmar::sequencer {

void ReplicaSwitches::check_rules(bool has_feed, const UnseenLog& unseen) {
    review_unlisted();
    const Rules& rules = registration_.rules;
    if (has_feed && !shared_.options.canary && !replica_.rules().hand_over() &&
        rules.hands_over_to(replica_.rules().versions()) &&
        replica_.rules().rules_read() <= rules.hand_over()->logged_at + 1) {
        // One that has read a later change has a stale answer, and may just have taken over.
        shared_.end({EndReason::kMustRestart,
            "'" + replica_.group() +
                "' is handed over to this version, which must begin empty for that; start this replica again at once"});
    } else if (unseen.has_switch_of(rules)) {
        shared_.end({EndReason::kMustRestart,
            "'" + replica_.group() +
                "' has had a switch that the leader did not know at this replica's start; start it again"});
    }
}

void ReplicaSwitches::on_loaded(const std::optional<KeptSnapshot>& unlisted) {
    unlisted_ = unlisted;
    review_unlisted();
}

void ReplicaSwitches::review_unlisted() {
    if (unlisted_ && registration_.lists(*unlisted_)) {
        unlisted_.reset();
    } else if (unlisted_ && !registration_.may_list(*unlisted_)) {
        shared_.end({EndReason::kMustRestart,
            "this replica of '" + replica_.group() +
                "' has loaded a hand-over's snapshot that the members have not kept; start it again at once"});
    }
}

void ReplicaSwitches::describe(BuildReport& to) const {
    to.failed_hand_over = failed_in_;
    to.failure = failure_;
    to.tied_at = replica_.agreement().equal_at() < tied_at_ ? tied_at_ : 0;
    to.vote = voted_ ? std::optional(StateVote{taken_for_, voted_->hash}) : std::nullopt;
}

bool ReplicaSwitches::owes_snapshot() const {
    const std::optional<RuleChange>& open = replica_.rules().hand_over();
    return open && open->logged_at != taken_for_ && registration_.application != 0 && replica_.may_write() &&
           open->hands_over_at({shared_.host.position(), shared_.host.index(), 0}) &&
           (!is_served(*open) || votes_late(*open)) && !shared_.ahead_of;
}

bool ReplicaSwitches::approaches_hand_over() const {
    const std::optional<RuleChange>& open = replica_.rules().hand_over();
    return open && open->is_parked && shared_.host.position() <= open->position;
}

bool ReplicaSwitches::is_served(const RuleChange& open) const {
    const auto ends_it = [&](const RuleChange& each) { return each.ends(open); };
    const auto is_its = [&](const KeptSnapshot& each) {
        return each.version == (replica_.rules().is_taking_over() ? open.to : open.outgoing()) &&
               open.hands_over_at(each.place);
    };
    return std::ranges::any_of(registration_.rules.changes(), ends_it) ||
           std::ranges::any_of(registration_.kept, is_its);
}

bool ReplicaSwitches::votes_late(const RuleChange& open) const {
    const auto changes = registration_.rules.changes();
    const auto end = std::ranges::find_if(changes, [&](const RuleChange& each) { return each.ends(open); });
    return shared_.writes && !open.is_parked && !replica_.rules().is_taking_over() &&
           (end == changes.end() || (end->is_switch() && end->position == open.position));
}

void ReplicaSwitches::on_begun() {
    is_late_ = is_served(*replica_.rules().hand_over());
    taken_for_ = replica_.rules().hand_over()->logged_at;
    voted_.reset();
    voted_at_ = 0;
    upload_.reset();
}

void ReplicaSwitches::vote(std::uint64_t state_hash) {
    if (!replica_.rules().is_taking_over()) {
        voted_ = {shared_.host.index(), state_hash, replica_.version()};
        voted_at_ = voted_->index;
        is_late_vote_unheard_ = is_late_;
        on_news_();
    }
}

void ReplicaSwitches::on_result(const std::optional<StateVote>& majority, std::int64_t tied_in) {
    is_late_vote_unheard_ = false;
    // A writer that joins the vote later can turn a majority into a tie.
    const bool is_news = voted_ || (!majority && voted_at_ != 0 && tied_at_ != voted_at_);
    if (!is_news || (majority ? majority->hand_over : tied_in) != taken_for_) {
        return;
    }
    if (majority && voted_->hash != majority->state_hash) {
        replica_.agreement().on_outvoted(*voted_, majority->state_hash);
    }
    tied_at_ = majority ? 0 : voted_at_;
    voted_.reset();
    on_news_();
}

void ReplicaSwitches::upload(
    std::shared_ptr<SnapshotFile> file, const KeptSnapshot& described, bool stands_by_writer) {
    upload_.emplace(*shared_.bulk_visitor, std::move(file), described, shared_.replica_name(), kOfferPause);
    // Nothing compares a standby's last output before the hand-over ends, so a writer's snapshot goes first.
    const bool yields =
        stands_by_writer && !replica_.rules().is_taking_over() && replica_.outbox().size() > 0;
    upload_at_ = yields ? shared_.client.now() + kOutputConfirmTimeout : Instant{};
}

int ReplicaSwitches::poll_upload(Instant now) {
    const std::optional<RuleChange>& open = replica_.rules().hand_over();
    if (!upload_ || !open || open->logged_at != taken_for_ || is_served(*open) || has_dropped_out()) {
        upload_.reset();
        return 0;
    }
    upload_->hold(is_held_ || unlisted_);
    const int work = now < upload_at_ ? 0 : upload_->poll(now);
    if (const auto& result = upload_->result()) {
        if (!*result) {
            on_failed(result->error());
        }
        upload_.reset();
    }
    return work;
}

void ReplicaSwitches::on_failed(const Error& why) {
    if (has_dropped_out()) {
        return;
    }
    // The leader's line names the place, and has little room. The cause stands at the end.
    const std::size_t cut = why.message.size() - std::min(why.message.size(), kSnapshotReasonMax);
    const std::optional<RuleChange>& open = replica_.rules().hand_over();
    failed_in_ = (open ? *open : *registration_.rules.hand_over()).logged_at;
    failure_ = why.message.substr(cut);
    on_news_();
}

}  // namespace fulmar::sequencer
