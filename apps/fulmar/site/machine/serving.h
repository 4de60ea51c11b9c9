/// A machine's end of the line to a deploy.
/// threads: one, and it starts another while it works; blocks.  errors: kGeneric, one line.
#pragma once

#include "apps/fulmar/site/deploy/machine.h"

namespace fulmar::site {

/// Greets, and answers the requests of the standard input on the standard output until the input ends. It
/// finishes a step even if the line breaks.
[[nodiscard]] Status serve_deploy(Machine& machine);

/// From here on this signal has no effect. Unlike an ignored one, it still ends the programs that this one
/// starts.
void outlast_signal(int number);

}  // namespace fulmar::site
