/// Notices a driver that starts in the default directory after a publisher has taken one of its own. An
/// archive on that driver cannot record the publisher.
/// threads: one.
#pragma once

#include <optional>
#include <string>

#include "drivers/client_runtime/private_driver.h"

namespace fulmar::drivers {

class LateDriver {
  public:
    /// Looks once a second. Returns a warning at most once.
    [[nodiscard]] std::optional<std::string> look(Instant now, const Sealing& sealing) {
        if (now < next_look_) {
            return std::nullopt;
        }
        const bool is_there = probe_driver({}).has_value();
        next_look_ = is_there ? Instant::never() : now + seconds(1);
        if (!is_there || !is_suitable_driver({}, sealing)) {
            return std::nullopt;
        }
        return "a driver has started in " + default_directory() +
               " after this program took one of its own, so an archive there does not record its streams: "
               "restart this program, and set FULMAR_DIR so that it always uses that driver";
    }

  private:
    Instant next_look_;
};

}  // namespace fulmar::drivers
