/// Splits a writer's outbox into batches of one frame each, and decides when to resend (go-back-N).
///
/// Batches are sent without waiting for acknowledgements. The leader accepts messages only in the order of
/// their sequence numbers, so it drops every message that follows a lost one. When the leader's
/// acknowledgements stop advancing, this class resends from the lost message on.
/// threads: single-threaded. The class does no I/O and allocates nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "base/backoff.h"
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
        bool is_of_timers = false;
    };

    /// outbox: the messages to send. The caller releases those that are in the order.
    /// frame_length: the longest batch in bytes, including its header.
    BatchSender(Outbox& outbox, std::size_t frame_length)
        : outbox_(outbox), length_max_(frame_length - kBatchHeader) {}

    /// Returns the next batch, and keeps returning it until on_sent() is called. A batch that is not full is
    /// returned only if `is_last_call` is set.
    [[nodiscard]] std::optional<Outgoing> next(bool is_last_call);
    void on_sent(Instant now);

    /// The leader expects the message `next`, and all messages up to `sequenced` are committed.
    void on_progress(std::uint64_t next, std::uint64_t sequenced, Instant now);
    /// The leader has the next message, and leaves it in its stream. It says so at least once a second.
    void on_held(Instant now) { advanced_at_ = now + kResendWaitMax; }
    /// A new leader may have received nothing, so the whole outbox is sent again.
    void on_new_leader(Instant now);
    /// Goes back and resends if the leader has made no progress for too long.
    void watch(Instant now);

    /// The last message that the leader has appended, by its last Progress.
    [[nodiscard]] std::uint64_t taken() const { return expected_ - 1; }
    /// Whether the outbox still holds a message that was sent.
    [[nodiscard]] bool is_waiting() const { return next_.first > outbox_.first(); }

  private:
    /// The first and the longest wait for progress. Each resend doubles the wait. A leader can be silent for
    /// tens of milliseconds while its disks sync, and an earlier resend would only add to its backlog.
    static constexpr Duration kResendWait = milliseconds(100);
    static constexpr Duration kResendWaitMax = seconds(1);

    void restart_at(std::uint64_t number);

    Outbox& outbox_;
    const std::size_t length_max_;  ///< the most bytes of messages in one batch
    Outbox::Run next_{.first = 1};  ///< The batch that is being filled. All earlier messages are sent.
    std::uint64_t expected_ = 1;    ///< the next message that the leader expects, by its last Progress
    std::uint64_t sequenced_ = 0;
    Instant acknowledged_at_{};  ///< when the last Progress arrived, or when the wait for one began
    Instant advanced_at_{};      ///< like acknowledged_at_, but counts only a Progress with new numbers
    base::Backoff resend_wait_{kResendWait, kResendWaitMax};
};

}  // namespace fulmar::sequencer
