/// A writer's messages that are not durable yet, with their positions.
/// threads: one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <deque>
#include <memory>
#include <optional>
#include <span>

namespace fulmar::archive_client {

class Unconfirmed {
  public:
    /// In bytes of the stream. The memory is about as much.
    static constexpr std::int64_t kLengthMax = 32 << 20;

    struct Message {
        std::int64_t begin = 0;  ///< the end of the one before it
        std::int64_t end = 0;
        std::span<const std::byte> bytes;
    };

    /// The message follows the last one.
    void add(std::span<const std::byte> message, std::int64_t end) {
        const Head head{end, message.size()};
        if (chunks_.empty() || chunks_.back().used + sizeof head + message.size() > chunks_.back().capacity)
            [[unlikely]] {
            grow(sizeof head + message.size());
        }
        Chunk& chunk = chunks_.back();
        std::memcpy(chunk.bytes.get() + chunk.used, &head, sizeof head);
        std::copy(message.begin(), message.end(), chunk.bytes.get() + chunk.used + sizeof head);
        chunk.used += sizeof head + message.size();
        chunk.end = end_ = end;
    }
    /// Forgets the messages that end at or before the position.
    void confirm(std::int64_t position);
    /// Returns the first message that it has and that ends after the position. It is valid until the next
    /// change. Calls with rising positions are quick.
    [[nodiscard]] std::optional<Message> after(std::int64_t position);

  private:
    struct Head {
        std::int64_t end = 0;
        std::size_t length = 0;
    };
    struct Chunk {
        std::unique_ptr<std::byte[]> bytes;  // NOLINT(*-avoid-c-arrays): It is not to be zeroed.
        std::size_t capacity = 0;
        std::size_t used = 0;
        std::int64_t begin = 0;
        std::int64_t end = 0;
        std::size_t looked_at = 0;  // where the last search has stopped
        std::int64_t looked_begin = 0;
    };

    void grow(std::size_t length);

    std::deque<Chunk> chunks_;
    std::deque<Chunk> spare_;
    std::int64_t end_ = 0;
};

}  // namespace fulmar::archive_client
