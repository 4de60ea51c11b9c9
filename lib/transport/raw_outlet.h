/// Reads the log of a raw publication, and makes one datagram of each message.
/// threads: the receiver; producers meet it in the log, and the conductor in its position counter.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "layout/log_buffer.h"
#include "observe/counters.h"
#include "port/packet_port.h"

namespace fulmar::transport {

struct RawOutletCounters {
    observe::Counter position;
    observe::Counter dropped;  ///< messages that are fragmented, too long, or without a destination
};

class RawOutlet {
  public:
    /// `log` begins at position 0. `destination` is invalid if each message has its own.
    RawOutlet(const layout::LogBuffer& log, port::Binding& binding, const port::Endpoint& destination,
        std::int32_t datagram_max, const RawOutletCounters& counters)
        : log_(log),
          binding_(binding),
          destination_(destination),
          datagram_max_(datagram_max),
          counters_(counters) {}

    [[nodiscard]] const layout::LogBuffer& log() const { return log_; }
    [[nodiscard]] const RawOutletCounters& counters() const { return counters_; }
    [[nodiscard]] const port::Endpoint& destination() const { return destination_; }
    [[nodiscard]] std::int64_t position() const { return position_; }

    /// Fills in the next datagrams, and returns their number. It passes what cannot be sent before them.
    [[nodiscard]] std::size_t gather(std::span<port::TxPacket, port::kBurstMax> out);
    /// The port has taken the first `count` of these.
    void on_sent(std::size_t count);
    /// Whether gather() can never pass the frame at this position. `is_written`: its only producer has gone
    /// on.
    /// threads: also the conductor.
    [[nodiscard]] bool is_damaged_at(std::int64_t position, bool is_written) const;

  private:
    [[nodiscard]] bool is_sound(const std::byte* frame, std::int32_t length, std::int64_t position) const;
    void move_to(std::int64_t position);

    const layout::LogBuffer log_;
    port::Binding& binding_;
    const port::Endpoint destination_;
    const std::int32_t datagram_max_;
    const RawOutletCounters counters_;
    std::int64_t position_ = 0;
    std::array<std::int64_t, port::kBurstMax> ends_{};  ///< of the gathered datagrams
};

}  // namespace fulmar::transport
