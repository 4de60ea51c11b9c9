#include "cluster_member/health/state_hashes.h"

#include <algorithm>

namespace fulmar::cluster {

std::optional<std::uint64_t> PassedHashes::find(std::int64_t position) const {
    const auto found = std::ranges::find(passed_, position, &Passed::position);
    return position < 0 || found == passed_.end() ? std::nullopt : std::optional(found->hash);
}

void StateHashes::note(raft::MemberId member, std::int64_t position, std::uint64_t hash) {
    if (hashes_.size() == kPositionsMax && position < hashes_.begin()->first) {
        return;
    }
    Hashes& hashes = hashes_[position];
    hashes[member] = hash;
    if (member != own_) {
        compare(hashes, member, position);
    } else {
        for (const auto& [other, theirs] : hashes) {
            compare(hashes, other, position);
        }
    }
    if (hashes_.size() > kPositionsMax) {
        hashes_.erase(hashes_.begin());
    }
}

void StateHashes::compare(const Hashes& hashes, raft::MemberId member, std::int64_t position) {
    const auto own = hashes.find(own_);
    Comparison& last = compared_[member];
    if (member == own_ || own == hashes.end() || position < last.position) {
        return;
    }
    last.position = position;
    if (hashes.at(member) == own->second) {
        last.differs.reset();
    } else {
        last.differs = last.differs.value_or(position);
    }
}

void StateHashes::judge(const raft::Membership& members) {
    for (auto at = hashes_.rbegin(); at != hashes_.rend() && at->first >= judged_at_; ++at) {
        const Agreement verdict = agreement_of(own_, at->second, members);
        if (verdict == Agreement::kUnknown) {
            continue;
        }
        since_ = verdict == verdict_ ? since_ : at->first;
        verdict_ = verdict;
        judged_at_ = at->first;
        judged_ = at->second;
        return;
    }
}

std::optional<std::int64_t> StateHashes::differs_since(raft::MemberId member) const {
    const auto compared = compared_.find(member);
    return compared == compared_.end() ? std::nullopt : compared->second.differs;
}

}  // namespace fulmar::cluster
