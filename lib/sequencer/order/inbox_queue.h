/// Holds a part of a gateway's inbox as the bytes that travel. Each event is one record:
///
///     length u64 | event | padding to 8
///
/// The bytes may arrive and leave in pieces of any length.
/// threads: single-threaded. The queue allocates only when it holds more bytes than ever before.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "sequencer/order/batch.h"

namespace fulmar::sequencer {

class InboxQueue {
  public:
    /// Neither the leader nor the gateway keeps more than this, plus the longest event.  units: bytes
    [[nodiscard]] static std::size_t backlog_max(std::int32_t log_term_length);

    /// Adds a record whose event consists of both parts.
    void add_event(std::span<const std::byte> head, std::span<const std::byte> rest = {});
    void add_bytes(std::span<const std::byte> bytes);

    /// They are valid until the next call that adds something.
    [[nodiscard]] std::span<const std::byte> bytes() const { return {buffer_.data() + begin_, size()}; }
    [[nodiscard]] std::size_t size() const { return end_ - begin_; }
    void drop_bytes(std::size_t count) { begin_ += count; }
    void clear() { begin_ = end_; }
    /// Frees the memory of an empty queue that has once been long.
    void shrink();

    /// Whether the first record is complete. Only then may event() and drop_event() be called.
    [[nodiscard]] bool has_event() const {
        return size() >= kRecordHeader && event_length() < size() && record_length(event_length()) <= size();
    }
    [[nodiscard]] std::span<const std::byte> event() const {
        return bytes().subspan(kRecordHeader, event_length());
    }
    void drop_event() { begin_ += record_length(event_length()); }

  private:
    static constexpr std::size_t kRecordHeader = 8;

    [[nodiscard]] static constexpr std::size_t record_length(std::size_t event_length) {
        return base::align_up(kRecordHeader + event_length, kRecordHeader);
    }
    [[nodiscard]] std::size_t event_length() const {
        return base::load_le<std::uint64_t>(buffer_.data(), begin_);
    }
    /// Returns where the next `length` bytes go.
    [[nodiscard]] std::byte* extend(std::size_t length);

    std::vector<std::byte> buffer_;
    std::size_t begin_ = 0;
    std::size_t end_ = 0;
};

}  // namespace fulmar::sequencer
