/// Counts what a test takes from the heap. The program needs allocations.cc, which replaces `operator new`.
/// threads: one.
#pragma once

#include <cstddef>

namespace fulmar::test {

extern std::size_t allocations;

}  // namespace fulmar::test
