/// Finds any event of a member's stored order by its index or its time. It divides the log into blocks of
/// equal length, bisects them, and keeps those that it has read.
/// threads: one owner.  owner: the events last as long as this object.
/// errors: error(), which stays. No further block is read then.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/fulmar/stored/stored_log.h"
#include "fulmar/application.h"

namespace fulmar::cli {

struct StoredEvent {
    static constexpr std::size_t kBytesMax = std::size_t{64} * 1024;

    std::uint64_t index = 0;
    std::int64_t time_ns = 0;
    std::string_view kind{};
    bool is_message = false;  ///< Only a message has the fields below.
    SourceId from = 0;
    SourceId to = 0;
    std::uint64_t cause = 0;  ///< 0: it answers nothing, or a timer has sent it
    std::size_t length = 0;
    std::string bytes{};  ///< bounds: the first kBytesMax
};

/// units: bytes
struct BlockLimits {
    std::int32_t block_length = 128 * 1024;
    /// One allowance. It counts the log that is read, and the memory of its events.
    std::int64_t bytes = std::int64_t{32} * 1024 * 1024;
    std::chrono::milliseconds time{200};
};

class OrderBlocks {
  public:
    /// `log` outlives it, and has no part in a ring.
    OrderBlocks(DirectoryLog& log, const BlockLimits& limits);

    /// Each of these returns null if the log has no such event.
    [[nodiscard]] const StoredEvent* newest();
    [[nodiscard]] const StoredEvent* at(std::uint64_t index);
    [[nodiscard]] const StoredEvent* first_since(std::int64_t time_ns);

    /// Begins a new allowance.
    void renew();
    /// Whether a read has exceeded the allowance, or has failed. A lookup is never broken off, so that every
    /// search makes progress. It reads at most twice as many blocks as a bisection.
    [[nodiscard]] bool is_spent() const { return is_spent_ || error_.has_value(); }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    /// It has the events of the entries that begin in it, or else those of the next entry that has any. So
    /// only the last blocks of a log are empty.
    struct Block {
        std::int64_t number = 0;
        std::vector<StoredEvent> events{};
    };

    /// Returns the first event whose `key` is at least `value`.
    template <class Key>
    [[nodiscard]] const StoredEvent* lower_bound(Key StoredEvent::*key, Key value);
    void read(std::int64_t number);

    DirectoryLog& log_;
    const BlockLimits limits_;
    const std::int64_t first_number_;
    const std::int64_t end_number_;
    std::vector<Block> blocks_;  // by number
    std::int64_t bytes_left_ = 0;
    std::chrono::steady_clock::time_point deadline_;
    bool is_spent_ = false;
    std::optional<Error> error_;
};

}  // namespace fulmar::cli
