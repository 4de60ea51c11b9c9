#include "drivers/sequencer_runtime/lasting_client.h"

#include <utility>

#include "client/waiter_core.h"
#include "drivers/client_runtime/route_search.h"
#include "fulmar/route.h"

namespace fulmar::drivers {

LastingClient::LastingClient(ClientOptions options, Sealing sealing)
    : options_(std::move(options)), sealing_(std::move(sealing)) {
    options_.own_thread = true;
}

LastingClient::~LastingClient() {
    if (MediaDriver* inside = thread_.driver()) {
        (void)inside->poll();
    }
}

Status LastingClient::place(PollingWishes wishes, std::string party, const ErrorHandler& tell) {
    FULMAR_TRY_VOID(sealing_.check_variable());
    party_ = std::move(party);
    rests_ = wishes.rests;
    // A session's streams are made while its requests wait, so their memory comes as it is used.
    wishes.settings.emplace_back("term-buffer-sparse-file=true");
    sealing_.add_to(wishes.settings);
    return thread_.start(wishes, options_, tell);
}

Status LastingClient::connect() {
    if (client_ && !client_->is_closed()) {
        return Done{};
    }
    if (!thread_.polls_driver()) {
        FULMAR_TRY_VOID(probe_driver(options_.dir));
    }
    FULMAR_TRY(client, Client::connect(options_));
    FULMAR_TRY_VOID(sealing_.check(*client));
    disconnect();
    client_ = std::move(client);
    thread_.watch(*client_, waiter_);
    if (!party_.empty()) {
        // It is only for display, so a driver without room for it serves all the same.
        (void)thread_.show(placement_, *client_, party_);
    }
    return Done{};
}

Result<std::string> LastingClient::connect_for(const SequencerOptions& sequencer) {
    FULMAR_TRY_VOID(connect());
    return sequencer.channel == kLocalChannel ? channel_for_members(*client_, sequencer.members)
                                              : Result<std::string>(sequencer.channel);
}

void LastingClient::disconnect() {
    waiter_.core().forget_watched();
    placement_ = {};
    client_.reset();
}

}  // namespace fulmar::drivers
