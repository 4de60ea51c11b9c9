// A member's periodic work, in slices of a few thousand instructions (lib/decisions/0163).
#include <algorithm>
#include <utility>

#include "cluster_member/member.h"

namespace fulmar::cluster {
namespace {

/// A status names a cause that was found at most so long before it.
constexpr Duration kCauseFreshFor = milliseconds(1);

}  // namespace

void Member::take_slice() {
    const bool was_due = !error_ && !snapshots_.is_installing() &&
                         (watch_health() || comparison_.take_slice(now_) || answer_question() ||
                             (layer_ && layer_->take_slice(now_)));
    if (was_due) {
        slices_.on_slice(now_);
    } else {
        slices_.on_none_left();
    }
}

/// Takes the next step, and returns false if none is due.
bool Member::watch_health() {
    switch (health_step_) {
        case HealthStep::kLook:
            if (!health_.poll(now_)) {
                return false;
            }
            gather_health();
            health_step_ = HealthStep::kPublish;
            return true;
        case HealthStep::kPublish:
            health_.publish(now_);
            if (cause_.is_due(now_)) {
                health_step_ = HealthStep::kCause;
                return true;
            }
            break;
        case HealthStep::kCause:
            if (!step_towards_cause()) {
                return true;
            }
            break;
    }
    cause_.publish(now_);
    health_step_ = HealthStep::kLook;
    return true;
}

void Member::gather_health() {
    watch_members();
    membership_.supersession.on_denied(denials_.exchange(membership_.histories.own_history()));
    membership_.founding.poll(now_);
    health_.set_left_behind(membership_.histories.is_left_behind());
    health_.set_removed(comparison_.settings().was_removed());
    MemberHealth& facts = health_.facts();
    membership_.founding.describe(facts);
    // A member with a container has a layer too, which only guards a stored order.
    if (external_ == nullptr && layer_) {
        facts.layer_state = layer_->state_for_peers();
    }
    facts.silent_backups = requests_.backups().silent(health_.time().at(now_), now_);
    facts.backup_gaps = requests_.backups().gaps();
    facts.has_inherited_backup = std::ranges::any_of(state_.backups(),
        [this](const BackupClaim& each) { return each.is_inherited_by(state_.history().branches.back()); });
    facts.slows_for = is_serving() ? membership_.steps.slows_for() : raft::kNobody;
    facts.lacks_ring = log_->lacks_ring();
    facts.has_lost_clients = sessions().has_lost_clients();
    facts.is_sought = clients_.ingress().is_sought();
    facts.is_out_of_reach = std::ranges::any_of(facts.peers, [](const PeerHealth& peer) {
        return peer.has(kSignSought);
    }) && clients_.ingress().is_deserted();
    facts.has_differences =
        !comparison_.differences().empty() || !membership_.histories.differences().empty();
    if (health_.has_measured_disk()) {
        snapshots_.set_disk_free(health().disk_free);
    }
    watch_outcome();
    watch_standby();
    watch_zones();
}

/// Returns true after the last step.
bool Member::step_towards_cause() {
    if (driver_watch_.search()) {
        return false;
    }
    find_cause();
    return true;
}

bool Member::answer_question() {
    if (!std::exchange(has_question_, false)) {
        return false;
    }
    may_answer_ = true;
    (void)desk_.poll(now_, *this);
    may_answer_ = false;
    return true;
}

/// Each answer has a slice of its own. A status first takes those that find the present cause.
bool Member::prepare_answer(bool is_status) {
    if (!is_slicing_) {
        return true;
    }
    if (std::exchange(may_answer_, false)) {
        if (!is_status || now_ < cause_fresh_until_) {
            return true;
        }
        cause_fresh_until_ = step_towards_cause() ? now_ + kCauseFreshFor : Instant{};
    }
    has_question_ = true;
    return false;
}

}  // namespace fulmar::cluster
