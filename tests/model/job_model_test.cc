// A worker writes a result while its owner asks whether the job is done.
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "model_test.h"
#include "port/job.h"
#include "sim_atomic.h"

using namespace fulmar::model;

namespace {

struct State final : fulmar::port::Workers {
    void run(std::function<void()> call) override { waiting = std::move(call); }

    std::function<void()> waiting;
    SimVar<int> result;
    fulmar::port::BasicJob<SimAtomic> job{*this, [this] { result.set(7); }};
};

void one_job(Program& program) {
    auto s = std::make_shared<State>();
    program.thread([s] { s->waiting(); });
    program.thread([s] {
        for (int look = 0; look < 3; ++look) {
            check(!s->job.is_done() || s->result.get() == 7, "a job that is done has its result");
        }
    });
    program.finally([s] { check(s->job.is_done(), "the owner learns that the job is done"); });
}

}  // namespace

TEST_CASE("model job: the owner reads the result only after the worker has written it") {
    expect_pass(explore({}, one_job), 4);
}

TEST_CASE("model job: the release and the acquire are needed") {
    CHECK(sites_not_needed({}, "job.h", one_job) == std::vector<std::string>{});
}
