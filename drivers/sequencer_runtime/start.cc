#include "drivers/sequencer_runtime/start.h"

#include <chrono>
#include <thread>
#include <utility>

#include "drivers/output/output.h"
#include "drivers/sequencer_runtime/lasting_client.h"

namespace fulmar::drivers {

Result<bool> StartAttempts::attempt(LastingClient& client, SequencerOptions& sequencer) {
    constexpr int kSilentFailures = 10;  // for programs that a script starts together
    auto channel = client.connect_for(sequencer);
    if (channel) {
        sequencer.channel = *std::move(channel);
        return true;
    }
    if (!is_worth_waiting(channel.error())) {
        return Unexpected{channel.error()};
    }
    if (++failures_ > kSilentFailures && channel.error().message != reported_) {
        reported_ = channel.error().message;
        print_error_line("waiting: " + reported_);
    }
    return false;
}

Result<std::shared_ptr<Client>> await_start(ClientOptions driver, SequencerOptions& sequencer,
    const std::function<bool()>& gives_up, Sealing sealing) {
    LastingClient client(std::move(driver), std::move(sealing));
    for (StartAttempts attempts; !gives_up();) {
        FULMAR_TRY(is_connected, attempts.attempt(client, sequencer));
        if (is_connected) {
            return client.get();
        }
        std::this_thread::sleep_for(std::chrono::nanoseconds(StartAttempts::kPause.ns));
    }
    return std::shared_ptr<Client>();
}

}  // namespace fulmar::drivers
