/// What a writer sends next: its outbox in batches that fill a frame each.
///
/// Nobody waits for the leader's word before the next batch. A leader takes a writer's messages in the order
/// of their numbers, so when one is lost it drops those behind it and its progress stands still. The sender
/// then goes back to the message that is missing.
/// threads: one owner. Sends and takes no memory itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "fulmar/time.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/outbox.h"

namespace fulmar::sequencer {

class BatchSender {
  public:
    struct Outgoing {
        std::uint64_t sequence = 0;
        std::uint64_t cause = 0;
        std::uint16_t count = 0;
        std::span<const std::byte> messages{};
    };

    /// outbox: its owner releases what the order has.  frame_length: of a batch with its block.  units: bytes
    BatchSender(Outbox& outbox, std::size_t frame_length)
        : outbox_(outbox), length_max_(frame_length - kBatchHeader) {}

    /// The next batch, until on_sent() says that it has left. `is_last_call`: also one that has room left.
    [[nodiscard]] std::optional<Outgoing> next(bool is_last_call);
    void on_sent(Instant now);

    /// The leader takes the message `next` next, and the order has all up to `sequenced`.
    void on_progress(std::uint64_t next, std::uint64_t sequenced, Instant now);
    /// Another leader may have heard nothing, so that all in the outbox leaves once more.
    void on_new_leader(Instant now);
    /// Goes back when there was no progress for long.
    void watch(Instant now);

    /// Something has left, and the outbox still has it.
    [[nodiscard]] bool is_waiting() const { return next_.first > outbox_.first(); }

  private:
    /// The first wait for progress, and the longest: each in vain is twice as long as the one before. A
    /// leader whose disks sync is silent for tens of milliseconds and has lost nothing: all sent again would
    /// only add to what it has to read.
    static constexpr Duration kPatience = milliseconds(100);
    static constexpr Duration kPatienceMax = seconds(1);

    void go_to(std::uint64_t number);

    Outbox& outbox_;
    const std::size_t length_max_;  ///< of a batch's messages
    Outbox::Run next_{.first = 1};  ///< batch, as far as it has come; all before it have left
    std::uint64_t taken_ = 1;       ///< what the leader takes next, as it said
    std::uint64_t sequenced_ = 0;
    Instant heard_at_{};  ///< of progress, or since when there is some to hear of
    Instant moved_at_{};  ///< the same for progress that told something new
    Duration patience_ = kPatience;
};

}  // namespace fulmar::sequencer
