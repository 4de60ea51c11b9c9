#include "drivers/sequencer_runtime/lasting_client.h"

#include <utility>

#include "client/waiter_core.h"
#include "drivers/client_runtime/route_search.h"
#include "drivers/memory_map/file_memory_map.h"
#include "drivers/memory_map/system_clock.h"
#include "drivers/memory_map/user_path.h"
#include "fulmar/route.h"

namespace fulmar::drivers {

Status probe_driver(const std::string& dir) {
    FileMemoryMap memory_map;
    SystemClock clock;
    FULMAR_TRY(expanded, expand_home(dir.empty() ? default_directory() : dir));
    FULMAR_TRY_VOID(Client::try_connect({.dir = std::move(expanded)}, {&memory_map, &clock}));
    return Done{};
}

LastingClient::LastingClient(ClientOptions options, Sealing sealing)
    : options_(std::move(options)), sealing_(std::move(sealing)) {
    options_.own_thread = true;
}

Status LastingClient::connect() {
    if (client_ && !client_->is_closed()) {
        return Done{};
    }
    FULMAR_TRY_VOID(probe_driver(options_.dir));
    FULMAR_TRY(client, Client::connect(options_));
    FULMAR_TRY_VOID(sealing_.check(*client));
    disconnect();
    client_ = std::move(client);
    waiter_.watch(*client_);
    return Done{};
}

Result<std::string> LastingClient::connect_for(const SequencerOptions& sequencer) {
    FULMAR_TRY_VOID(connect());
    return sequencer.channel == kLocalChannel ? channel_for_members(*client_, sequencer.members)
                                              : Result<std::string>(sequencer.channel);
}

void LastingClient::disconnect() {
    waiter_.core().forget_watched();
    client_.reset();
}

}  // namespace fulmar::drivers
