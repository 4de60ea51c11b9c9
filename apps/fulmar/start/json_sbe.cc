#include "apps/fulmar/start/json_sbe.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <limits>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>

#include "base/parse.h"
#include "config/input_limits.h"
#include "config/text.h"

namespace fulmar::cli {

namespace {

using sbe::Element;
using sbe::ElementKind;
using sbe::ir::Presence;
using sbe::ir::Primitive;
using Input = nlohmann::json;

Unexpected<Error> needs(std::string_view name, const std::string& what) {
    return fail(ErrorCode::kGeneric, fmt::format("the field '{}' needs {}", name, what));
}

template <class Range, class Name>
std::vector<std::string_view> names_in(const Range& range, Name name) {
    std::vector<std::string_view> names;
    names.reserve(range.size());
    for (const auto& each : range) {
        names.emplace_back(std::invoke(name, each));
    }
    return names;
}

const std::string& name_of_part(const auto& part) {
    return part.named->name;
}

/// Returns null for a key that is not there.
const Input& value_in(const Input& object, std::string_view key) {
    static const Input none;
    const auto found = object.find(key);
    return found == object.end() ? none : *found;
}

Status check_keys(const Input& object, std::string_view name, const std::vector<std::string_view>& known) {
    if (!object.is_object() && !object.is_null()) {
        return needs(name, "an object");
    }
    for (auto each = object.begin(); each != object.end(); ++each) {
        if (std::ranges::find(known, each.key()) == known.end()) {
            return fail(ErrorCode::kGeneric, fmt::format("'{}' has no field {}: it has {}", name,
                                                 config::quoted(each.key()), fmt::join(known, ", ")));
        }
    }
    return Done{};
}

Input as_input(const sbe::ir::Value& value) {
    return std::visit([](const auto& each) { return Input(each); }, value.data);
}

/// Returns the bits of a number, or nothing if the primitive cannot hold it.
std::optional<std::uint64_t> bits_of(const Input& value, Primitive primitive) {
    if (sbe::ir::is_floating(primitive)) {
        constexpr double kInfinity = std::numeric_limits<double>::infinity();
        const bool is_infinite = value == "Infinity" || value == "-Infinity";
        if (!value.is_number() && !is_infinite) {
            return std::nullopt;
        }
        const double number =
            is_infinite ? (value == "Infinity" ? kInfinity : -kInfinity) : value.get<double>();
        if (primitive == Primitive::kDouble) {
            return std::bit_cast<std::uint64_t>(number);
        }
        const bool is_too_large =
            std::isfinite(number) && std::abs(number) > std::numeric_limits<float>::max();
        return is_too_large
                   ? std::nullopt
                   : std::optional<std::uint64_t>(std::bit_cast<std::uint32_t>(static_cast<float>(number)));
    }
    if (!value.is_number_integer()) {
        return std::nullopt;
    }
    const bool has_sign = sbe::ir::is_signed(primitive);
    const std::uint64_t largest = UINT64_MAX >> (64 - 8 * sbe::ir::size_of(primitive) + (has_sign ? 1 : 0));
    const auto bits = value.get<std::uint64_t>();
    const bool is_negative = !value.is_number_unsigned() && value.get<std::int64_t>() < 0;
    return (is_negative ? has_sign && ~bits <= largest : bits <= largest) ? std::optional(bits)
                                                                          : std::nullopt;
}

/// Returns the number that stands for an enum's name, or for a set's list of names.
Result<Input> number_for(const Element& element, const Input& value) {
    if (element.kind == ElementKind::kEnum && value.is_string()) {
        const auto& all = element.enumeration->values;
        const auto found = std::ranges::find(all, value.get<std::string>(), &sbe::ir::EnumValue::name);
        if (found == all.end()) {
            return needs(name_of_part(element),
                fmt::format("one of {}", fmt::join(names_in(all, &sbe::ir::EnumValue::name), ", ")));
        }
        return as_input(found->value);
    }
    if (element.kind != ElementKind::kSet || value.is_number()) {
        return value;
    }
    const auto& all = element.set->choices;
    std::uint64_t bits = 0;
    for (const Input& each : value) {
        const auto found = std::ranges::find_if(all, [&](const auto& choice) { return each == choice.name; });
        if (found == all.end() && !(each.is_number_unsigned() && each < 64)) {
            return needs(name_of_part(element),
                fmt::format("a list of {}", fmt::join(names_in(all, &sbe::ir::Choice::name), ", ")));
        }
        bits |= std::uint64_t{1} << (found == all.end() ? each.get<std::uint32_t>() : found->bit);
    }
    return Input(bits);
}

class JsonEncoder {
  public:
    explicit JsonEncoder(const sbe::ResolvedSchema& schema) : schema_(schema) {}

