/// Reports a test case that cannot run on this machine. The program needs main.cc.
/// threads: the one that runs the case.
#pragma once

#include <string>

namespace fulmar::test {

/// The present case counts as skipped, unless it fails. It should return after this call.
void skip_case(std::string reason);

}  // namespace fulmar::test
