/// The form of `socket-tos`. The upper six bits of that byte are the DSCP, and the lower two belong to ECN.
/// threads: pure functions.  source: RFC 2474, RFC 3168.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/setting_forms.h"

namespace fulmar::config {

struct TypeOfService : Count {
    TypeOfService() : Count{0, UINT8_MAX} {}

    /// Returns an empty text unless an ECN bit is set. A router may then mark packets instead of dropping
    /// them, and no receiver reads those marks.
    [[nodiscard]] static std::string doubt(std::int64_t value) {
        constexpr std::int64_t kPerDscp = 4;
        constexpr std::int64_t kDscpMax = 63;
        if (value % kPerDscp == 0) {
            return {};
        }
        const std::int64_t dscp = value <= kDscpMax ? value : value / kPerDscp;
        return "its two lowest bits are for ECN, which streams do not obey; for DSCP " +
               std::to_string(dscp) + " write " + std::to_string(dscp * kPerDscp);
    }
    [[nodiscard]] std::string doubt(std::string_view text) const {
        const auto value = parse(text);
        return value ? doubt(*value) : std::string();
    }
};

}  // namespace fulmar::config
