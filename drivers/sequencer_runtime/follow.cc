// The main() of a program that runs one application.
#include <atomic>
#include <csignal>
#include <exception>
#include <optional>

#include "drivers/output/output.h"
#include "drivers/sequencer_runtime/replica_program.h"
#include "fulmar/sequencer.h"

namespace fulmar {
namespace {

std::atomic<bool> must_end{false};

void end_on_signal() {
    const auto end = [](int) { must_end.store(true, std::memory_order_relaxed); };
    (void)std::signal(SIGINT, end);
    (void)std::signal(SIGTERM, end);
    // The application may print too, and a closed pipe must not kill it. A handler that it has installed
    // stays.
    if (const auto before = std::signal(SIGPIPE, SIG_IGN); before != SIG_DFL) {
        (void)std::signal(SIGPIPE, before);
    }
}

int run_program(drivers::ReplicaProgram& program, std::optional<int> begun) {
    return begun ? *begun : drivers::run_until_signal([&program] { return program.poll(); }, program);
}

}  // namespace

int drivers::run_until_signal(const std::function<std::optional<int>()>& poll, ReplicaProgram& program) {
    end_on_signal();
    for (;;) {
        if (must_end.load(std::memory_order_relaxed)) {
            program.stop();
        }
        if (const std::optional<int> status = poll()) {
            return *status;
        }
        program.wait();
    }
}

int follow(std::string_view group, std::uint32_t version, Application& application, int argc, char** argv) {
    drivers::ReplicaProgram program({std::string(group), version, {argv, argv + argc}});
    return run_program(program, program.begin(application, drivers::SnapshotChecks::kInFork));
}

int follow_checked(std::string_view group, std::uint32_t version,
    const std::function<std::unique_ptr<Application>()>& make, int argc, char** argv) {
    std::unique_ptr<Application> application;
    drivers::ReplicaProgram program({std::string(group), version, {argv, argv + argc}});
    try {
        application = make();
    } catch (const std::exception& thrown) {
        return run_program(program, program.begin_unconstructed(thrown.what()));
    }
    if (application == nullptr) {
        drivers::print_error_line("follow_checked() has got a null pointer: give it an application");
        return 1;
    }
    return run_program(program, program.begin(*application, drivers::SnapshotChecks::kInNewRun));
}

}  // namespace fulmar
