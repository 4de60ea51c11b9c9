#include "cluster_member/membership/denial_notices.h"

#include <string>

#include "base/plant.h"
#include "client/link_state.h"
#include "cluster_member/membership/peer_histories.h"
#include "config/text.h"

namespace fulmar::cluster {
namespace {

std::string denial_notice_of(const History& history) {
    std::string notice;
    for (auto each = history.branches.rbegin(); each != history.branches.rend(); ++each) {
        if (const auto branch = recovered_at(history, each->id)) {
            const std::string entry = to_string(each->id) + "@" + std::to_string(*branch) + " ";
            notice += notice.size() + entry.size() <= layout::kLinkNoticeMax ? entry : "";
        }
    }
    return notice;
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
        if (const std::string notice = denial_notice_of(own); !notice.empty()) {
            notice_ = {client_, {layout::counter_type::kLinkOwnNotice, {}, notice}};
        }
    }
    (void)notice_.poll();

    const CountersReader counters = client_.counters();
    if (counters.value(*heard_) == 0) {
        return std::nullopt;
    }
    const std::string notice = counters.label(*heard_);
    const std::string start = to_string(own.id()) + "@";
    const std::size_t at = notice.find(start);
    if (at == std::string::npos) {
        return std::nullopt;
    }
    const std::string_view rest = std::string_view(notice).substr(at + start.size());
    const auto branch = config::parse_int64(rest.substr(0, rest.find(' ')));
    return branch ? std::optional(*branch) : std::nullopt;
}

}  // namespace fulmar::cluster
