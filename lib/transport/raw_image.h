/// The log of one raw subscription, which is a ring from the receiver to one reader.
///
/// Each datagram becomes a message. A ring that is full drops the newest datagrams. Each kind of loss gets a
/// mark with its count, which precedes whatever is written next.
/// threads: the receiver; the reader meets it in the log and its position counter.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "base/statistic.h"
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
    observe::Counter missed;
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
    void on_loss(wire::Loss loss, std::int64_t datagrams);
    /// Datagrams were lost, and the log does not say so yet.
    [[nodiscard]] bool owes_mark() const { return owed_ != 0; }
    /// Writes those marks if there is room.
    void mark_overrun();
    /// How many marks there are in the log, or will be.  threads: any.
    [[nodiscard]] std::uint64_t gaps() const { return base::read_count(gaps_); }

  private:
    template <class Append>
    [[nodiscard]] bool write(Append&& append);

    const layout::LogBuffer log_;
    term::ExclusiveAppender appender_;
    const std::int32_t datagram_max_;
    const RawImageCounters counters_;
    std::int64_t read_ = 0;                                       ///< the reader's position at the last look
    unsigned owed_ = 0;                                           ///< a bit for each wire::Loss
    std::array<std::int64_t, wire::flag::kLoss + 1> unmarked_{};  ///< by wire::Loss.  units: datagrams
    std::uint64_t gaps_ = 0;
};

}  // namespace fulmar::transport
