/// While the leader holds back or refuses a gateway's messages, this class shows a counter on the gateway's
/// own media driver. It removes the counter when the leader takes the messages again.
/// threads: the client's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "client/pending_counter.h"
#include "fulmar/time.h"

namespace fulmar::sequencer {

namespace counter_type {
inline constexpr std::int32_t kGatewayHeld = 7493;
/// The key holds the reason's 32-bit length and its text.
inline constexpr std::int32_t kGatewayRefused = 7494;
}  // namespace counter_type

class GatewayTroubleCounter {
  public:
    struct Facts {
        std::uint64_t sequenced = 0;  ///< the number of the gateway's last message that was seen in the order
        std::uint64_t refused = 0;    ///< the number of its last message refused because of an application
        std::string_view reason;
        std::uint64_t oldest_open = 0;  ///< the number of the oldest message in flight; 0: none
    };

    /// Both outlive it.
    GatewayTroubleCounter(Client& client, const std::string& name) : client_(client), name_(name) {}

    void update(Instant now, const Facts& facts);

  private:
    void show(std::int32_t type_id, std::string_view reason);

    Client& client_;
    const std::string& name_;
    client::PendingCounter counter_;
    std::int32_t shown_ = 0;  ///< the present counter's type id; 0: there is no counter
    std::string reason_;
    std::uint64_t refused_ = 0;
    std::uint64_t oldest_open_ = 0;
    Instant refused_at_;
    Instant open_since_;
};

}  // namespace fulmar::sequencer
