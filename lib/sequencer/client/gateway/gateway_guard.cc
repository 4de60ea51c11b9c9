#include "sequencer/client/gateway/gateway_guard.h"

#include <algorithm>

#include "cluster/history_entries.h"

namespace fulmar::sequencer {

bool GatewayGuard::admits_unusual(std::span<const std::byte> message) {
    if (error_) {
        return false;
    }
    if (const auto term = term_of_event(message)) {
        if (!has_read_opening_) {
            await_opening(message, *term);
        }
        term_ = has_read_opening_ ? std::max(term_, *term) : term_;
    } else if (const auto entry = sbe::Decoder<cluster::HistoryBegins>::decode(message)) {
        // The cut may have removed messages that the leader had acknowledged. A bookmark of the new history
        // would hide that.
        if (cluster::history_entry_of(*entry).branch.has_cut() && opened_in_ != 0 &&
            entry->get<"leadershipTermId">() > opened_in_) {
            error_.emplace(EndReason::kOtherHistory,
                "the cluster was recovered or restored since this gateway has opened; open it again with its "
                "bookmark, to learn what has survived");
        }
    }
    usual_term_ = has_read_opening_ && !error_ ? term_ : kNoTerm;
    return !error_;
}

void GatewayGuard::await_opening(std::span<const std::byte> event, std::int64_t term) {
    constexpr std::size_t kIndexAt = sbe::header_length<Tick> + sbe::offset_of<Tick, "index">;
    const bool is_earlier = event.size() >= kIndexAt + sizeof(std::uint64_t) &&
                            base::load_le<std::uint64_t>(event.data(), kIndexAt) < opened_at_;
    if (is_earlier && (opened_in_ == 0 || term <= opened_in_)) {
        return;
    }
    const auto opened = sbe::Decoder<Opened>::decode(event);
    has_read_opening_ = opened && opened->get<"index">() == opened_at_ && opened->get<"openId">() == open_id_;
    if (has_read_opening_) {
        opened_in_ = term_ = term;
        return;
    }
    error_.emplace(EndReason::kOtherHistory,
        "the order no longer has this gateway's opening: the cluster was recovered or restored, or has lost "
        "entries that were only in memory; open the gateway again with its bookmark");
}

}  // namespace fulmar::sequencer
