#include "tests/sim/sequencer/sequencer_votes.h"

#include <algorithm>
#include <cstddef>

namespace fulmar::sim {

void SequencerVotes::on_opened(std::int64_t session, std::uint64_t open_id, const std::string& replica) {
    std::erase_if(sessions_,
        [&](const auto& each) { return each.second.open_id == open_id || each.second.name == replica; });
    sessions_[session] = {open_id, replica, 0};
}

void SequencerVotes::on_diverged(std::uint64_t index, std::int64_t session, std::uint64_t at) {
    const auto witness = sessions_.find(session);
    if (witness == sessions_.end()) {
        return;
    }
    witness->second.differs_at = at;
    std::size_t against = 0;
    std::size_t agreeing = 0;
    for (const auto& [id, replica] : sessions_) {
        against += replica.differs_at > settled_ ? 1 : 0;
        agreeing += replica.differs_at == 0 ? 1 : 0;
    }
    agreeing = std::max(agreeing, std::size_t{1});
    const bool is_to_hold = against > agreeing || (against == agreeing && holds_even_);
    if (at > settled_ && is_to_hold && held_at_ == 0) {
        held_at_ = index;
        ++times_held_;
    }
}

void SequencerVotes::on_continue(std::uint64_t index) {
    times_continued_ += held_at_ != 0 ? 1 : 0;
    settled_ = index;
    held_at_ = 0;
}

}  // namespace fulmar::sim