    Result<std::vector<std::byte>> message(const sbe::BlockLayout& layout, const Input& given) && {
        const sbe::HeaderLayout& header = schema_.header();
        const std::size_t at = extend(header.size);
        FULMAR_TRY_VOID(count(at, header.block_length, layout.block_length, "blockLength"));
        FULMAR_TRY_VOID(count(at, header.template_id, layout.named->id, "templateId"));
        FULMAR_TRY_VOID(count(at, header.schema_id, schema_.schema().id, "schemaId"));
        FULMAR_TRY_VOID(count(at, header.version, schema_.schema().version, "version"));
        const Input& others = value_in(given, "header");
        FULMAR_TRY_VOID(check_keys(others, "header", names_in(header.others, name_of_part<Element>)));
        for (const Element& each : header.others) {
            if (const Input& value = value_in(others, name_of_part(each)); !value.is_null()) {
                FULMAR_TRY_VOID(field(at, each, value, false));
            }
        }
        FULMAR_TRY_VOID(block(layout, value_in(given, "fields")));
        return std::move(bytes_);
    }

  private:
    /// Returns where the new bytes begin.
    std::size_t extend(std::size_t length) {
        bytes_.resize(bytes_.size() + length);
        return bytes_.size() - length;
    }

    Status number(std::size_t at, Primitive primitive, const Input& value, std::string_view name) {
        const auto bits = bits_of(value, primitive);
        if (!bits) {
            return needs(
                name, fmt::format("a number that fits into the type {}", sbe::ir::to_string(primitive)));
        }
        const std::size_t size = sbe::ir::size_of(primitive);
        const bool is_big_endian = schema_.schema().byte_order == sbe::ir::ByteOrder::kBigEndian;
        for (std::size_t i = 0; i < size; ++i) {
            bytes_[at + (is_big_endian ? size - 1 - i : i)] = static_cast<std::byte>(*bits >> 8 * i);
        }
        return Done{};
    }

    Status count(std::size_t at, const sbe::IntegerAt& place, std::uint64_t value, std::string_view name) {
        const bool fits = place.constant
                              ? as_input(*place.constant) == value
                              : number(at + place.offset, place.primitive, value, name).has_value();
        return fits ? Status(Done{}) : needs(name, fmt::format("another length than {}", value));
    }

    Status block(const sbe::BlockLayout& layout, const Input& object) {
        const auto name = [](const auto& part) -> const std::string& { return name_of_part(part); };
        auto known = names_in(layout.fields, name);
        std::ranges::copy(names_in(layout.groups, name), std::back_inserter(known));
        std::ranges::copy(names_in(layout.data, name), std::back_inserter(known));
        FULMAR_TRY_VOID(check_keys(object, name(layout), known));
        const std::size_t at = extend(layout.block_length);
        for (const Element& each : layout.fields) {
            FULMAR_TRY_VOID(field(at, each, value_in(object, name(each)), false));
        }
        for (const sbe::GroupLayout& each : layout.groups) {
            FULMAR_TRY_VOID(group(each, value_in(object, name(each))));
        }
        for (const sbe::DataLayout& each : layout.data) {
            FULMAR_TRY_VOID(data(each, value_in(object, name(each))));
        }
        return Done{};
    }

    /// may_be_null: the composite around it is optional, and left out.
    Status field(std::size_t block_at, const Element& element, const Input& value, bool may_be_null) {
        const std::string& name = name_of_part(element);
        may_be_null = may_be_null || element.presence == Presence::kOptional;
        if (element.kind == ElementKind::kComposite) {
            FULMAR_TRY_VOID(check_keys(value, name, names_in(element.members, name_of_part<Element>)));
            for (const Element& member : element.members) {
                FULMAR_TRY_VOID(field(
                    block_at, member, value_in(value, name_of_part(member)), may_be_null && value.is_null()));
            }
            return Done{};
        }
        if (element.size == 0) {
            return Done{};  // It is a constant.
        }
        const std::size_t at = block_at + element.offset;
        if (element.kind == ElementKind::kEncoding && element.primitive == Primitive::kChar &&
            !value.is_null()) {
            if (!value.is_string() || value.get_ref<const std::string&>().size() > element.length) {
                return needs(name, fmt::format("a text of up to {} bytes", element.length));
            }
            std::ranges::copy(std::as_bytes(std::span(value.get_ref<const std::string&>())), &bytes_[at]);
            return Done{};
        }
        if (element.length > 1 && !value.is_null() && (!value.is_array() || value.size() != element.length)) {
            return needs(name, fmt::format("a list of {} numbers", element.length));
        }
        for (std::size_t i = 0; i < element.length; ++i) {
            FULMAR_TRY(one, number_for(element, element.length > 1 && value.is_array() ? value[i] : value));
            if (one.is_null() && !may_be_null) {
                return needs(name, "a value, since it is not optional");
            }
            FULMAR_TRY_VOID(number(at + i * sbe::ir::size_of(element.primitive), element.primitive,
                one.is_null() ? as_input(element.null_value) : one, name));
        }
        return Done{};
    }

