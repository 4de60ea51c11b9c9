#include "cluster_member/membership/denial_notices.h"

#include <algorithm>
#include <cstring>
#include <vector>

#include "base/plant.h"
#include "client/link_state.h"
#include "cluster_member/membership/peer_histories.h"
#include "layout/link_notice.h"

namespace fulmar::cluster {
namespace {

using layout::NoticedHistory;

/// It is empty unless the history was recovered.
std::vector<NoticedHistory> denial_notice_of(const History& history) {
    std::vector<NoticedHistory> notice;
    for (auto each = history.branches.rbegin(); each != history.branches.rend(); ++each) {
        if (const auto branch = recovered_at(history, each->id); branch || notice.empty()) {
            notice.push_back({{each->id.high, each->id.low}, branch.value_or(NoticedHistory::kPresent)});
        }
    }
    return notice.size() > 1 ? notice : std::vector<NoticedHistory>();
}

std::optional<std::int64_t> branch_in(const std::vector<NoticedHistory>& notice, const History& own) {
    // An older member does not name its present history, which may be this one.
    const bool names_present =
        std::ranges::count(notice, NoticedHistory::kPresent, &NoticedHistory::branch) > 0;
    for (auto each = own.branches.rbegin(); each != own.branches.rend(); ++each) {
        const auto shared =
            std::ranges::find(notice, std::array{each->id.high, each->id.low}, &NoticedHistory::id);
        if (shared == notice.end()) {
            continue;
        }
        const std::optional<std::int64_t> left = each == own.branches.rbegin() ? shared->branch
                                                 : names_present               ? recovered_at(own, each->id)
                                                                               : std::nullopt;
        return left && shared->branch >= 0 ? std::optional(std::min(*left, shared->branch)) : std::nullopt;
    }
    return std::nullopt;
}

}  // namespace

DenialNotices::DenialNotices(Client& client)
    : client_(client),
      heard_(client::find_link_counter(client.counters(), layout::counter_type::kLinkHeardNotice)) {}

std::optional<std::int64_t> DenialNotices::exchange(const History& own) {
    if (!heard_) {
        return std::nullopt;
    }
    if (std::exchange(told_, own.id()) != own.id() && !FULMAR_PLANTED(kDeniedUntold)) {
        if (const std::string notice = encode_link_notice(denial_notice_of(own)); !notice.empty()) {
            notice_ = {client_, {layout::counter_type::kLinkOwnNotice, {}, notice}};
        }
    }
    (void)notice_.poll();

    const CountersReader counters = client_.counters();
    if (counters.value(*heard_) == 0) {
        return std::nullopt;
    }
    std::vector<NoticedHistory> heard;
    counters.for_each([&heard](const observe::CounterView& each) {
        if (each.type_id == layout::counter_type::kLinkHeardHistory) {
            std::memcpy(&heard.emplace_back(), each.key.data(), sizeof(NoticedHistory));
        }
    });
    return branch_in(heard, own);
}

}  // namespace fulmar::cluster
