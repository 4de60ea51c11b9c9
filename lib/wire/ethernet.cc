#include "wire/ethernet.h"

#include "base/hex.h"

namespace fulmar::wire {

std::optional<MacAddress> parse_mac(std::string_view text) {
    constexpr std::size_t kTextLength = 17;
    if (text.size() != kTextLength) {
        return std::nullopt;
    }
    MacAddress mac;
    for (std::size_t i = 0; i < mac.bytes.size(); ++i) {
        const int high = base::hex_value(text[i * 3]);
        const int low = base::hex_value(text[i * 3 + 1]);
        if (high < 0 || low < 0 || (i > 0 && text[i * 3 - 1] != ':')) {
            return std::nullopt;
        }
        mac.bytes[i] = static_cast<std::uint8_t>(high * 16 + low);
    }
    return mac;
}

std::string to_string(const MacAddress& mac) {
    std::string text;
    for (const auto byte : mac.bytes) {
        if (!text.empty()) {
            text += ':';
        }
        base::append_hex(byte, text);
    }
    return text;
}

}  // namespace fulmar::wire
