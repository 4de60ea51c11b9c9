#include "apps/fulmar/message_text.h"

#include <algorithm>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "apps/fulmar/command.h"
#include "base/hex.h"
#include "base/printable.h"

namespace fulmar::cli {

std::string printable(std::span<const std::byte> bytes) {
    return base::printable({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

void print_message(
    bool json, std::span<const std::byte> message, const Header& header, const std::string& cursor) {
    const std::string_view text(reinterpret_cast<const char*>(message.data()), message.size());
    if (json) {
        nlohmann::ordered_json line{{"session_id", header.session_id()}, {"stream_id", header.stream_id()},
            {"position", header.position()}, {"length", message.size()}, {"message", text}};
        // JSON has no place for bytes that are not UTF-8.
        if (std::ranges::any_of(message, [](std::byte each) { return each >= std::byte{0x80}; })) {
            line["hex"] = base::to_hex(message);
        }
        if (header.reserved_value() != 0) {
            line["reserved_value"] = header.reserved_value();
        }
        if (!cursor.empty()) {
            line["cursor"] = cursor;
        }
        print_json(line);
    } else {
        fmt::print("{}\n", printable(message));
        std::fflush(stdout);
    }
}

}  // namespace fulmar::cli
