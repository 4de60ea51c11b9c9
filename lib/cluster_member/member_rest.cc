// How long a member may sleep.
#include "base/looks.h"
#include "cluster_member/member.h"

namespace fulmar::cluster {

bool Member::is_steady() const {
    return streams_.source() != nullptr && node_.leader() != raft::kNobody && !node_.is_leader_late() &&
           is_serving() == streams_.is_leading() && !transfer_.is_leaving();
}

Instant Member::next_due() const {
    if (error_ || transfer_.has_left() || snapshots_.is_installing()) {
        return now_ + base::kUnsteadyLook;  // Its turns do not reach the timers.
    }
    const Instant look = earlier(base::next_look(now_, is_steady()), chores_.next_look());
    const Instant consensus = membership_.founding.is_barred() ? Instant::never() : node_.next_due();
    const Instant own = earlier(earlier(consensus, log_->next_due()), clients_.next_due(now_));
    const Instant of_layer = layer_ ? layer_->next_due(now_) : Instant::never();
    const Instant of_service = external_ != nullptr ? external_->next_due(now_) : Instant::never();
    return std::min({look, own, of_layer, of_service});
}

}  // namespace fulmar::cluster
