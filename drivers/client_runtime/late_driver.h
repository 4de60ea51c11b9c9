/// Notices an archive that begins to record on the default driver after a publisher has taken a driver of its
/// own. That archive cannot record the publisher, so the publisher fails.
/// threads: one.
#pragma once

#include <optional>
#include <string>

#include "archive_server/counters.h"
#include "drivers/client_runtime/private_driver.h"

namespace fulmar::drivers {

class LateDriver {
  public:
    /// Looks once a second. Returns why no publication may go on, and from then on always.
    [[nodiscard]] const std::optional<std::string>& look(Instant now, const Sealing& sealing) {
        if (now < next_look_ || failure_) {
            return failure_;
        }
        next_look_ = now + seconds(1);
        if (probe_driver({}, archive::counter_type::kTopicUnrecorded) && is_suitable_driver({}, sealing)) {
            failure_ =
                "an archive has started on the driver in " + default_directory() +
                " after this program took a driver of its own, so it cannot record this publisher: restart "
                "this program, or see \"A publisher fails beside a later archive\" in CHANGELOG.md";
        }
        return failure_;
    }

  private:
    Instant next_look_;
    std::optional<std::string> failure_;
};

}  // namespace fulmar::drivers
