/// A message that only its schema describes, as JSON: fields by name, groups as arrays of objects.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/output/json_text.h"
#include "fulmar/sbe/walk.h"

namespace fulmar::cli {

/// Writes what a walk shows. Enums are names, or numbers where the schema knows no name; sets are arrays of
/// names; chars are text; data is text where the schema names its characters, else hexadecimal; null stands
/// for what is optional and not there, for what the sender's version did not have, and for NaN.
class JsonVisitor : public sbe::Visitor {
  public:
    /// These describe the last message that was walked without an error, and last until the next walk.
    [[nodiscard]] std::string_view name() const { return name_; }
    [[nodiscard]] std::string_view fields() const { return std::string_view(text_).substr(fields_at_); }
    /// Its texts keep the bytes that are not UTF-8. The message's bytes must still be there.
    [[nodiscard]] nlohmann::ordered_json fields_as_tree() const;
    /// Returns `{"message":…,"template_id":…,"version":…,"fields":{…}`. The caller closes that object.
    [[nodiscard]] std::string_view open_message() const { return text_; }

    void on_message_begin(const sbe::BlockLayout& message, const sbe::HeaderValues& header) override;
    void on_message_end() override;
    void on_value(const sbe::FieldValue& value) override;
    void on_composite_begin(const sbe::Element& composite) override;
    void on_composite_end() override;
    void on_group_begin(const sbe::GroupLayout& group, std::uint64_t count) override;
    void on_entry_begin() override;
    void on_entry_end() override;
    void on_group_end() override;
    void on_data(const sbe::DataLayout& data, std::span<const std::byte> bytes) override;
    void on_absent_data(const sbe::DataLayout& data) override;

  private:
    /// A text that is not printable ASCII, and its place in the JSON.
    struct OddText {
        std::size_t begin = 0;
        std::size_t end = 0;
        std::string_view bytes;
    };

    void write_text(std::string_view bytes);
    [[nodiscard]] drivers::JsonText json() { return drivers::JsonText(text_); }

    std::string text_;
    std::string_view name_;
    std::size_t fields_at_ = 0;
    std::vector<OddText> odd_texts_;
};

}  // namespace fulmar::cli
