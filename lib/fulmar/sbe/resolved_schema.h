/// A schema that was checked and laid out. It says where each field is, how long each block is, and what each
/// type's name stands for. Code that reads messages by their schema may rely on its being valid.
/// units: lengths and offsets in bytes.
/// threads: read-only once it is made.
/// source: SBE 1.0, message schema and field encoding.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "fulmar/result.h"
#include "fulmar/sbe/ir.h"

namespace fulmar::sbe {

inline constexpr std::uint32_t kNestingMax = 16;  ///< groups in groups, composites in composites
inline constexpr std::uint32_t kBlockLengthMax = 16 * 1024 * 1024;  ///< the longest fixed block
/// The most fields of a block, counting all members of its composites.
inline constexpr std::uint32_t kBlockElementsMax = 4096;
/// The most fields of a whole schema and its types, counted in the same way.
inline constexpr std::uint32_t kSchemaElementsMax = 512 * 1024;

/// An integer of a header.
struct IntegerAt {
    std::uint32_t offset = 0;                          ///< from the header's start
    ir::Primitive primitive = ir::Primitive::kUint16;  ///< its type
    std::optional<ir::Value> constant;                 ///< instead of bytes
};

/// The kind of an element's type.
enum class ElementKind : std::uint8_t {
    kEncoding,  ///< a primitive, or an array of one
    kEnum,      ///< an enumeration
    kSet,       ///< a set of bits
    kComposite  ///< a composite
};

/// A field of a block or a member of a composite, at its place. The pointers lead into the schema.
struct Element {
    const ir::Named* named = nullptr;                 ///< the field's or member's name
    ElementKind kind = ElementKind::kEncoding;        ///< the kind of its type
    const ir::Encoding* encoding = nullptr;           ///< null when a primitive's name is all there is
    const ir::Enum* enumeration = nullptr;            ///< of kEnum
    const ir::Set* set = nullptr;                     ///< of kSet
    ir::Presence presence = ir::Presence::kRequired;  ///< whether messages carry it
    ir::Primitive primitive = ir::Primitive::kUint8;  ///< how it is encoded
    std::uint32_t length = 1;                         ///< elements of an array
    std::uint32_t offset = 0;         ///< from the begin of the block, through all composites around it
    std::uint32_t size = 0;           ///< 0 of a constant
    std::uint32_t since_version = 0;  ///< of a field; a composite's members come with it, whatever theirs is
    ir::Value null_value;             ///< counts when presence is optional
    std::optional<ir::Value> constant;  ///< of presence constant
    std::vector<Element> members;       ///< of kComposite
};

/// Where the header before each message has its values.
struct HeaderLayout {
    IntegerAt block_length;       ///< the length of the fixed block
    IntegerAt template_id;        ///< identifies the message's type
    IntegerAt schema_id;          ///< identifies the schema
    IntegerAt version;            ///< the sender's version
    std::uint32_t size = 0;       ///< of the whole header
    std::vector<Element> others;  ///< the members beside those four
};

/// The layout of variable-length data.
struct DataLayout {
    const ir::Data* named = nullptr;         ///< its declaration
    const ir::Encoding* var_data = nullptr;  ///< the encoding of its bytes
    IntegerAt length;                        ///< where its length is
    std::uint32_t header_size = 0;           ///< the bytes follow after it
};

struct GroupLayout;

/// The layout of a message, or of an entry of a group.
struct BlockLayout {
    const ir::Block* named = nullptr;  ///< its declaration
    std::uint32_t block_length = 0;    ///< of the fixed block
    std::vector<Element> fields;       ///< the members of the fixed block
    std::vector<GroupLayout> groups;   ///< they follow the block
    std::vector<DataLayout> data;      ///< they follow the groups
};

/// The layout of a group.
struct GroupLayout : BlockLayout {
    IntegerAt entry_length;         ///< where its header has an entry's length
    IntegerAt entry_count;          ///< where its header has the number of entries
    std::uint32_t header_size = 0;  ///< the entries follow after it
};

/// A valid schema with the layout of its messages.
class ResolvedSchema {
  public:
    /// Checks a schema, and lays it out.
    /// errors: kGeneric, which names the element and its fault, and the file and line if there are any.
    [[nodiscard]] static fulmar::Result<ResolvedSchema> resolve(ir::Schema schema);

    /// The schema as it was declared.
    [[nodiscard]] const ir::Schema& schema() const { return *schema_; }
    /// The layout of the messages' header.
    [[nodiscard]] const HeaderLayout& header() const { return header_; }
    /// The layouts of the messages, in the schema's order.
    [[nodiscard]] const std::vector<BlockLayout>& messages() const { return messages_; }
    /// Returns a message's layout, or null if the schema has no such template.
    [[nodiscard]] const BlockLayout* message(std::uint64_t template_id) const;

  private:
    friend class Resolver;
    ResolvedSchema() = default;

    std::unique_ptr<const ir::Schema> schema_;  // on the heap, so that pointers into it outlive a move
    HeaderLayout header_;
    std::vector<BlockLayout> messages_;
    std::unordered_map<std::uint64_t, std::size_t> index_by_id_;
};

}  // namespace fulmar::sbe
