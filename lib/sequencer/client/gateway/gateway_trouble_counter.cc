#include "sequencer/client/gateway/gateway_trouble_counter.h"

#include <algorithm>
#include <array>

#include "base/bytes.h"

namespace fulmar::sequencer {
namespace {

/// Shorter holds are normal under load, and after a change of leader.
constexpr Duration kHoldShownAfter = seconds(2);
/// A gateway that sends nothing more does not learn that the application is back.
constexpr Duration kRefusalShownFor = seconds(10);
constexpr std::size_t kReasonInKeyMax = 108;

}  // namespace

void GatewayTroubleCounter::update(Instant now, const Facts& facts) {
    refused_at_ = std::exchange(refused_, facts.refused) == facts.refused ? refused_at_ : now;
    open_since_ = std::exchange(oldest_open_, facts.oldest_open) == facts.oldest_open ? open_since_ : now;
    if (oldest_open_ != 0 && now - open_since_ >= kHoldShownAfter) {
        show(counter_type::kGatewayHeld, "");
    } else if (refused_ != 0 && refused_ == facts.sequenced && now - refused_at_ < kRefusalShownFor) {
        show(counter_type::kGatewayRefused, facts.reason.substr(0, kReasonInKeyMax));
    } else if (std::exchange(shown_, 0) != 0) {
        counter_ = {};
    }
}

void GatewayTroubleCounter::show(std::int32_t type_id, std::string_view reason) {
    if (std::exchange(shown_, type_id) != type_id || reason != reason_) {
        reason_ = reason;
        std::array<std::byte, sizeof(std::int32_t) + kReasonInKeyMax> key{};
        base::store_le(key.data(), 0, static_cast<std::int32_t>(reason.size()));
        std::ranges::copy(std::as_bytes(std::span(reason)), key.begin() + sizeof(std::int32_t));
        const std::string label =
            (type_id == counter_type::kGatewayHeld ? "sequencer held: " : "sequencer refused: ") + name_;
        counter_ = {};  // Two at once would be the same metric twice.
        counter_ = {client_, {.type_id = type_id, .key = key, .label = label}};
    }
    if (counter_.poll()) {
        counter_.set(1);
    }
}

}  // namespace fulmar::sequencer
