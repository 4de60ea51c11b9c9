/// Values that stand in a message's description: names, constants, null values.
/// They are structural types without pointers, so they can be template arguments.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>

namespace fulmar::sbe {

/// The name of a message, field, type or choice, as it stands in the schema: `Field<"price", 4, Decimal>`.
template <std::size_t kSize>
struct Name {
    char text[kSize]{};  ///< with the terminating NUL

    /// Takes a string literal.
    consteval Name(const char (&literal)[kSize]) {
        for (std::size_t i = 0; i < kSize; ++i) {
            text[i] = literal[i];
        }
    }
    /// The name without its NUL.
    [[nodiscard]] constexpr std::string_view view() const { return {text, kSize - 1}; }
};

/// A value written into a description: an integer, a floating-point number, an enumerator or a short text.
/// 64-bit patterns are kept whole: `bits` is the integer itself, or the bits of the double.
struct Literal {
    /// What a literal holds.
    enum class Kind : std::uint8_t {
        kNone,      ///< nothing
        kSigned,    ///< a signed integer
        kUnsigned,  ///< an unsigned integer
        kReal,      ///< a floating-point number
        kText       ///< a text
    };
    static constexpr std::size_t kMaxText = 47;  ///< the longest text, in bytes

    Kind kind = Kind::kNone;    ///< what it holds
    std::uint8_t length = 0;    ///< of the text
    std::uint64_t bits = 0;     ///< of a number
    char text[kMaxText + 1]{};  ///< of kText

    constexpr Literal() = default;

    /// Takes a number or an enumerator.
    template <class T>
    requires(std::is_arithmetic_v<T> || std::is_enum_v<T>) consteval Literal(T value) {
        if constexpr (std::is_floating_point_v<T>) {
            kind = Kind::kReal;
            bits = std::bit_cast<std::uint64_t>(static_cast<double>(value));
        } else if constexpr (std::is_enum_v<T>) {
            *this = Literal(static_cast<std::underlying_type_t<T>>(value));
        } else {
            kind = std::is_signed_v<T> ? Kind::kSigned : Kind::kUnsigned;
            bits = static_cast<std::uint64_t>(value);  // NOLINT(bugprone-signed-char-misuse): keeps the sign
        }
    }

    /// Takes a string literal.
    template <std::size_t kSize>
    consteval Literal(const char (&literal)[kSize])
        : kind(Kind::kText), length(static_cast<std::uint8_t>(kSize - 1)) {
        static_assert(kSize - 1 <= kMaxText, "a constant text holds at most Literal::kMaxText characters");
        for (std::size_t i = 0; i + 1 < kSize; ++i) {
            text[i] = literal[i];
        }
    }

    /// Whether it holds a value.
    [[nodiscard]] constexpr bool given() const { return kind != Kind::kNone; }
    /// The text.
    [[nodiscard]] constexpr std::string_view view() const { return {text, length}; }

    /// The value as a field's element type.
    template <class T>
    [[nodiscard]] constexpr T as() const {
        if (kind == Kind::kReal) {
            return static_cast<T>(std::bit_cast<double>(bits));
        }
        if (kind == Kind::kSigned) {
            return static_cast<T>(static_cast<std::int64_t>(bits));
        }
        return static_cast<T>(bits);
    }

    constexpr bool operator==(const Literal&) const = default;
};

}  // namespace fulmar::sbe
