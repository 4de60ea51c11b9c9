/// Keeps what was lately addressed to gateways, and what was lately published, once in memory
/// (lib/decisions/0148). Every member does that, so a new leader can fill short gaps without its files.
/// threads: the member's thread. Memory is taken when the first event is kept.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace fulmar::sequencer {

/// The last bytes of an endless stream. An offset counts from the stream's beginning.
class RecentBytes {
  public:
    /// capacity: a power of two.
    explicit RecentBytes(std::size_t capacity) : capacity_(capacity) {}

    [[nodiscard]] std::uint64_t end() const { return end_; }
    [[nodiscard]] bool has(std::uint64_t offset) const {
        return offset <= end_ && end_ - offset <= capacity_;
    }
    void add(std::span<const std::byte> bytes);
    /// Returns the bytes from `offset` on. They are fewer than `length` where the memory wraps around.
    [[nodiscard]] std::span<const std::byte> at(std::uint64_t offset, std::size_t length) const;
    void copy(std::uint64_t offset, std::span<std::byte> to) const;

  private:
    const std::size_t capacity_;
    std::unique_ptr<std::byte[]> memory_;
    std::uint64_t end_ = 0;
};

class RecentInboxes {
  public:
    /// The newest event of one gateway. Each event names the one before it.
    struct Link {
        std::uint64_t index = 0;
        std::uint64_t offset = UINT64_MAX;  ///< That value means that the event was not kept.
    };
    struct Event {
        std::uint64_t published = 0;  ///< published().end() when it was added
        std::uint64_t offset = 0;
        std::size_t length = 0;
    };

    explicit RecentInboxes(std::int32_t log_term_length);

    /// Keeps a gateway's event, which consists of both parts and ends at `index`.
    void address(
        Link& newest, std::uint64_t index, std::span<const std::byte> head, std::span<const std::byte> rest);
    /// Returns a gateway's events after an index, the newest first, or nothing if one of them is not kept.
    [[nodiscard]] std::optional<std::vector<Event>> addressed_after(Link newest, std::uint64_t index) const;
    [[nodiscard]] const RecentBytes& addressed() const { return addressed_; }

    /// before: the last index that was published before this event.
    void publish(std::uint64_t before, std::span<const std::byte> head, std::span<const std::byte> rest);
    /// Returns an offset at or shortly before the first event after an index, or nothing if that is not kept.
    [[nodiscard]] std::optional<std::uint64_t> published_after(std::uint64_t index) const;
    /// The records of an InboxQueue, as they travel.
    [[nodiscard]] const RecentBytes& published() const { return published_; }

  private:
    struct Header {
        Link previous;
        std::uint64_t published = 0;
        std::uint64_t length = 0;
    };

    RecentBytes addressed_;
    RecentBytes published_;
    std::vector<Link> marks_;  ///< Some offsets of published_, each with the last index before it.
};

}  // namespace fulmar::sequencer
