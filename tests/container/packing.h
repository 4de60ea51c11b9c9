/// The stand-in packs its messages by hand, so that a mistake in the product's declarations shows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/assert.h"
#include "base/bytes.h"

namespace fulmar::container {

using View = std::span<const std::byte>;
using Message = std::vector<std::byte>;

template <class... Numbers>
void put(Message& to, Numbers... numbers) {
    const auto put_one = [&to](auto number) {
        to.resize(to.size() + sizeof number);
        base::store_le(to.data(), to.size() - sizeof number, number);
    };
    (put_one(numbers), ...);
}

inline Message with_bytes(Message message, View bytes) {
    message.insert(message.end(), bytes.begin(), bytes.end());
    return message;
}

inline Message with_text(Message message, std::string_view text) {
    put(message, static_cast<std::int32_t>(text.size()));
    return with_bytes(std::move(message), std::as_bytes(std::span(text)));
}

template <std::uint16_t kSchema, std::uint16_t kVersion, class... Fields>
Message message_of(std::uint16_t id, Fields... fields) {
    Message message;
    put(message, static_cast<std::uint16_t>((sizeof fields + ...)), id, kSchema, kVersion, fields...);
    return message;
}
Message to_member(std::uint16_t id, auto... fields) {
    return message_of<111, 17>(id, fields...);
}
Message to_archive(std::uint16_t id, auto... fields) {
    return message_of<101, 14>(id, fields...);
}

template <class T = std::int64_t>
T at(View bytes, std::size_t offset) {
    FULMAR_ASSERT(offset + sizeof(T) <= bytes.size(), "a message has its fields");
    return base::load_le<T>(bytes.data(), offset);
}

inline std::string text_at(View bytes, std::size_t offset) {
    return {reinterpret_cast<const char*>(bytes.data()) + offset + 4, at<std::uint32_t>(bytes, offset)};
}

}  // namespace fulmar::container
