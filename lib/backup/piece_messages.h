/// Iterates over the messages in the exact bytes of a part of the log, and puts fragments together.
/// threads: one owner.  errors: error(), which stays.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "fulmar/error.h"
#include "wire/message_assembler.h"

namespace fulmar::backup {

struct LogMessage {
    /// The end of the message before it. Padding that precedes it belongs to it.
    std::int64_t begin = 0;
    std::int64_t end = 0;
    std::span<const std::byte> bytes{};   ///< the message
    std::span<const std::byte> frames{};  ///< the log from `begin` to `end`, one byte for each position
};

class PieceMessages {
  public:
    PieceMessages() = default;
    /// `frames` begin at `position` and hold whole messages. They stay valid while this object is used.
    PieceMessages(std::int64_t position, std::span<const std::byte> frames)
        : position_(position), rest_(frames) {}

    /// Returns nothing at the end or at an error. The message's bytes end with the next call.
    [[nodiscard]] std::optional<LogMessage> next();
    /// Returns the end of the last message.
    [[nodiscard]] std::int64_t position() const { return position_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    std::nullopt_t fail(std::size_t offset, const char* what);

    std::int64_t position_ = 0;
    std::span<const std::byte> rest_;
    wire::MessageAssembler assembler_;
    std::optional<Error> error_;
};

}  // namespace fulmar::backup
