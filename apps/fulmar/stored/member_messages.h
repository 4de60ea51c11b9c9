/// Reads the whole messages of the log in a member's directory. It is a job for ArchiveStorage::run.
/// threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <utility>

#include "apps/fulmar/stored/member_log.h"
#include "wire/message_assembler.h"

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
        : reader_(hub, subject, tail), end_(end), taker_(std::move(taker)), from_(subject.position) {}

    void poll(Instant now);
    [[nodiscard]] bool is_done() const { return is_done_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_ ? error_ : reader_.error(); }

  private:
    MemberFrames reader_;
    const std::int64_t end_;
    const Taker taker_;
    const std::int64_t from_;     // A purged log may begin with stray fragments, which make an empty message.
    std::int64_t begin_ = from_;  // of the next message
    wire::MessageAssembler assembler_;
    std::optional<Error> error_;
    bool is_stopped_ = false;
    bool is_done_ = false;
};

}  // namespace fulmar::cli
