#include "apps/fulmar/sbe_json.h"

#include <charconv>
#include <cmath>
#include <nlohmann/json.hpp>

#include "base/printable.h"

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

void JsonVisitor::write_text(std::string_view bytes) {
    const std::size_t begin = text_.size();
    json().text(bytes);
    if (base::plain_length(bytes) < bytes.size()) {
        odd_texts_.push_back({begin, text_.size(), bytes});
    }
}

nlohmann::ordered_json JsonVisitor::fields_as_tree() const {
    using Json = nlohmann::ordered_json;
    // The parser takes only UTF-8, so a tab stands for each odd text. No other text has one.
    std::string json;
    std::size_t copied = fields_at_;
    for (const OddText& odd : odd_texts_) {
        json.append(text_, copied, odd.begin - copied).append(R"("\t")");
        copied = odd.end;
    }
    Json tree = Json::parse(json.append(text_, copied));
    auto next = odd_texts_.begin();
    // NOLINTNEXTLINE(misc-no-recursion): the schema bounds the depth
    const auto restore = [&next](this const auto& self, Json& value) -> void {
        if (value.is_structured()) {
            for (Json& part : value) {
                self(part);
            }
        } else if (value.is_string() && value.get_ref<const std::string&>() == "\t") {
            value = next++->bytes;
        }
    };
    restore(tree);
    return tree;
}

void JsonVisitor::on_message_begin(const sbe::BlockLayout& message, const sbe::HeaderValues& header) {
    name_ = message.named->name;
    text_.assign(1, '{');
    odd_texts_.clear();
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
    const sbe::Element& element = value.element();
    const bool is_text = element.primitive == Primitive::kChar && element.kind != ElementKind::kEnum &&
                         element.kind != ElementKind::kSet && !value.is_absent() && !value.is_null();
    json().key(value.name());
    is_text ? write_text(value.text()) : write_value(value, json());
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
    json().key(data.named->name);
    is_text ? write_text(text) : json().hex(text);
}

void JsonVisitor::on_absent_data(const sbe::DataLayout& data) {
    json().key(data.named->name).raw("null");
}

}  // namespace fulmar::cli
