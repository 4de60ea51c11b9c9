/// Writes events of the order as text, JSON lines or CSV. Each format holds every byte of a message.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/fulmar/sbe_json.h"
#include "apps/fulmar/stored/order_events.h"
#include "fulmar/sbe/resolved_schema.h"

namespace fulmar::cli {

enum class OrderFormat : std::uint8_t { kText, kJson, kCsv };

class OrderFormatter {
  public:
    /// Messages are decoded into fields by the schema whose id they name.
    OrderFormatter(OrderFormat format, std::vector<sbe::ResolvedSchema> schemas);

    /// Appends what comes before the first event. Only CSV has such a line.
    void write_header(std::string& out) const;
    /// Appends one line.
    void write(const OrderEvent& event, std::string& out);

    /// What the schemas make of a message. Without schemas, and for other events, it is empty.
    struct Decoded {
        std::string type;
        std::string_view fields;  ///< a JSON object
        std::string failure;
    };
    /// The fields last until the next call.
    [[nodiscard]] Decoded decode(const OrderEvent& event);
    /// Returns the fields that decode() has found.
    [[nodiscard]] nlohmann::ordered_json fields_as_tree() const;

  private:
    static void write_text(const OrderEvent& event, const Decoded& decoded, std::string& out);
    static void write_json(const OrderEvent& event, const Decoded& decoded, std::string& out);
    void write_csv(const OrderEvent& event, const Decoded& decoded, std::string& out) const;

    const OrderFormat format_;
    const std::vector<sbe::ResolvedSchema> schemas_;
    std::vector<std::string> field_columns_;  // the names of all messages' fields, each once
    JsonVisitor visitor_;
};

}  // namespace fulmar::cli
