/// Collects messages, and shows them to a C program as an array.
/// threads: one. It allocates only when it holds more than ever before.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "drivers/bindings/c/errors.h"
#include "fulmar/application.h"
#include "fulmar/bookmark.h"
#include "fulmar/c.h"

namespace fulmar::c {

/// Its data are those of `message`.
[[nodiscard]] inline fulmar_message to_c(const Sequenced& message, fulmar_kind kind = FULMAR_MESSAGE) {
    static constexpr std::uint8_t kNothing = 0;
    const auto* data = reinterpret_cast<const std::uint8_t*>(message.bytes.data());
    return {.size = sizeof(fulmar_message),
        .data = data != nullptr ? data : &kNothing,
        .length = message.bytes.size(),
        .index = message.index,
        .time_ns = message.time_ns,
        .cause = message.cause,
        .sequence = message.sequence,
        .source = message.from,
        .to = message.to,
        .kind = static_cast<std::uint8_t>(kind)};
}

[[nodiscard]] inline fulmar_bookmark to_c(const Bookmark& place) {
    return {{place.history_high, place.history_low, place.index, place.epoch,
        static_cast<std::uint64_t>(place.term)}};
}

[[nodiscard]] inline Bookmark from_c(const fulmar_bookmark& place) {
    const auto& [high, low, index, epoch, term] = place.opaque;
    return {high, low, index, static_cast<std::uint32_t>(epoch), static_cast<std::int64_t>(term)};
}

/// Sets a poll's result to an empty batch, which it stays if the poll fails.
inline const fulmar_batch*& empty_batch(const fulmar_batch** batch) {
    static constexpr fulmar_batch kEmpty{sizeof(fulmar_batch), 0, nullptr};
    return result(batch) = &kEmpty;
}

class Batch {
  public:
    /// Copies the message with its data. Either all messages of a batch have a bookmark, or none.
    fulmar_message& add(const fulmar_message& message, const Bookmark* place = nullptr) {
        next_.bytes.insert(next_.bytes.end(), message.data, message.data + message.length);
        if (place != nullptr) {
            next_.places.push_back(to_c(*place));
        }
        return next_.messages.emplace_back(message);
    }
    void add_notice(std::string_view line, const Bookmark* place = nullptr) {
        (void)add(to_c({.bytes = std::as_bytes(std::span(line))}, FULMAR_NOTICE), place);
    }

    [[nodiscard]] bool is_empty() const { return next_.messages.empty(); }
    /// units: bytes
    [[nodiscard]] std::size_t memory() const {
        return next_.bytes.size() + next_.messages.size() * sizeof(fulmar_message);
    }

    /// Shows what was added since the last call. That stays valid until the next one.
    [[nodiscard]] const fulmar_batch& show();

  private:
    struct Store {
        std::vector<fulmar_message> messages;
        std::vector<fulmar_bookmark> places;
        std::vector<std::uint8_t> bytes;
    };

    Store next_;
    Store shown_;
    std::vector<const fulmar_message*> pointers_;
    fulmar_batch batch_{};
};

}  // namespace fulmar::c
