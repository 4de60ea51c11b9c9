/// archive_client::TopicCursor::parse over any text: a cursor has one spelling and no negative number, and
/// one that is cut short is refused.
#include <array>
#include <charconv>
#include <string>

#include "archive/topic_messages.h"
#include "archive_client/topic_cursor.h"
#include "fuzz.h"

namespace topic_cursor_fuzz {
namespace {

using fulmar::archive_client::TopicCursor;

/// Appends the check that fits, which random bytes never have.
std::string sealed(std::string_view text) {
    std::uint32_t hash = 0x811c9dc5;
    for (const char c : text) {
        hash = (hash ^ static_cast<std::uint8_t>(c)) * 0x01000193;
    }
    std::array<char, 8> digits{};
    return std::string(text).append(
        digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), hash, 16).ptr);
}

void check(std::string_view text) {
    const std::optional<TopicCursor> cursor = TopicCursor::parse(text);
    if (!cursor) {
        return;
    }
    FUZZ_CHECK(cursor->text() == text && TopicCursor::has_prefix(text));
    FUZZ_CHECK(cursor->topic_id != 0 && cursor->next_run >= 0);
    FUZZ_CHECK(cursor->positions.size() <= fulmar::archive::kOpenRunsMax);
    for (const auto& [run, position] : cursor->positions) {
        FUZZ_CHECK(run >= 0 && position >= 0);
    }
    FUZZ_CHECK(!TopicCursor::parse(text.substr(0, text.size() - 1)));
}

}  // namespace

FUZZ_TARGET(topic_cursor)(const std::uint8_t* data, std::size_t size) {
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    check(text);
    check(sealed(text));
    return 0;
}

}  // namespace topic_cursor_fuzz
