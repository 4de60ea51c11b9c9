/// The counters of each member of a cluster on a driver, sorted by what they are about.
/// threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metrics/look.h"

namespace fulmar::metrics {

/// The values of counters, by their type. Aeron's members and those of older builds lack most types.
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

struct MemberReading {
    std::int64_t client = 0;  ///< the owner of the counters
    std::int32_t cluster = 0;
    std::optional<std::int32_t> id;
    std::string silence;  ///< See Look::silence_of().
    CounterValues own;
    std::map<std::int32_t, CounterValues> peers;        ///< the other members of the membership, by id
    std::map<std::string, CounterValues> applications;  ///< by name
    std::map<std::string, CounterValues> gateways;      ///< by name

    [[nodiscard]] bool leads() const;
};

[[nodiscard]] std::vector<MemberReading> read_members(const Look& look);

/// Says why the cluster cannot count on a member of this driver. Returns an empty text if it can.
[[nodiscard]] std::string why_member_is_not_ready(const Look& look);

}  // namespace fulmar::metrics
