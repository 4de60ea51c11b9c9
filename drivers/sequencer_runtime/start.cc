#include "drivers/sequencer_runtime/start.h"

#include <chrono>
#include <string>
#include <thread>
#include <utility>

#include "drivers/client_runtime/route_search.h"
#include "drivers/memory_map/file_memory_map.h"
#include "drivers/memory_map/system_clock.h"
#include "drivers/memory_map/user_path.h"
#include "drivers/output/output.h"
#include "fulmar/route.h"

namespace fulmar::drivers {
namespace {

/// Repeats `attempt` while that is worth it. Returns false once `gives_up` returns true.
Result<bool> repeat(const std::function<Status()>& attempt, const std::function<bool()>& gives_up) {
    constexpr std::chrono::milliseconds kPause(100);
    constexpr int kSilentAttempts = 10;  // for programs that a script starts together
    std::string reported;
    for (int attempts = 1; !gives_up(); ++attempts) {
        const Status done = attempt();
        if (done) {
            return true;
        }
        if (!is_worth_waiting(done.error())) {
            return Unexpected{done.error()};
        }
        if (attempts > kSilentAttempts && done.error().message != reported) {
            reported = done.error().message;
            print_error_line("waiting: " + reported);
        }
        std::this_thread::sleep_for(kPause);
    }
    return false;
}

}  // namespace

Status probe_driver(const std::string& dir) {
    FileMemoryMap memory_map;
    SystemClock clock;
    FULMAR_TRY(expanded, expand_home(dir.empty() ? default_directory() : dir));
    FULMAR_TRY_VOID(Client::try_connect({.dir = std::move(expanded)}, {&memory_map, &clock}));
    return Done{};
}

Result<std::unique_ptr<Client>> await_start(
    ClientOptions driver, SequencerOptions& sequencer, const std::function<bool()>& gives_up) {
    FULMAR_TRY(has_driver, repeat([&] { return probe_driver(driver.dir); }, gives_up));
    if (!has_driver) {
        return std::unique_ptr<Client>();
    }
    FULMAR_TRY(client, Client::connect(std::move(driver)));
    const auto find_route = [&]() -> Status {
        if (sequencer.channel == kLocalChannel) {
            FULMAR_TRY(chosen, channel_for_members(*client, sequencer.members));
            sequencer.channel = std::move(chosen);
        }
        return Done{};
    };
    FULMAR_TRY(has_route, repeat(find_route, gives_up));
    return has_route ? std::move(client) : nullptr;
}

}  // namespace fulmar::drivers