    Status group(const sbe::GroupLayout& layout, const Input& entries) {
        if (!entries.is_array() && !entries.is_null()) {
            return needs(name_of_part(layout), "a list of objects");
        }
        const std::size_t at = extend(layout.header_size);
        FULMAR_TRY_VOID(count(at, layout.entry_length, layout.block_length, name_of_part(layout)));
        FULMAR_TRY_VOID(count(at, layout.entry_count, entries.size(), name_of_part(layout)));
        for (const Input& entry : entries) {
            FULMAR_TRY_VOID(block(layout, entry));
        }
        return Done{};
    }

    Status data(const sbe::DataLayout& layout, const Input& value) {
        const bool is_text =
            !layout.var_data->character_encoding.empty() || layout.var_data->primitive == Primitive::kChar;
        const std::string wanted = is_text ? "a text" : "a text of hexadecimal digits, two for each byte";
        const std::string text = value.is_string() ? value.get<std::string>() : "";
        const std::size_t step = is_text ? 1 : 2;
        if ((!value.is_string() && !value.is_null()) || text.size() % step != 0) {
            return needs(name_of_part(layout), wanted);
        }
        FULMAR_TRY_VOID(
            count(extend(layout.header_size), layout.length, text.size() / step, name_of_part(layout)));
        for (const char* at = text.data(); at != text.data() + text.size(); at += step) {
            auto byte = static_cast<std::uint8_t>(*at);
            if (!is_text && !base::parse_into({at, step}, byte, 16)) {
                return needs(name_of_part(layout), wanted);
            }
            bytes_.push_back(std::byte{byte});
        }
        return Done{};
    }

    const sbe::ResolvedSchema& schema_;
    std::vector<std::byte> bytes_;
};

/// Each nested group takes two levels, and each nested composite one.
constexpr int kJsonDepthMax = 64;
struct JsonTooDeep : std::exception {};

}  // namespace

Result<std::vector<std::byte>> encode_json(const sbe::ResolvedSchema& schema, std::string_view json) {
    std::vector<std::set<std::string>> keys;  // of the objects around the parser's place
    std::string repeated;
    const auto watch_keys = [&](int depth, Input::parse_event_t event, const Input& parsed) {
        if (depth >= kJsonDepthMax &&
            (event == Input::parse_event_t::object_start || event == Input::parse_event_t::array_start)) {
            throw JsonTooDeep();  // Nothing else stops the parser.
        }
        if (event == Input::parse_event_t::object_start) {
            keys.emplace_back();
        } else if (event == Input::parse_event_t::object_end) {
            keys.pop_back();
        } else if (event == Input::parse_event_t::key &&
                   !keys.back().insert(parsed.get<std::string>()).second) {
            repeated = parsed.get<std::string>();
        }
        return true;
    };
    Input given;
    try {
        given = Input::parse(json, watch_keys, false);
    } catch (const JsonTooDeep&) {
        return config::beyond_limit(fmt::format(
            "the JSON is more than {} levels deep, which no schema is: correct it", kJsonDepthMax));
    }
    if (!repeated.empty()) {
        return needs(repeated, "one value, and has two");
    }
    const auto& all = schema.messages();
    const auto layout = std::ranges::find_if(
        all, [&](const sbe::BlockLayout& each) { return value_in(given, "message") == name_of_part(each); });
    if (layout == all.end()) {
        return fail(ErrorCode::kGeneric,
            fmt::format(R"({}: write {{"message":NAME,"fields":{{...}}}}, where NAME is one of {})",
                given.is_discarded() ? "this is no JSON on one line" : "the schema has no such message",
                fmt::join(names_in(all, name_of_part<sbe::BlockLayout>), ", ")));
    }
    FULMAR_TRY_VOID(check_keys(given, "the JSON", {"message", "fields", "header", "template_id", "version"}));
    return JsonEncoder(schema).message(*layout, given);
}

}  // namespace fulmar::cli
