/// Makes the rows of `fulmar top` for a driver's network devices, from their counters. Kernel sockets have a
/// row only while they cannot send.
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "metrics/look.h"
#include "metrics/severity.h"

namespace fulmar::metrics {

/// The numbers count packets since the driver started.
struct PortRow {
    std::string name;
    bool has_link = false;
    std::int64_t received = 0;
    std::int64_t sent = 0;
    std::int64_t missed = 0;
    Severity severity = Severity::kNone;
    std::string matter{};
    health::Troubles troubles{};
    static constexpr health::About kAbout = health::About::kProcess;
};

[[nodiscard]] std::vector<PortRow> port_rows(const Look& look);

}  // namespace fulmar::metrics
