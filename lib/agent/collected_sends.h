/// Lets the streams of one turn share the bursts of their queues. Each burst costs a NIC a write over PCIe.
/// The first stream with new data sends at once, so a lone message waits for nothing.
/// threads: the sender.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>

#include "port/packet_port.h"

namespace fulmar::agent {

class CollectedSends {
  public:
    /// Call this before a stream's turn. A stream has at most one turn before the next flush(), so the part
    /// of its log that it sends is not overwritten until then.
    void before_turn(port::PacketQueue& queue) {
        if (has_sent_ && count_ < queues_.size() && std::ranges::count(queues(), &queue) == 0) {
            queue.collect(port::PacketQueue::Bytes::kStay);
            queues_[count_++] = &queue;
        }
    }
    void on_sent() { has_sent_ = true; }
    void flush() {
        for (port::PacketQueue* queue : queues()) {
            queue->send_collected();
        }
        count_ = 0;
    }
    /// The next stream that sends is the first again.
    void end_cycle() { has_sent_ = false; }

  private:
    [[nodiscard]] std::span<port::PacketQueue* const> queues() const { return {queues_.data(), count_}; }

    std::array<port::PacketQueue*, 8> queues_{};  ///< Further ones send at once.
    std::size_t count_ = 0;
    bool has_sent_ = false;
};

}  // namespace fulmar::agent
