/// Keeps a follower's EventPage in a mapped file, and watches it for hangs on a thread of its own.
///
/// The files lie in the driver's directory, and go with it. An inline driver ends with the process, so its
/// followers use /dev/shm. A process locks its file. The next one of the same build and members takes over
/// an unlocked file, and prefers one of its own name.
/// threads: the follower's.  bounds: each start removes all but the 32 newest unlocked files.
#pragma once

#include <memory>
#include <string>

#include "sequencer/client/replica/follower_services.h"

namespace fulmar::drivers {

[[nodiscard]] std::unique_ptr<sequencer::EventMemory> make_event_file(const std::string& driver_dir);

}  // namespace fulmar::drivers
