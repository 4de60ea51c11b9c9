/// The exception that an application throws when its process cannot continue for a reason that has nothing to
/// do with the event being handled, such as a lack of memory.
#pragma once

#include <stdexcept>
#include <string>
#include <string_view>

namespace fulmar::sequencer {

/// The prefix of a fault's text after a lack of memory. Released replicas and leaders recognize that cause
/// only by this text.
inline constexpr const char* kOutOfMemory = "out of memory";

/// Reads the text of a fault that a replica has sent.
[[nodiscard]] inline bool is_fault_for_memory(std::string_view text) {
    return text.starts_with(kOutOfMemory);
}

/// Reads an error that quotes an application, which may have thrown it or returned it in any language.
[[nodiscard]] inline bool is_error_for_memory(std::string_view error) {
    return error.ends_with("bad_alloc") || error.find(kOutOfMemory) != std::string_view::npos;
}

/// The replica ends as after any exception. With `lacks_memory`, this counts as one death in the call (see
/// EventPage). Otherwise it is not held against the call.
class Abandoned final : public std::runtime_error {
  public:
    Abandoned(const std::string& why, bool is_for_memory)
        : std::runtime_error(why), lacks_memory(is_for_memory) {}

    const bool lacks_memory;
};

}  // namespace fulmar::sequencer
