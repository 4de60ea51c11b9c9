/// Makes the rows of `fulmar top` for all applications and gateways of a sequencer, wherever they run, from
/// one member's counters. The leader knows the most about them.
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metrics/look.h"
#include "metrics/severity.h"

namespace fulmar::metrics {

/// A gateway has a name and a state only.
struct SourceRow {
    std::int32_t cluster = 0;
    std::string name;
    bool is_gateway = false;
    std::string_view state;                  ///< such as `running`, `away`, `held` or `open`
    std::optional<std::int64_t> replicas{};  ///< that are live
    std::optional<std::int64_t> standbys{};
    std::optional<std::int64_t> diverged{};
    std::optional<std::int64_t> lowest_version{};
    std::optional<std::int64_t> highest_version{};
    std::optional<std::int64_t> lag{};  ///< of the fastest replica.  units: messages
    std::optional<Duration> snapshot_age{};
    std::optional<std::int64_t> canaries{};  ///< This and the next two are empty without a canary.
    std::optional<std::int64_t> canary_outputs{};
    std::optional<std::int64_t> canary_differences{};
    std::optional<std::int64_t> active_version{};
    std::int64_t parked = 0;  ///< replicas
    Severity severity = Severity::kNone;
    std::string matter{};
    health::Troubles troubles{};
    static constexpr health::About kAbout = health::About::kApplication;
};

/// The most severe rows come first. Gateways that are open come before those that are gone.
[[nodiscard]] std::vector<SourceRow> source_rows(const Look& look);

}  // namespace fulmar::metrics
