#include "base/hex.h"

#include <array>
#include <cstddef>
#include <string>

#include <doctest/doctest.h>

TEST_CASE("hex: each byte becomes two digits in lower case") {
    const std::array bytes{std::byte{0x00}, std::byte{0x0a}, std::byte{0x9f}, std::byte{0xff}};
    CHECK(fulmar::base::to_hex(bytes) == "000a9fff");
    CHECK(fulmar::base::to_hex({}).empty());
}

TEST_CASE("hex: digits of either case have a value, and no other character has one") {
    std::string digits;
    for (int code = 0; code < 256; ++code) {
        if (const int value = fulmar::base::hex_value(static_cast<char>(code)); value >= 0) {
            digits += static_cast<char>(code);
            CHECK(value == std::stoi(digits.substr(digits.size() - 1), nullptr, 16));
        }
    }
    CHECK(digits == "0123456789ABCDEFabcdef");
    CHECK(fulmar::base::is_lower_hex("09af"));
    CHECK_FALSE(fulmar::base::is_lower_hex("09AF"));
}
