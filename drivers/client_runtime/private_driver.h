/// The small driver that the tool, the C library and a Requester start when they find no suitable one. Only
/// programs that link a driver may call this.
/// threads: any; blocks on files.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "client/link_state.h"
#include "drivers/client_runtime/linked_driver.h"
#include "drivers/client_runtime/sealing.h"
#include "fulmar/driver.h"

namespace fulmar::drivers {

[[nodiscard]] inline MediaDriverOptions private_driver_options(const Sealing& sealing) {
    MediaDriverOptions options{.threading = MediaDriverOptions::Threading::kShared,
        .dir = linked_driver()->new_directory(),
        .settings = {"dir-delete-on-shutdown=true", "term-buffer-sparse-file=true",
            "counters-buffer-length=1m", "shared-idle-strategy=wake", "timer-interval=100ms"}};
    sealing.add_to(options.settings);
    return options;
}

/// The same for one whose clients are all in its process. They pause and end together with it, so it need not
/// time them out.
[[nodiscard]] inline MediaDriverOptions own_driver_options(const Sealing& sealing) {
    MediaDriverOptions options = private_driver_options(sealing);
    options.settings.insert(
        options.settings.end(), {"client-liveness-timeout=1000h", "publication-unblock-timeout=1001h"});
    return options;
}

/// Returns whether a program may use the running driver in `dir` although nobody has named it. With a
/// secure-dir, the driver must have the same name, so that the program never acts as somebody else unasked.
[[nodiscard]] inline bool is_suitable_driver(const std::string& dir, const Sealing& sealing) {
    if (sealing.dir.empty()) {
        return true;
    }
    const std::string name = linked_driver()->link_name_in(sealing.dir);
    const auto client = Client::connect({.dir = dir, .own_thread = false});
    return !name.empty() && client && sealing.check(**client) &&
           client::own_link_name((*client)->counters()) == name;
}

/// For a program on a driver of its own, which looks for a topic's archive there.
[[nodiscard]] inline std::string why_no_archive(const std::string& topic) {
    return "topic " + topic + ": no driver runs in " + default_directory() +
           ", so no archive does: start `fulmar-archive --topic " + topic +
           "` first, set FULMAR_DIR to its driver's directory, or name a remote archive";
}

/// Whether the program can start a driver, and nobody has named one, and no suitable one runs.
[[nodiscard]] inline bool lacks_driver(const std::string& dir, const Sealing& sealing) {
    return linked_driver() != nullptr && !is_driver_named(dir) &&
           !(probe_driver({}) && is_suitable_driver({}, sealing));
}

}  // namespace fulmar::drivers
