#include "apps/fulmar/stored/order_formats.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/hex.h"
#include "base/utc_text.h"
#include "drivers/output/escapes.h"
#include "drivers/output/json_text.h"

namespace fulmar::cli {

namespace {

/// The details that have a column of their own. The others share the column `details`.
constexpr std::array<std::string_view, 5> kDetailColumns{"from", "to", "epoch", "sequence", "cause"};

std::string_view chars_of_message(const OrderEvent& event) {
    return event.bytes
               ? std::string_view(reinterpret_cast<const char*>(event.bytes->data()), event.bytes->size())
               : std::string_view();
}

/// Returns nothing for a detail that is 0 or empty.
std::string detail_text(const OrderEvent::Detail& detail) {
    if (const auto* number = std::get_if<std::uint64_t>(&detail.value)) {
        return *number == 0 ? "" : std::to_string(*number);
    }
    return std::get<std::string>(detail.value);
}

/// The first colon and space of a line of text come before the message's bytes, so no value may contain them.
void append_pair(std::string_view key, std::string_view value, std::string& out) {
    if (value.empty()) {
        return;
    }
    out += ' ';
    out += key;
    out += ' ';
    const std::size_t begin = out.size();
    drivers::append_escaped(value, out);
    for (std::size_t at = out.find(':', begin); at != std::string::npos; at = out.find(':', at + 1)) {
        if (at + 1 == out.size() || out[at + 1] == ' ') {
            out.replace(at, 1, "\\x3a");
        }
    }
}

/// The fields stay JSON, so only its escapes are used.
void append_fields(std::string_view fields, std::string& out) {
    out += " fields ";
    for (std::size_t at = 0; (at = fields.find(": ")) != std::string_view::npos;
         fields.remove_prefix(at + 1)) {
        out.append(fields.substr(0, at)).append("\\u003a");
    }
    out += fields;
}

void append_csv_details(const OrderEvent& event, std::string& out) {
    for (const std::string_view column : kDetailColumns) {
        const auto detail = std::ranges::find(event.details, column, &OrderEvent::Detail::key);
        out += ',';
        if (detail == event.details.end()) {
            continue;
        }
        if (const auto* text = std::get_if<std::string>(&detail->value)) {
            drivers::append_csv_text(*text, out);
        } else {
            out += detail_text(*detail);
        }
    }
    std::string others;
    for (const OrderEvent::Detail& detail : event.details) {
        if (std::ranges::find(kDetailColumns, detail.key) == kDetailColumns.end()) {
            const std::string text = detail_text(detail);
            others += text.empty() ? "" : (others.empty() ? "" : " ") + std::string(detail.key) + " " + text;
        }
    }
    out += ',';
    drivers::append_csv_text(others, out);
}

void append_csv_value(const nlohmann::ordered_json& value, std::string& out) {
    if (value.is_string()) {
        drivers::append_csv_text(value.get_ref<const std::string&>(), out);
    } else if (value.is_number()) {
        out += value.dump();
    } else if (!value.is_null()) {
        drivers::append_csv_text(
            value.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace), out);
    }
}

}  // namespace

OrderFormatter::OrderFormatter(OrderFormat format, std::vector<sbe::ResolvedSchema> schemas)
    : format_(format), schemas_(std::move(schemas)) {
    const auto add_columns = [this](const auto& parts) {
        for (const auto& part : parts) {
            if (std::ranges::find(field_columns_, part.named->name) == field_columns_.end()) {
                field_columns_.push_back(part.named->name);
            }
        }
    };
    for (const sbe::ResolvedSchema& schema : schemas_) {
        for (const sbe::BlockLayout& message : schema.messages()) {
            add_columns(message.fields);
            add_columns(message.groups);
            add_columns(message.data);
        }
    }
}

OrderFormatter::Decoded OrderFormatter::decode(const OrderEvent& event) {
    Decoded decoded;
    if (!event.bytes) {
        return decoded;
    }
    for (const sbe::ResolvedSchema& schema : schemas_) {
        const auto walked = sbe::walk(schema, *event.bytes, visitor_);
        if (walked) {
            return {.type = std::string(visitor_.name()), .fields = visitor_.fields(), .failure = {}};
        }
        // The schema that the message names knows best what is wrong with it.
        if (decoded.failure.empty() || walked.error().fault != sbe::WalkFault::kSchemaId) {
            decoded.failure = walked.error().text();
        }
    }
    return decoded;
}

