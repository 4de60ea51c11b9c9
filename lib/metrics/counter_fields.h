/// Reads fields out of a counter's label, key and value. Any client may write them, so a field may be
/// missing.
/// threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string_view>

#include "base/bytes.h"
#include "layout/port_counters.h"

namespace fulmar::metrics {

/// Returns the text between `mark` and the next `end`, or an empty text if the label has no such mark.
[[nodiscard]] inline std::string_view label_field(
    std::string_view label, std::string_view mark, std::string_view end = " ") {
    const std::size_t at = label.find(mark);
    if (at == std::string_view::npos) {
        return "";
    }
    const std::string_view rest = label.substr(at + mark.size());
    return rest.substr(0, rest.find(end));
}

/// Returns the number at this offset, or -1 if the key is too short.
template <class T>
[[nodiscard]] T key_field(std::span<const std::byte> key, std::size_t offset) {
    return key.size() < offset + sizeof(T) ? T{-1} : base::load_le<T>(key.data(), offset);
}

using layout::port_of;

/// The values of counters, by their type. Aeron's members lack most types.
class CounterValues {
  public:
    void set(std::int32_t type, std::int64_t value) { by_type_[type] = value; }

    [[nodiscard]] std::optional<std::int64_t> find(std::int32_t type) const {
        const auto found = by_type_.find(type);
        return found == by_type_.end() ? std::nullopt : std::optional(found->second);
    }
    /// Like find(), for a counter that is negative while its value is not known.
    [[nodiscard]] std::optional<std::int64_t> known(std::int32_t type) const {
        const auto value = find(type);
        return value >= 0 ? value : std::nullopt;
    }
    [[nodiscard]] bool is_set(std::int32_t type) const { return find(type) > 0; }
    /// Returns nothing for a number that no enumeration of one byte can hold.
    template <class Enum>
    [[nodiscard]] std::optional<Enum> state(std::int32_t type) const {
        const auto value = known(type);
        return value && *value <= UINT8_MAX ? std::optional(static_cast<Enum>(*value)) : std::nullopt;
    }

  private:
    std::map<std::int32_t, std::int64_t> by_type_;
};

}  // namespace fulmar::metrics
