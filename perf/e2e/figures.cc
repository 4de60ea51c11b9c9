#include "perf/e2e/figures.h"

#include <fmt/format.h>

namespace fulmar::perf {

int cannot_run(const Error& error) {
    fmt::print(stderr, "fulmar-perf: {}\n", error.message);
    return 2;
}

}  // namespace fulmar::perf
