/// Shows on a gateway's own driver that its messages are held or refused. The counter exists only meanwhile.
/// threads: the client's.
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
inline constexpr std::int32_t kGatewayRefused = 7494;  ///< Its key has the reason, after a length of 32 bits.
}  // namespace counter_type

class GatewayTroubleCounter {
  public:
    struct Facts {
        std::uint64_t sequenced = 0;  ///< the gateway's last message that it has read in the order
        std::uint64_t refused = 0;    ///< its last one that was refused because of an application
        std::string_view reason;
        std::uint64_t oldest_open = 0;  ///< 0: no message waits
    };

    GatewayTroubleCounter(Client& client, std::string name) : client_(client), name_(std::move(name)) {}

    void update(Instant now, const Facts& facts);

  private:
    void show(std::int32_t type_id, std::string_view reason);

    Client& client_;
    const std::string name_;
    client::PendingCounter counter_;
    std::int32_t shown_ = 0;  ///< the counter's type, or 0
    std::string reason_;
    std::uint64_t refused_ = 0;
    std::uint64_t oldest_open_ = 0;
    Instant refused_at_;
    Instant open_since_;
};

}  // namespace fulmar::sequencer
