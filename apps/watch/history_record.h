/// Decodes an entry of a driver's history: a client's command, or an event that the driver sent to its
/// clients.
/// threads: any.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "layout/history.h"

namespace fulmar::watch {

struct HistoryRecord {
    std::uint64_t number = 0;
    std::int64_t epoch_ns = 0;
    std::int32_t type = 0;
    bool is_event = false;
    const char* what = "";
    /// An entry that is malformed, or was too long for the history, has only the field `bytes`.
    nlohmann::ordered_json fields;

    template <class Type>
    [[nodiscard]] bool is(Type other) const {
        return type == static_cast<std::int32_t>(other);
    }
};

[[nodiscard]] HistoryRecord decode_record(const layout::HistoryEntry& entry);
/// Returns ` name=value` for each field. The text has no line break, whatever clients have sent.
[[nodiscard]] std::string fields_text(const HistoryRecord& record);

}  // namespace fulmar::watch
