/// Workers that run their jobs when a test lets them, in any order.
#pragma once

#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "port/workers.h"

namespace fulmar::test {

class SlowWorkers final : public port::Workers {
  public:
    void run(std::function<void()> job) override { jobs.push_back(std::move(job)); }
    void finish(std::size_t which) {
        jobs.at(which)();
        jobs.erase(jobs.begin() + static_cast<std::ptrdiff_t>(which));
    }

    std::vector<std::function<void()>> jobs;
};

}  // namespace fulmar::test
