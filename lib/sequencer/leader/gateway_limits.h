/// Enforces operators' limits on the rates of gateways (`fulmar sequencer limit`).
///
/// A limit names a gateway, a name that gateways share, or a tenant. All gateways under one limit share its
/// rate. Only the most exact limit holds for a gateway. Of one name's limits, that for the application comes
/// first.
/// threads: the member's thread. It allocates only when a gateway or the limits have changed.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "fulmar/time.h"
#include "sequencer/order/claims.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class GatewayLimits {
  public:
    static constexpr std::size_t kLimitsMax = 1024;

    explicit GatewayLimits(const OrderState& applied) : applied_(applied) {}

    /// Whether a limit with this name would concern the source.
    [[nodiscard]] static bool covers(std::string_view name, const SourceState& source);

    struct Allowance {
        std::int64_t count = 0;
        bool is_refusal =
            false;  ///< The gateway is shut out. Refusals have a rate too, since they fill the log.
    };
    /// Returns how many of `count` messages may pass now.
    [[nodiscard]] Allowance allowance(
        const Claims& claims, const SourceState& gateway, SourceId to, std::int64_t count, Instant now);
    void on_taken(SourceId gateway, std::int64_t count) {
        if (gateway < shares_.size()) {
            shares_[gateway].booked -= count;
        }
    }
    /// Whether messages have lately waited for this limit, or were refused by it.
    [[nodiscard]] bool is_reached(const Claims::Limits::key_type& names, Instant now) const;

  private:
    /// Gateways book its time in the sequence in which they ask, so they take turns.
    struct Limit {
        std::int64_t rate = 0;
        Instant booked_until{};
        Instant reached_until{};
    };
    struct Share {
        std::uint32_t epoch = 0;
        SourceId to = kEverybody;
        Limit* limit = nullptr;
        std::int64_t booked = 0;  ///< So many messages may pass from `due` on.
        Instant due{};
    };

    [[nodiscard]] Limit* search(const SourceState& gateway, SourceId to);

    const OrderState& applied_;
    std::uint64_t changes_ = UINT64_MAX;  ///< Claims::changes() when rates_ was last compared
    Claims::Limits rates_;
    std::map<Claims::Limits::key_type, Limit> limits_;
    std::vector<Share> shares_;  ///< by source
};

}  // namespace fulmar::sequencer
