/// The log of one raw subscription, which is a ring from the receiver to one reader.
///
/// Each datagram becomes a message. A ring that is full drops the newest datagrams, and a mark with their
/// number precedes whatever is written next.
/// threads: the receiver; the reader meets it in the log and its position counter.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "layout/log_buffer.h"
#include "observe/counters.h"
#include "term/append.h"

namespace fulmar::transport {

struct RawImageCounters {
    observe::Counter reader_position;
    observe::Counter receiver_hwm;
    observe::Counter receiver_position;
    observe::Counter overruns;
    observe::Counter too_long;
};

class RawImage {
  public:
    /// `log` is new, and has its tails. A datagram that is longer than its MTU allows becomes fragments.
    RawImage(const layout::LogBuffer& log, term::StreamIds ids, std::int32_t datagram_max,
        const RawImageCounters& counters)
        : log_(log), appender_(log, ids), datagram_max_(datagram_max), counters_(counters) {}

    [[nodiscard]] const layout::LogBuffer& log() const { return log_; }
    [[nodiscard]] const RawImageCounters& counters() const { return counters_; }
    [[nodiscard]] std::int64_t position() const { return appender_.position(); }

    void on_datagram(std::span<const std::byte> datagram, std::int64_t reserved_value);
    /// Datagrams were lost, and the log does not say so yet.
    [[nodiscard]] bool owes_mark() const { return unmarked_ > 0; }
    /// Writes that mark if there is room.
    void mark_overrun();

  private:
    template <class Append>
    [[nodiscard]] bool write(Append&& append);

    const layout::LogBuffer log_;
    term::ExclusiveAppender appender_;
    const std::int32_t datagram_max_;
    const RawImageCounters counters_;
    std::int64_t read_ = 0;      ///< the reader's position at the last look
    std::int64_t unmarked_ = 0;  ///< units: datagrams
};

}  // namespace fulmar::transport
