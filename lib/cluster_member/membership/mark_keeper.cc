#include "cluster_member/membership/mark_keeper.h"

#include "base/plant.h"
#include "cluster/used_log.h"

namespace fulmar::cluster {

bool MarkKeeper::precedes_takeover(raft::Term term) const {
    return !is_term_after_cut(marks_.takeover->term, term) && !FULMAR_PLANTED(kMarkIgnored);
}

NameSteps MarkKeeper::renew(const PeerSettings& settings) {
    using enum port::StorageRequest::Op;
    NameSteps steps;
    if (marks_.takeover && !awaits_takeover() && node_.durable() > node_.terms().entries().back().base) {
        steps.push_back({.op = kRemove, .name = std::exchange(marks_.takeover, std::nullopt)->name()});
    }
    std::erase_if(marks_.zones, [&](const auto& each) {
        const bool is_outdated = settings.zone_of(each.first) != each.second;
        if (is_outdated) {
            steps.push_back({.op = kRemove, .name = zone_mark_name(each.first, each.second)});
        }
        return is_outdated;
    });
    for (const MemberAddress& member : options_.members) {
        if (const std::string_view zone = settings.zone_of(member.id);
            !zone.empty() && marks_.zones.try_emplace(member.id, zone).second) {
            steps.push_back({.op = kCreate, .name = zone_mark_name(member.id, std::string(zone))});
        }
    }
    return steps;
}

void MarkKeeper::poll(const PeerSettings& settings) {
    if (changes_ == nullptr) {
        NameSteps steps = renew(settings);
        if (steps.empty()) {
            return;
        }
        steps.push_back({.op = port::StorageRequest::Op::kSyncDirectory});
        changes_ = std::make_unique<NameChanges>(storage_, std::move(steps));
    }
    changes_->poll();
    if (changes_->is_done()) {
        if (const auto done = std::exchange(changes_, nullptr); done->error() && options_.on_error) {
            options_.on_error(*done->error());
        }
    }
}

}  // namespace fulmar::cluster
