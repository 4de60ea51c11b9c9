/// How an application says that its process cannot go on, through no fault of the event.
#pragma once

#include <stdexcept>
#include <string>

namespace fulmar::sequencer {

/// Begins the text of an Abandoned for a lack of memory.
inline constexpr const char* kOutOfMemory = "out of memory";

/// The replica ends as after any exception. It does not park, and is no witness for a skip.
class Abandoned final : public std::runtime_error {
  public:
    Abandoned(const std::string& why, bool shown) : std::runtime_error(why), is_shown(shown) {}

    /// Whether the cluster's status names it as the cause.
    const bool is_shown;
};

}  // namespace fulmar::sequencer
