/// How an application says that its process cannot go on, through no fault of the event.
#pragma once

#include <stdexcept>

namespace fulmar::sequencer {

/// The replica ends as after any exception. It does not park, and is no witness for a skip.
class Abandoned final : public std::runtime_error {
  public:
    using std::runtime_error::runtime_error;
};

}  // namespace fulmar::sequencer
