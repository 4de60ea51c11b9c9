#include "sequencer/order/dispute.h"

#include <algorithm>

#include "base/plant.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

void Dispute::on_diverged(const Witness& witness, std::span<const Writer> writers) {
    const auto has_left = [writers](const Witness& each) {
        return std::ranges::find(writers, each.session, &Writer::session) == writers.end();
    };
    std::erase_if(
        witnesses_, [&](const Witness& each) { return each.session == witness.session || has_left(each); });
    if (has_left(witness)) {
        return;
    }
    FULMAR_ASSERT(find(witness.session) == nullptr, "a replica has one vote");
    witnesses_.push_back(witness);
    FULMAR_SIM_ASSERT(witnesses_.size() <= writers.size(), "only the group's current replicas vote");
    if (witness.at_index <= settled_) {
        return;
    }
    const auto disagreeing = static_cast<std::size_t>(
        std::ranges::count_if(witnesses_, [this](const Witness& each) { return each.at_index > settled_; }));
    // At least one replica agrees: the one that wrote what the order has, even if it has left.
    const std::size_t agreeing = std::max(writers.size() - witnesses_.size(), std::size_t{1});
    if (disagreeing >= agreeing) {
        verdict_ = std::max(verdict_, disagreeing > agreeing ? Verdict::kOutnumbered : Verdict::kEven);
    }
}

const Witness* Dispute::find(std::int64_t session) const {
    const auto found = std::ranges::find(witnesses_, session, &Witness::session);
    return found == witnesses_.end() ? nullptr : &*found;
}

}  // namespace fulmar::sequencer
