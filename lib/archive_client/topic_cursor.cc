#include "archive_client/topic_cursor.h"

#include <array>
#include <charconv>

#include "archive/topic_messages.h"

namespace fulmar::archive_client {
namespace {

void append_hex(std::string& text, std::integral auto number, char end) {
    std::array<char, 20> digits{};
    text.append(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number, 16).ptr);
    text += end;
}

/// FNV-1a. A client links no CRC.
std::uint32_t check_of(std::string_view text) {
    std::uint32_t hash = 0x811c9dc5;
    for (const char c : text) {
        hash = (hash ^ static_cast<std::uint8_t>(c)) * 0x01000193;
    }
    return hash;
}

}  // namespace

std::string TopicCursor::text() const {
    if (topic_id == 0) {
        return "";
    }
    std::string text = witness != 0 ? "t2-" : "t1-";
    append_hex(text, topic_id, '-');
    append_hex(text, next_run, '-');
    if (witness != 0) {
        append_hex(text, witness, '-');
    }
    for (const auto& [run, position] : positions) {
        append_hex(text, run, '.');
        append_hex(text, position, '-');
    }
    append_hex(text, check_of(text), '-');
    text.pop_back();
    return text;
}

std::optional<TopicCursor> TopicCursor::parse(std::string_view text) {
    const std::size_t head = text.starts_with("t2-") ? 3 : 2;  // the numbers before the positions
    std::vector<std::int64_t> numbers;
    for (std::size_t at = 3; at < text.size();) {
        std::int64_t& number = numbers.emplace_back(-1);
        const char* end = std::from_chars(text.data() + at, text.data() + text.size(), number, 16).ptr;
        if (number < 0 || numbers.size() > 2 * archive::kOpenRunsMax + head + 1) {
            return std::nullopt;
        }
        at = static_cast<std::size_t>(end - text.data()) + 1;
    }
    if (numbers.size() <= head) {
        return std::nullopt;
    }
    TopicCursor cursor{static_cast<std::uint64_t>(numbers[0]), numbers[1], {},
        head == 3 ? static_cast<std::uint32_t>(numbers[2]) : 0};
    for (std::size_t i = head; i + 2 < numbers.size(); i += 2) {
        cursor.positions.emplace_back(numbers[i], numbers[i + 1]);
    }
    return cursor.text() == text ? std::optional(std::move(cursor)) : std::nullopt;
}

}  // namespace fulmar::archive_client
