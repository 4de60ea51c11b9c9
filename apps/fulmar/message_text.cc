#include "apps/fulmar/message_text.h"

#include <algorithm>

#include "base/printable.h"
#include "drivers/output/json_text.h"

namespace fulmar::cli {

std::string printable(std::span<const std::byte> bytes) {
    return base::printable({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

void print_message(LineOutput& output, bool json, std::span<const std::byte> message, const Header& header,
    std::string_view cursor) {
    const std::string_view text(reinterpret_cast<const char*>(message.data()), message.size());
    if (!json) {
        base::append_printable(text, output.text());
        return output.end_line();
    }
    drivers::JsonText line(output.text());
    line.raw('{');
    line.key("session_id").number(header.session_id());
    line.key("stream_id").number(header.stream_id());
    line.key("position").number(header.position());
    line.key("length").number(message.size());
    line.key("message").text(text);
    // JSON has no place for bytes that are not UTF-8.
    if (std::ranges::any_of(message.subspan(base::plain_length(text)),
            [](std::byte each) { return each >= std::byte{0x80}; })) {
        line.key("hex").hex(text);
    }
    if (header.reserved_value() != 0) {
        line.key("reserved_value").number(header.reserved_value());
    }
    if (!cursor.empty()) {
        line.key("cursor").text(cursor);
    }
    line.raw('}');
    output.end_line();
}

}  // namespace fulmar::cli
