#include "apps/fulmar/sbe_json.h"

#include <charconv>
#include <cmath>
#include <nlohmann/json.hpp>

namespace fulmar::cli {

namespace {

using drivers::JsonText;
using sbe::ElementKind;
using sbe::ir::Primitive;

/// A float is shown by its own shortest digits, not by those of the double that holds it.
double shown(double number, Primitive primitive) {
    if (primitive == Primitive::kDouble) {
        return number;
    }
    char text[64];
    const auto printed = std::to_chars(text, text + sizeof text, static_cast<float>(number));
    std::from_chars(text, printed.ptr, number);
    return number;
}

void write_number(const sbe::ir::Value& value, Primitive primitive, JsonText json) {
    if (const auto* number = std::get_if<std::int64_t>(&value.data)) {
        return json.number(*number);
    }
    if (const auto* number = std::get_if<std::uint64_t>(&value.data)) {
        return json.number(*number);
    }
    const double number = std::get<double>(value.data);
    if (std::isinf(number)) {
        return json.text(number < 0 ? "-Infinity" : "Infinity");
    }
    json.raw(std::isnan(number) ? "null" : nlohmann::ordered_json(shown(number, primitive)).dump());
}

void write_set(const sbe::FieldValue& value, JsonText json) {
    json.raw('[');
    std::uint64_t bits = std::get<std::uint64_t>(value.value().data);
    for (const sbe::ir::Choice& choice : value.element().set->choices) {
        const std::uint64_t bit = std::uint64_t{1} << choice.bit;
        if ((bits & bit) != 0) {
            json.element().text(choice.name);
            bits &= ~bit;
        }
    }
    for (unsigned bit = 0; bits != 0; ++bit, bits >>= 1U) {
        if ((bits & 1U) != 0) {
            json.element().number(bit);  // by its number, where the schema has no name
        }
    }
    json.raw(']');
}

void write_value(const sbe::FieldValue& value, JsonText json) {
    const sbe::Element& element = value.element();
    if (value.is_absent() ||
        (value.is_null() && (value.length() == 1 || element.primitive == Primitive::kChar))) {
        return json.raw("null");
    }
    if (element.kind == ElementKind::kSet) {
        return write_set(value, json);
    }
    if (element.kind == ElementKind::kEnum) {
        const sbe::ir::EnumValue* known = value.enumerator();
        return known != nullptr ? json.text(known->name)
                                : write_number(value.value(), element.primitive, json);
    }
    if (element.primitive == Primitive::kChar) {
        return json.text(value.text());
    }
    if (value.length() == 1) {
        return write_number(value.value(), element.primitive, json);
    }
    json.raw('[');
    for (std::uint32_t i = 0; i < value.length(); ++i) {
        json.element();
        value.is_null(i) ? json.raw("null") : write_number(value.value(i), element.primitive, json);
    }
    json.raw(']');
}

}  // namespace

void JsonVisitor::on_message_begin(const sbe::BlockLayout& message, const sbe::HeaderValues& header) {
    name_ = message.named->name;
    text_.assign(1, '{');
    json().key("message").text(name_);
    json().key("template_id").number(header.template_id);
    json().key("version").number(header.version);
    json().key("fields").raw('{');
    fields_at_ = text_.size() - 1;
}

void JsonVisitor::on_message_end() {
    json().raw('}');
}

void JsonVisitor::on_value(const sbe::FieldValue& value) {
    write_value(value, json().key(value.name()));
}

void JsonVisitor::on_composite_begin(const sbe::Element& composite) {
    json().key(composite.named->name).raw('{');
}

void JsonVisitor::on_composite_end() {
    json().raw('}');
}

void JsonVisitor::on_group_begin(const sbe::GroupLayout& group, std::uint64_t /*count*/) {
    json().key(group.named->name).raw('[');
}

void JsonVisitor::on_entry_begin() {
    json().element().raw('{');
}

void JsonVisitor::on_entry_end() {
    json().raw('}');
}

void JsonVisitor::on_group_end() {
    json().raw(']');
}

void JsonVisitor::on_data(const sbe::DataLayout& data, std::span<const std::byte> bytes) {
    const std::string_view text(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    const bool is_text =
        !data.var_data->character_encoding.empty() || data.var_data->primitive == Primitive::kChar;
    is_text ? json().key(data.named->name).text(text) : json().key(data.named->name).hex(text);
}

void JsonVisitor::on_absent_data(const sbe::DataLayout& data) {
    json().key(data.named->name).raw("null");
}

}  // namespace fulmar::cli
