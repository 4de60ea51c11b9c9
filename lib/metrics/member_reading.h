/// Groups a driver's counters by cluster member and by subject, and rebuilds each member's health from them.
/// threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "health/member_health.h"
#include "health/verdict.h"
#include "metrics/counter_fields.h"
#include "metrics/look.h"

namespace fulmar::metrics {

struct MemberReading {
    std::int64_t client = 0;  ///< the owner of the counters
    std::int32_t cluster = 0;
    std::optional<std::int32_t> id;
    std::optional<health::Trouble> silence;  ///< See Look::silence_of().
    CounterValues own;
    std::map<std::int32_t, CounterValues> peers;        ///< the other members of the membership, by id
    std::map<std::string, CounterValues> applications;  ///< by name
    std::map<std::string, CounterValues> gateways;      ///< by name
    std::map<std::string, CounterValues> holders;       ///< applications with a claim, by name
    std::map<std::string, CounterValues> backups;       ///< by name
    std::map<std::string, std::string> faults;          ///< the sentence for each application that has one
    cluster::MemberHealth health;                       ///< as far as the counters show it
    std::optional<health::Cause> cause;                 ///< An older member publishes none.

    [[nodiscard]] bool leads() const;
};

[[nodiscard]] std::vector<MemberReading> read_members(const Look& look);

/// Says why the cluster cannot count on a member of this driver. Returns an empty text if it can.
[[nodiscard]] std::string why_member_is_not_ready(const Look& look);

}  // namespace fulmar::metrics
