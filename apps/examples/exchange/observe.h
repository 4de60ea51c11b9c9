/// What programs of the exchange share: the flags by which they find the sequencer, and the main loop of
/// those that follow the order without writing.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "../example.h"
#include "drivers/output/output.h"
#include "drivers/sequencer_runtime/connection_flags.h"
#include "drivers/sequencer_runtime/start.h"
#include "fulmar/sequencer.h"
#include "fulmar/waiter.h"

namespace exchange {

struct SequencerFlags {
    fulmar::drivers::ConnectionFlags given;
    fulmar::ClientOptions driver;
    fulmar::SequencerOptions sequencer;

    void add_to(fulmar::examples::CommandLine& command) {
        given.add_to(command.flags());
        command.flags().callback([this]() -> fulmar::Status {
            FULMAR_TRY_VOID(given.find());
            return given.apply(driver, sequencer);
        });
    }
    /// Waits for the driver, as an observer waits for the cluster. Null: Ctrl-C came first.
    [[nodiscard]] fulmar::Result<std::shared_ptr<fulmar::Client>> await_driver(const char* name) {
        driver.name = name;
        return fulmar::drivers::await_start(
            driver, sequencer, [] { return !fulmar::examples::running; }, given.sealing());
    }
};

/// Until Ctrl-C. each_round: called between messages. Returns the exit status.
template <class EachRound>
int observe(fulmar::Client& client, const SequencerFlags& flags, std::string_view name,
    fulmar::Application& application, EachRound&& each_round) {
    // It registers, so that the members keep its snapshots and it need not read the whole order again.
    fulmar::FollowerOptions options{
        .sequencer = flags.sequencer, .writes = false, .waits_for_cluster = true, .registers = true};
    options.sequencer.on_error = [](const fulmar::Error& error) {
        fulmar::drivers::print_error_line(error.message);
    };
    auto follower = fulmar::Follower::join(client, std::move(options));
    if (!follower) {
        return fulmar::examples::failed(follower.error());
    }
    (*follower)->add(name, 1, application);
    fulmar::Waiter waiter(client);
    while (fulmar::examples::running && !(*follower)->error()) {
        const fulmar::Instant now = client.now();
        const int work = (*follower)->poll(now);
        each_round();
        waiter.idle(work, (*follower)->next_due(now));
    }
    if (!(*follower)->error()) {
        return 0;
    }
    const int status = fulmar::examples::failed(*(*follower)->error());
    const fulmar::EndReason reason = (*follower)->end_reason();
    const bool must_restart =
        reason == fulmar::EndReason::kOtherHistory || reason == fulmar::EndReason::kMustRestart;
    return must_restart ? fulmar::kRestartStatus : status;
}

}  // namespace exchange
