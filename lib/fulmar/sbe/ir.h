/// A message schema as plain values: what a schema XML says, and what a C++ description says when asked. SBE
/// calls it the intermediate representation. It holds what was declared and no more: an offset, a block's
/// length or a null value that nobody wrote is absent here; what follows from it is in resolved_schema.h.
/// units: lengths and offsets in bytes.  threads: values, no sharing.  source: SBE 1.0, message schema.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace fulmar::sbe::ir {

/// SBE's primitive types.
enum class Primitive : std::uint8_t {
    kChar,    ///< a character of one byte
    kInt8,    ///< signed, 8 bits
    kInt16,   ///< signed, 16 bits
    kInt32,   ///< signed, 32 bits
    kInt64,   ///< signed, 64 bits
    kUint8,   ///< unsigned, 8 bits
    kUint16,  ///< unsigned, 16 bits
    kUint32,  ///< unsigned, 32 bits
    kUint64,  ///< unsigned, 64 bits
    kFloat,   ///< IEEE 754, 32 bits
    kDouble,  ///< IEEE 754, 64 bits
};

/// Whether a message carries a value.
enum class Presence : std::uint8_t {
    kRequired,  ///< always
    kOptional,  ///< a null value means that it is absent
    kConstant   ///< never, because the schema has it
};
/// The order of a number's bytes.
enum class ByteOrder : std::uint8_t {
    kLittleEndian,  ///< least significant first
    kBigEndian      ///< most significant first
};

/// A value of a primitive type: char and signed integers hold std::int64_t, unsigned ones std::uint64_t,
/// float and double hold double. A constant of char, of any length, holds text.
struct Value {
    /// The value, in the alternative for its type.
    std::variant<std::int64_t, std::uint64_t, double, std::string> data;

    /// NaN equals NaN here: it is SBE's null value of floats.
    bool operator==(const Value& other) const;
};

/// Where something was read, for messages to people.
struct Origin {
    std::uint32_t line = 0;    ///< 0: not read from a file
    std::uint32_t source = 0;  ///< index into Schema::sources
};

/// What everything with a name may say about itself.
struct Named {
    std::string name;                         ///< unique among its neighbours
    std::string description;                  ///< a text for people
    std::string semantic_type;                ///< its FIX type
    std::uint32_t since_version = 0;          ///< the version that has added it
    std::optional<std::uint32_t> deprecated;  ///< the version from which it should no longer be used
    Origin origin;                            ///< equality leaves it out

    bool operator==(const Named& other) const;
};

/// `<type>`: a primitive or an array of it.
struct Encoding : Named {
    Primitive primitive = Primitive::kUint8;  ///< the type of each element
    std::uint32_t length =
        1;  ///< elements; 0 in the varData of variable-length data; of a constant text, its room
    Presence presence = Presence::kRequired;  ///< whether messages carry it
    std::optional<Value> null_value;          ///< absent: the primitive's own
    std::optional<Value> min_value;           ///< absent: the primitive's own
    std::optional<Value> max_value;           ///< absent: the primitive's own
    std::optional<Value> constant;            ///< of presence constant, unless value_ref names it
    std::string value_ref;                    ///< `Enum.Value`
    std::string character_encoding;           ///< of a text, such as `UTF-8`
    std::string time_unit;                    ///< of a time
    std::string epoch;                        ///< the start of a time's scale

    bool operator==(const Encoding& other) const;
};

/// `<validValue>`: an enumerator.
struct EnumValue : Named {
    Value value;  ///< std::int64_t for char and signed encodings, std::uint64_t for unsigned ones

    bool operator==(const EnumValue& other) const;
};

/// `<enum>`: an enumeration.
struct Enum : Named {
    std::string encoding_type;                ///< a primitive's name or that of an Encoding
    Presence presence = Presence::kRequired;  ///< whether messages carry it
    std::vector<EnumValue> values;            ///< the enumerators

    bool operator==(const Enum& other) const;
};

/// `<choice>`: a named bit.
struct Choice : Named {
    std::uint32_t bit = 0;  ///< 0 is the least significant

    bool operator==(const Choice& other) const;
};

/// `<set>`: named bits in an unsigned integer.
struct Set : Named {
    std::string encoding_type;    ///< an unsigned primitive's name or that of an Encoding
    std::vector<Choice> choices;  ///< the named bits

    bool operator==(const Set& other) const;
};

/// A member of a composite that is a named type used again.
struct Ref : Named {
    std::string type;  ///< that type's name

