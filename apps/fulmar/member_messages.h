/// Reads the whole messages of the log in a member's directory. It is a job for ArchiveStorage::run.
/// threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "apps/fulmar/member_log.h"

namespace fulmar::cli {

class MemberMessages {
  public:
    struct Taker {
        /// `begin` is the end of the message before.
        std::function<void(std::span<const std::byte> message, std::int64_t begin)> take;
        std::function<bool()> wants_more;
        /// It is called after each block. Reading ends if it returns false.
        std::function<bool(std::int64_t position)> on_progress{};
    };

    /// `tail` outlives it.
    MemberMessages(archive::StorageHub& hub, const cluster::FrameReader::Subject& subject,
        const cluster::RingTail& tail, std::int64_t end, Taker taker)
        : reader_(hub, subject, tail), end_(end), taker_(std::move(taker)), begin_(subject.position) {}

    void poll(Instant now);
    [[nodiscard]] bool is_done() const { return is_done_; }
    [[nodiscard]] const std::optional<Error>& error() const { return reader_.error(); }

  private:
    void take(std::span<const std::byte> frame);

    MemberFrames reader_;
    const std::int64_t end_;
    const Taker taker_;
    std::int64_t begin_;  // of the next message
    std::vector<std::byte> fragments_;
    bool is_stopped_ = false;
    bool is_done_ = false;
};

}  // namespace fulmar::cli
