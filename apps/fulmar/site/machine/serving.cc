#include "apps/fulmar/site/machine/serving.h"

#include <cerrno>
#include <chrono>
#include <csignal>
#include <fcntl.h>
#include <future>
#include <string_view>
#include <unistd.h>

#include "apps/fulmar/site/deploy/installer.h"
#include "apps/fulmar/site/machine/wire.h"
#include "drivers/files/descriptor.h"

namespace fulmar::site {
namespace {

constexpr std::chrono::seconds kSignOfLifeInterval{5};

/// If the deploy has gone, the input ends too.
void send_to_deploy(int output, std::string_view bytes) {
    while (!bytes.empty()) {
        const ssize_t sent = ::write(output, bytes.data(), bytes.size());
        if (sent < 0 && errno != EINTR) {
            return;
        }
        bytes.remove_prefix(sent < 0 ? 0 : static_cast<std::size_t>(sent));
    }
}

MachineAnswer carry_out_request(Machine& machine, const MachineRequest& request) {
    if (request.survey) {
        Result<Survey> found = survey(machine, *request.survey);
        return found ? MachineAnswer{.survey = *std::move(found)} : MachineAnswer{found.error().message};
    }
    if (request.takeover) {
        Result<ZoneHost> host = take_step(machine, *request.takeover);
        return host ? MachineAnswer{.host = *std::move(host)} : MachineAnswer{host.error().message};
    }
    const Status done = request.step ? site::apply(machine, *request.step) : Done{};
    return done ? MachineAnswer{}
                : MachineAnswer{done.error().message, {}, done.error().code == ErrorCode::kStorageSpace};
}

MachineAnswer work_with_signs_of_life(Machine& machine, const MachineRequest& request, int output) {
    std::future<void> signs;  // Its destructor waits for the thread, which that of `work` has ended.
    std::promise<void> work;
    signs = std::async(std::launch::async, [output, end = work.get_future()] {
        while (end.wait_for(kSignOfLifeInterval) == std::future_status::timeout) {
            send_to_deploy(output, "\n");
        }
    });
    return carry_out_request(machine, request);
}

}  // namespace

void outlast_signal(int number) {
    struct sigaction action {};
    action.sa_handler = [](int) {};
    action.sa_flags = SA_RESTART;
    (void)::sigaction(number, &action, nullptr);
}

Status serve_deploy(Machine& machine) {
    outlast_signal(SIGHUP);
    outlast_signal(SIGPIPE);
    // Nothing else that this process prints may get between the answers.
    const drivers::Descriptor output(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
    (void)::dup2(STDERR_FILENO, STDOUT_FILENO);
    send_to_deploy(output.get(), to_wire(own_greeting()));
    while (true) {
        FULMAR_TRY(request, read_request(stdin));
        if (!request) {
            return Done{};
        }
        send_to_deploy(output.get(), to_wire(work_with_signs_of_life(machine, *request, output.get())));
    }
}

}  // namespace fulmar::site
