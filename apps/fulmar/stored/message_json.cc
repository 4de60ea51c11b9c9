#include "apps/fulmar/stored/message_json.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <span>
#include <string_view>
#include <utility>

#include "base/hex.h"
#include "drivers/output/escapes.h"

namespace fulmar::cli {

namespace {

using PageJson = nlohmann::ordered_json;

constexpr std::size_t kPageContentsMax = std::size_t{1} << 20;
/// A message is decoded only if it is at most so many times as long as its room, which bounds the time.
constexpr std::size_t kDecodedPerRoom = 8;
/// JavaScript rounds larger numbers.
constexpr std::int64_t kExactNumberMax = (std::int64_t{1} << 53) - 1;

/// Returns at most `length` bytes, and splits no character of UTF-8.
std::string_view front_of_text(std::string_view text, std::size_t length) {
    for (int step = 0; step < 3 && length > 0 && length < text.size() && (text[length] & 0xC0) == 0x80;
         ++step) {
        --length;
    }
    return text.substr(0, length);
}

std::string with_escapes(std::string_view bytes) {
    std::string out;
    drivers::append_escaped(bytes, out);
    return out;
}

/// Whether it is printable UTF-8, which may have tabs and several lines.
bool is_readable_text(std::string_view bytes) {
    std::string line(bytes);
    std::ranges::replace_if(
        line, [](char each) { return each == '\t' || each == '\n' || each == '\r' || each == '\\'; }, ' ');
    return with_escapes(line) == line;
}

/// Copies decoded fields for a browser, until the room is used up.
class FieldCopy {
  public:
    explicit FieldCopy(std::size_t room) : room_(room) {}

    [[nodiscard]] bool is_cut() const { return is_cut_; }

    // NOLINTNEXTLINE(misc-no-recursion): the schema bounds the depth
    PageJson of(const PageJson& value) {
        if (value.is_string()) {
            return of_text(value.get_ref<const std::string&>());
        }
        if (!value.is_structured()) {
            const std::string digits = value.dump();
            use(digits.size());
            return is_exact(value) ? value : PageJson(digits);
        }
        PageJson copy = value.is_array() ? PageJson::array() : PageJson::object();
        for (auto part = value.begin(); part != value.end(); ++part) {
            if (room_ == 0) {
                is_cut_ = true;
                break;
            }
            use(value.is_array() ? 1 : part.key().size());
            PageJson made = of(*part);
            if (value.is_array()) {
                copy.push_back(std::move(made));
            } else {
                copy[part.key()] = std::move(made);
            }
        }
        return copy;
    }

  private:
    static bool is_exact(const PageJson& value) {
        if (value.is_number_unsigned()) {
            return value.get<std::uint64_t>() <= std::uint64_t{kExactNumberMax};
        }
        return !value.is_number_integer() || (value.get<std::int64_t>() >= -kExactNumberMax &&
                                                 value.get<std::int64_t>() <= kExactNumberMax);
    }

    std::string of_text(std::string_view text) {
        const std::string_view shown = front_of_text(text, room_);
        is_cut_ = is_cut_ || shown.size() < text.size();
        std::string copy = is_readable_text(shown) ? std::string(shown) : with_escapes(shown);
        use(std::max(copy.size(), text.size()));
        return copy;
    }

    void use(std::size_t length) { room_ -= std::min(room_, length); }

    std::size_t room_;
    bool is_cut_ = false;
};

struct ShownContent {
    std::string_view format;
    PageJson value;
    bool is_cut = false;
};

ShownContent shown_content(const StoredEvent& message, std::size_t room, OrderFormatter& formatter) {
    if (message.length == message.bytes.size() && message.length <= kDecodedPerRoom * room) {
        OrderEvent event;
        event.bytes = std::as_bytes(std::span(message.bytes));
        if (const OrderFormatter::Decoded decoded = formatter.decode(event); !decoded.fields.empty()) {
            FieldCopy copy(room);
            PageJson value{{"message", decoded.type}, {"fields", copy.of(formatter.fields_as_tree())}};
            return {"sbe", std::move(value), copy.is_cut()};
        }
    }
    if (const std::string_view text = front_of_text(message.bytes, room); is_readable_text(text)) {
        return {"text", std::string(text), text.size() < message.length};
    }
    std::string digits;
    base::append_hex(std::string_view(message.bytes).substr(0, room / 2), digits);
    return {"hex", std::move(digits), room / 2 < message.length};
}

PageJson null_if_zero(std::uint64_t index) {
    return index == 0 ? PageJson() : PageJson(index);
}

}  // namespace

std::string messages_json(const FoundMessages& found, SourceNames& names, OrderFormatter& formatter) {
    std::size_t count = 1;
    for (const auto& [index, thread] : found.threads) {
        count += 1 + thread.answers.size();
    }
    // The byte after the room tells whether the room ends within a character.
    const std::size_t room = std::min(kPageContentsMax / count, StoredEvent::kBytesMax - 1);
    const auto describe = [&](const StoredEvent& message) {
        ShownContent content = shown_content(message, room, formatter);
        return PageJson{{"index", message.index}, {"time_ns", message.time_ns},
            {"from", names.name_of(message.from)},
            {"to", message.to == kEverybody ? PageJson() : PageJson(names.name_of(message.to))},
            {"cause", null_if_zero(message.cause)}, {"length", message.length}, {"format", content.format},
            {"content", std::move(content.value)}, {"is_cut", content.is_cut},
            {"answers", PageJson::array()}};
    };
    PageJson messages = PageJson::array();
    for (auto each = found.threads.rbegin(); each != found.threads.rend(); ++each) {
        PageJson request = describe(*each->second.request);
        for (const auto& [index, answer] : each->second.answers) {
            request["answers"].push_back(describe(*answer));
        }
        messages.push_back(std::move(request));
    }
    const PageJson page{{"messages", std::move(messages)}, {"older", null_if_zero(found.older.value_or(0))},
        {"searched", {{"first", null_if_zero(found.first)}, {"last", null_if_zero(found.last)}}},
        {"note",
            found.notes.empty() ? PageJson() : PageJson(fmt::format("{}", fmt::join(found.notes, " ")))}};
    return page.dump(-1, ' ', false, PageJson::error_handler_t::replace);
}

}  // namespace fulmar::cli