    bool operator==(const Ref& other) const;
};

struct Member;

/// `<composite>`: members side by side.
struct Composite : Named {
    std::vector<Member> members;  ///< in the order of their bytes

    bool operator==(const Composite& other) const;
};

/// One part of a composite: a type of its own, or a Ref; its name is the type's or the Ref's.
struct Member {
    std::variant<Encoding, Enum, Set, Composite, Ref> type;  ///< the member's type
    std::optional<std::uint32_t> offset;                     ///< from the composite's begin

    /// The member's name and description.
    [[nodiscard]] const Named& about() const;
    bool operator==(const Member& other) const;
};

/// What stands under `<types>`.
using Type = std::variant<Encoding, Enum, Set, Composite>;

/// `<field>`: a member of a fixed block.
struct Field : Named {
    std::uint16_t id = 0;                 ///< the field's id
    std::string type;                     ///< a Type's name or a primitive's
    std::optional<Presence> presence;     ///< absent: what the type says
    std::string value_ref;                ///< `Enum.Value` of a constant
    std::optional<std::uint32_t> offset;  ///< from the block's begin
    std::string time_unit;                ///< of a time
    std::string epoch;                    ///< the start of a time's scale

    bool operator==(const Field& other) const;
};

/// Variable-length data: a length and that many bytes.
struct Data : Named {
    std::uint16_t id = 0;              ///< the data's id
    std::string type;                  ///< a Composite of `length` and `varData`
    std::optional<Presence> presence;  ///< required or optional, which both mean that it may be empty

    bool operator==(const Data& other) const;
};

struct Group;

/// What a message and an entry of a group have in common: fixed-length fields, then groups, then data.
struct Block : Named {
    std::uint16_t id = 0;                       ///< the template id, or the group's id
    std::optional<std::uint32_t> block_length;  ///< absent: what the fields need
    std::vector<Field> fields;                  ///< the members of the fixed block
    std::vector<Group> groups;                  ///< they follow the block
    std::vector<Data> data;                     ///< they follow the groups

    bool operator==(const Block& other) const;
};

/// `<group>`: a repeating group.
struct Group : Block {
    std::string dimension_type = "groupSizeEncoding";  ///< the composite before the entries

    bool operator==(const Group& other) const;
};

/// A message template; its id is the template id.
struct Message : Block {};

/// `<messageSchema>`: types and messages.
struct Schema {
    std::string package;                              ///< the namespace of generated code
    std::uint16_t id = 0;                             ///< identifies the schema in each header
    std::uint32_t version = 0;                        ///< the schema's version
    std::string semantic_version;                     ///< the version as text
    std::string description;                          ///< a text for people
    ByteOrder byte_order = ByteOrder::kLittleEndian;  ///< of all numbers
    std::string header_type = "messageHeader";        ///< the composite before each message
    std::vector<Type> types;           ///< in the order given, which may name a type before it stands here
    std::vector<Message> messages;     ///< in the order given
    std::vector<std::string> sources;  ///< files it was read from; equality leaves them out

    bool operator==(const Schema& other) const;
};

/// Returns a type's name and description.
[[nodiscard]] const Named& about(const Type& type);
/// Returns the type of this name, or null.
[[nodiscard]] const Type* find_type(const Schema& schema, std::string_view name);

/// Returns the name that a schema uses, such as `uint16`.
[[nodiscard]] std::string_view to_string(Primitive primitive);
/// Returns the primitive of this name, if there is one.
[[nodiscard]] std::optional<Primitive> primitive_of(std::string_view name);
/// Returns a primitive's size in bytes.
[[nodiscard]] std::uint32_t size_of(Primitive primitive);
/// Whether it is an unsigned integer.
[[nodiscard]] bool is_unsigned(Primitive primitive);
/// Whether it is a signed integer.
[[nodiscard]] bool is_signed(Primitive primitive);
/// Whether it is float or double.
[[nodiscard]] bool is_floating(Primitive primitive);
/// The value that stands for none where the schema names no other.
[[nodiscard]] Value default_null(Primitive primitive);

/// Returns SBE's standard message header.
[[nodiscard]] Composite standard_message_header();
/// Returns SBE's standard dimensions of a group.
[[nodiscard]] Composite standard_group_size();
/// Adds these two before the other types, if the schema uses their default names without declaring them.
/// Other tools refuse a schema that lacks them.
void add_standard_types(Schema& schema);

}  // namespace fulmar::sbe::ir
