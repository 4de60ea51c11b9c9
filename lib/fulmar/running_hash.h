/// An incremental hash of a collection, for Application::running_hash(). Update the hash with each change:
///
///     hash_.remove(account, balance);
///     balance += amount;
///     hash_.add(account, balance);
///
/// The value depends only on the entries, and not on their order. An entry may occur several times. If the
/// state has several tables, begin each entry with a number that identifies its table. If the order of
/// entries matters, make an entry's rank one of its fields.
///
/// The value is the same in every build and on every machine. It is the sum of the entries' hashes, modulo
/// 2^64. An entry's hash begins as kSeed, and mix() adds each 64-bit word to it. A number is one word, and a
/// negative one is in two's complement. Bytes are hashed as their length, followed by little-endian words,
/// the last one padded with zeros. The hash detects mistakes, but is not cryptographic.
/// threads: a value. Nothing is allocated.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <type_traits>

namespace fulmar {

/// A hash of a collection that is updated with each change, as fulmar/running_hash.h describes.
class RunningHash {
  public:
    /// Adds an entry, whose fields are the arguments. Each is an integer, an enum, a text or a span of bytes.
    template <class... Fields>
    constexpr void add(const Fields&... entry) {
        sum_ += hash_of(entry...);
    }
    /// Removes an entry. The arguments must have the values with which it was added.
    template <class... Fields>
    constexpr void remove(const Fields&... entry) {
        sum_ -= hash_of(entry...);
    }
    /// The hash of all entries. It is 0 if there are none.
    [[nodiscard]] constexpr std::uint64_t value() const { return sum_; }

  private:
    friend struct RunningHashSteps;  // The C library exports the private steps as separate functions.

    static constexpr std::uint64_t kSeed = 0x6a09'e667'f3bc'c908;

    [[nodiscard]] static constexpr std::uint64_t mix(std::uint64_t hash, std::uint64_t word) {
        hash = (hash ^ word) * 0x9e37'79b9'7f4a'7c15;
        hash = (hash ^ hash >> 32) * 0xd6e8'feb8'6659'fd93;
        return hash ^ hash >> 29;
    }
    template <class... Fields>
    [[nodiscard]] static constexpr std::uint64_t hash_of(const Fields&... entry) {
        std::uint64_t hash = kSeed;
        ((hash = with(hash, entry)), ...);
        return hash;
    }
    template <class Field>
    [[nodiscard]] static constexpr std::uint64_t with(std::uint64_t hash, const Field& field) {
        if constexpr (std::is_enum_v<Field>) {
            return with(hash, static_cast<std::underlying_type_t<Field>>(field));
        } else if constexpr (std::is_same_v<Field, char>) {  // The sign of char differs between machines.
            return mix(hash, static_cast<unsigned char>(field));
        } else if constexpr (std::is_integral_v<Field> && sizeof(Field) <= sizeof hash) {
            return mix(hash, static_cast<std::uint64_t>(field));
        } else if constexpr (std::is_convertible_v<const Field&, std::string_view>) {
            return with_bytes(hash, std::string_view(field));
        } else {
            static_assert(std::is_convertible_v<const Field&, std::span<const std::byte>>,
                "give a struct's fields one by one, and a floating-point number through std::bit_cast");
            return with_bytes(hash, std::span<const std::byte>(field));
        }
    }
    template <class Bytes>
    [[nodiscard]] static constexpr std::uint64_t with_bytes(std::uint64_t hash, Bytes bytes) {
        hash = mix(hash, bytes.size());
        for (std::size_t at = 0; at < bytes.size(); at += sizeof hash) {
            std::uint64_t word = 0;
            for (std::size_t i = 0; i < sizeof word && at + i < bytes.size(); ++i) {
                word |= std::uint64_t{static_cast<unsigned char>(bytes[at + i])} << 8 * i;
            }
            hash = mix(hash, word);
        }
        return hash;
    }

    std::uint64_t sum_ = 0;
};

}  // namespace fulmar