nlohmann::ordered_json OrderFormatter::fields_as_tree() const {
    return visitor_.fields_as_tree();
}

void OrderFormatter::write_header(std::string& out) const {
    if (format_ != OrderFormat::kCsv) {
        return;
    }
    out += "index,time,event";
    for (const std::string_view column : kDetailColumns) {
        out += ',';
        out += column;
    }
    out += ",details,length,message,hex";
    if (!schemas_.empty()) {
        out += ",type,undecoded";
    }
    for (const std::string& column : field_columns_) {
        out += ',';
        drivers::append_csv_text("fields." + column, out);
    }
    out += '\n';
}

void OrderFormatter::write(const OrderEvent& event, std::string& out) {
    const Decoded decoded = decode(event);
    switch (format_) {
        case OrderFormat::kText: write_text(event, decoded, out); break;
        case OrderFormat::kJson: write_json(event, decoded, out); break;
        case OrderFormat::kCsv: write_csv(event, decoded, out); break;
    }
    out += '\n';
}

void OrderFormatter::write_text(const OrderEvent& event, const Decoded& decoded, std::string& out) {
    out += std::to_string(event.index) + ' ' + base::utc_text(event.time_ns) + ' ';
    out += event.kind;
    for (const OrderEvent::Detail& detail : event.details) {
        append_pair(detail.key, detail_text(detail), out);
    }
    append_pair("type", decoded.type, out);
    if (!decoded.fields.empty()) {
        append_fields(decoded.fields, out);
    }
    append_pair("undecoded", decoded.failure, out);
    if (const std::string_view bytes = chars_of_message(event); !bytes.empty()) {
        out += ": ";
        drivers::append_escaped(bytes, out);
    }
}

void OrderFormatter::write_json(const OrderEvent& event, const Decoded& decoded, std::string& out) {
    drivers::JsonText json(out);
    json.raw('{');
    json.key("index").number(event.index);
    json.key("time_ns").number(event.time_ns);
    json.key("time").text(base::utc_text(event.time_ns));
    json.key("event").text(event.kind);
    for (const OrderEvent::Detail& detail : event.details) {
        const auto* number = std::get_if<std::uint64_t>(&detail.value);
        json.key(detail.key);
        number != nullptr ? json.number(*number) : json.text(std::get<std::string>(detail.value));
    }
    if (event.bytes) {
        json.key("length").number(event.bytes->size());
        json.key("message").text(chars_of_message(event));
        json.key("hex").hex(chars_of_message(event));
    }
    if (!decoded.fields.empty()) {
        json.key("type").text(decoded.type);
        json.key("fields").raw(decoded.fields);
    } else if (!decoded.failure.empty()) {
        json.key("undecoded").text(decoded.failure);
    }
    json.raw('}');
}

void OrderFormatter::write_csv(const OrderEvent& event, const Decoded& decoded, std::string& out) const {
    out += std::to_string(event.index) + ',' + base::utc_text(event.time_ns) + ',';
    out += event.kind;
    append_csv_details(event, out);
    out += ',';
    out += event.bytes ? std::to_string(event.bytes->size()) : "";
    out += ',';
    drivers::append_csv_text(chars_of_message(event), out);
    out += ",\"";
    base::append_hex(chars_of_message(event), out);
    out += '"';
    if (schemas_.empty()) {
        return;
    }
    out += ',';
    drivers::append_csv_text(decoded.type, out);
    out += ',';
    drivers::append_csv_text(decoded.failure, out);
    const auto fields = decoded.fields.empty() ? nlohmann::ordered_json() : fields_as_tree();
    for (const std::string& column : field_columns_) {
        out += ',';
        if (const auto field = fields.find(column); field != fields.end()) {
            append_csv_value(*field, out);
        }
    }
}

}  // namespace fulmar::cli
