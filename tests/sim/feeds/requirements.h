/// The feeds' stage states its requirements with doctest's macros, and the simulator has no test cases.
/// threads: one.
#pragma once

#include <stdexcept>

namespace fulmar::sim::feeds {

struct Unmet : std::runtime_error {
    using std::runtime_error::runtime_error;
};

/// From this call on, a REQUIRE or CHECK that fails throws Unmet.
void throw_on_unmet_requirements();

}  // namespace fulmar::sim::feeds
