/// Tracks the gateways that can send but receive nothing from the feed (lib/decisions/0125). The leader
/// cannot observe that, so the gateways report it. The result is shown to operators, and changes nothing
/// else.
/// threads: the member's thread.
/// bounds: one entry for each source.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "fulmar/time.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class FeedWatch {
  public:
    void check(Instant now, const OrderState& applied) {
        if (now >= sample_at_) {
            sample_at_ = now + kSampleInterval;
            settled_ = std::exchange(sampled_, applied.index());
        }
        const auto has_expired = [now](const auto& each) { return now >= each.second.until; };
        if (std::ranges::any_of(marks_, has_expired) && serves_any(applied)) {
            std::erase_if(marks_, has_expired);
        }
    }
    /// The gateway has long read nothing after this index. That counts only if there was more to read.
    void on_complaint(const SourceState& gateway, std::uint64_t read_until, Instant now) {
        if (read_until < settled_) {
            marks_[gateway.id] = {gateway.epoch, now + kMemory};
        }
    }
    void on_content(const SourceState& gateway) { marks_.erase(gateway.id); }

    [[nodiscard]] bool has_complaints() const { return !marks_.empty(); }
    [[nodiscard]] bool lacks_feed(const SourceState& gateway) const {
        const auto mark = marks_.find(gateway.id);
        return mark != marks_.end() && mark->second.epoch == gateway.epoch && !gateway.is_halted;
    }
    /// Whether any gateway is open and has the feed.
    [[nodiscard]] bool serves_any(const OrderState& applied) const {
        return std::ranges::any_of(applied.sources(), [this](const SourceState& each) {
            return each.kind == SourceKind::kGateway && !each.is_gone && !lacks_feed(each);
        });
    }

  private:
    static constexpr Duration kSampleInterval = seconds(1);
    /// A gateway that hears nothing at all soon cannot send either. Its complaint stands for this long, and
    /// afterwards for as long as no gateway is served.
    static constexpr Duration kMemory = seconds(20);

    struct Mark {
        std::uint32_t epoch = 0;
        Instant until;
    };

    std::map<SourceId, Mark> marks_;
    std::uint64_t sampled_ = 0;
    std::uint64_t settled_ = 0;  ///< The feed has had this index for kSampleInterval or longer.
    Instant sample_at_;
};

}  // namespace fulmar::sequencer
