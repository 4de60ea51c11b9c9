/// The errors of decoding and encoding. They need no allocation.
/// threads: values, no sharing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>
#include <type_traits>

namespace fulmar::sbe {

/// Why bytes cannot be decoded, or a message cannot be encoded.
enum class Fault : std::uint8_t {
    kNone,  ///< no fault
    // decoding
    kHeaderPastEnd,       ///< the message's header reaches past the end
    kWrongSchema,         ///< the message belongs to another schema
    kWrongTemplate,       ///< the message has another template id
    kBlockTooShort,       ///< the block is shorter than its version needs
    kBlockPastEnd,        ///< the block reaches past the end
    kGroupHeaderPastEnd,  ///< a group's header reaches past the end
    kGroupBlockTooShort,  ///< a group's elements are shorter than their version needs
    kGroupPastEnd,        ///< a group's elements reach past the end
    kGroupWithoutBytes,   ///< a group counts elements that occupy no bytes
    kDataLengthPastEnd,   ///< the length of a data reaches past the end
    kDataPastEnd,         ///< a data reaches past the end
    // encoding
    kBufferTooSmall,   ///< the message does not fit into the buffer
    kOutOfOrder,       ///< a part was written after one that follows it
    kTooManyElements,  ///< a group has more elements than its header can count
    kDataTooLong,      ///< a data is longer than its length field allows
    kTextTooLong,      ///< a text is longer than its field
};

/// Describes a fault.
[[nodiscard]] constexpr std::string_view to_string(Fault fault) {
    switch (fault) {
        case Fault::kNone: return "no fault";
        case Fault::kHeaderPastEnd: return "message header reaches past the end";
        case Fault::kWrongSchema: return "message is of another schema";
        case Fault::kWrongTemplate: return "message is of another template";
        case Fault::kBlockTooShort: return "block is shorter than its version needs";
        case Fault::kBlockPastEnd: return "block reaches past the end";
        case Fault::kGroupHeaderPastEnd: return "group header reaches past the end";
        case Fault::kGroupBlockTooShort: return "group elements are shorter than their version needs";
        case Fault::kGroupPastEnd: return "group elements reach past the end";
        case Fault::kGroupWithoutBytes: return "group counts elements that occupy no bytes";
        case Fault::kDataLengthPastEnd: return "length of data reaches past the end";
        case Fault::kDataPastEnd: return "data reaches past the end";
        case Fault::kBufferTooSmall: return "buffer is too small";
        case Fault::kOutOfOrder: return "written after what follows it in the message";
        case Fault::kTooManyElements: return "group holds more elements than its header can count";
        case Fault::kDataTooLong: return "data is longer than its length field can say";
        case Fault::kTextTooLong: return "text is longer than its field";
    }
    return "?";
}

/// The first fault met: what, in which member, where, and by how much.
struct Error {
    Fault fault = Fault::kNone;  ///< what is wrong
    /// The member that is at fault: a field, group or data; the message itself for its header and block.
    std::string_view member{};
    /// The innermost group that holds the member. It is empty at the top level.
    std::string_view group{};
    std::uint64_t element = 0;  ///< which element of that group, from 0
    /// Bytes from the start of the span to what is at fault.
    std::uint64_t offset = 0;
    /// What was found: bytes, an id or a count, depending on the fault.
    std::uint64_t have = 0;
    std::uint64_t need = 0;  ///< what was required, in the same unit

    /// Whether there is a fault.
    explicit operator bool() const { return fault != Fault::kNone; }
};

/// A T, or the Error why there is none. T is a view: cheap to copy, nothing to destroy.
/// errors: reading the value of a failed one stops the process.
template <class T>
class [[nodiscard]] Result {
    static_assert(std::is_trivially_copyable_v<T>);

  public:
    /// Holds a value.
    constexpr Result(const T& value) : value_(value), has_value_(true) {}
    /// Holds an error.
    constexpr Result(const Error& error) : error_(error), has_value_(false) {}

    /// Whether it holds a value.
    [[nodiscard]] constexpr bool has_value() const { return has_value_; }
    /// The same as has_value().
    constexpr explicit operator bool() const { return has_value_; }
    /// The same as value().
    [[nodiscard]] constexpr const T& operator*() const {
        check(has_value_);
        return value_;
    }
    /// Accesses a member of value().
    constexpr const T* operator->() const { return &**this; }
    /// Returns the value. If there is none, it stops the process.
    [[nodiscard]] constexpr const T& value() const { return **this; }
    /// Returns the error of a failed result.
    [[nodiscard]] constexpr const Error& error() const {
        check(!has_value_);
        return error_;
    }

  private:
    static constexpr void check(bool right_side) {
        if (!right_side) [[unlikely]] {
            std::abort();
        }
    }

    union {
        T value_;
        Error error_;
    };
    bool has_value_;
};

}  // namespace fulmar::sbe
