/// Walks the bytes of one message that only its schema describes, and calls a visitor for each part.
/// The sender's version counts: fields it did not know yet are absent, what it knows beyond us is skipped.
/// Groups or data that a newer version put behind ours are not seen, so the length of such a message is a
/// lower bound. units: lengths and positions in bytes.  threads: pure; the visitor runs on the caller's
/// thread. Does not allocate. errors: values naming the part and why; nothing is read beyond the span.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "fulmar/result.h"
#include "fulmar/sbe/resolved_schema.h"

namespace fulmar::sbe {

/// The most entries without bytes that one message may have, since its length does not limit them.
inline constexpr std::uint64_t kEmptyEntriesMax = 65534;

/// The values of a message's header.
struct HeaderValues {
    std::uint64_t block_length = 0;  ///< of the fixed block
    std::uint64_t template_id = 0;   ///< identifies the message's type
    std::uint64_t schema_id = 0;     ///< identifies the schema
    std::uint64_t version = 0;       ///< of the sender's schema
};

/// One field or member in the bytes of a message.
class FieldValue {
  public:
    /// Views an element of a block.
    FieldValue(const Element& element, const std::byte* block, ir::ByteOrder byte_order)
        : element_(element), bytes_(block), byte_order_(byte_order) {}

    /// The field's layout.
    [[nodiscard]] const Element& element() const { return element_; }
    /// The field's name.
    [[nodiscard]] std::string_view name() const { return element_.named->name; }
    /// The sender's version did not have it yet; then nothing else may be asked for.
    [[nodiscard]] bool is_absent() const { return bytes_ == nullptr; }
    /// Optional, and the null value. Of an array of char the first one decides for all.
    [[nodiscard]] bool is_null(std::uint32_t index = 0) const;
    /// The number of elements of an array, and otherwise 1.
    [[nodiscard]] std::uint32_t length() const { return element_.length; }
    /// A number of the primitive's kind, or the text of a constant. A set is its bits.
    [[nodiscard]] ir::Value value(std::uint32_t index = 0) const;
    /// Of char: up to the first zero.
    [[nodiscard]] std::string_view text() const;
    /// Of an enum: null when the schema does not know the value.
    [[nodiscard]] const ir::EnumValue* enumerator() const;

  private:
    const Element& element_;
    const std::byte* bytes_;  // of the block; of the message for a constant outside any
    ir::ByteOrder byte_order_;
};

/// Receives the parts of a message from walk(), in order.
class Visitor {
  public:
    virtual ~Visitor() = default;

    /// Called first.
    virtual void on_message_begin(const BlockLayout& message, const HeaderValues& header) = 0;
    /// Called last, if the whole message is valid.
    virtual void on_message_end() = 0;
    /// Receives each field or member that is not a composite, and each absent composite.
    virtual void on_value(const FieldValue& value) = 0;
    /// Called before a composite's members.
    virtual void on_composite_begin(const Element& composite) = 0;
    /// Called after a composite's members.
    virtual void on_composite_end() = 0;
    /// Called before a group's entries. An absent group has none.
    virtual void on_group_begin(const GroupLayout& group, std::uint64_t count) = 0;
    /// Called before each entry of a group.
    virtual void on_entry_begin() = 0;
    /// Called after each entry of a group.
    virtual void on_entry_end() = 0;
    /// Called after a group's entries.
    virtual void on_group_end() = 0;
    /// Receives variable-length data.
    virtual void on_data(const DataLayout& data, std::span<const std::byte> bytes) = 0;
    /// Called for data that the sender's version does not have.
    virtual void on_absent_data(const DataLayout& data) = 0;
};

/// Why walk() has refused a message.
enum class WalkFault : std::uint8_t {
    kHeaderTruncated,  ///< the header reaches past the end
    kSchemaId,         ///< the message belongs to another schema
    kTemplateId,       ///< the schema has no such template
    kBlockTruncated,   ///< a block reaches past the end
    kBlockTooShort,    ///< for a field that its version has
    kGroupTruncated,   ///< a group's header reaches past the end
    kGroupCount,       ///< a group counts more entries than fit
    kEmptyEntries,     ///< there are more than kEmptyEntriesMax entries without bytes
    kDataTruncated,    ///< a data reaches past the end
};

/// The first fault that walk() has found.
struct WalkError {
    WalkFault fault = WalkFault::kHeaderTruncated;  ///< what is wrong
    std::string_view name;       ///< of message, field, group or data; lives as long as the schema
    std::uint64_t position = 0;  ///< in the message, where the trouble is
    std::uint64_t found = 0;     ///< the length, count or id that was read
    std::uint64_t limit = 0;     ///< what there is room for, or what it should have been

    /// Describes the fault in one line, such as "data 'text' at 34: 900 bytes, but only 12 are left".
    [[nodiscard]] std::string text() const;
};

/// Visits a message, and returns its length with the header. All that was visited before an error is valid.
[[nodiscard]] fulmar::Result<std::size_t, WalkError> walk(
    const ResolvedSchema& schema, std::span<const std::byte> message, Visitor& visitor);

}  // namespace fulmar::sbe
