/// `fulmar-perf own-core` gives one real party of a sequencer a core, and plays the others on a second core.
#pragma once

#include <cstdint>
#include <string>

#include "drivers/flags/flags.h"

namespace fulmar::perf::own_core {

struct Settings {
    std::string subject = "leader";  ///< the party that has a core of its own
    int gateways = 0;  ///< Each sends one message in a packet. 0: one gateway sends full frames.
    bool omits_answers = false;
    std::string logs;  ///< The subject writes its log there. Empty: the writes are dropped.
    std::string durability = "quorum";
    std::int32_t size = 288;
    std::int32_t mtu = 1408;
    std::string hugepages = "auto";
    double duration_s = 3;
    bool json = false;

    [[nodiscard]] bool is_member() const { return subject == "leader" || subject == "follower"; }
};

drivers::Flags* add_verb(drivers::Flags& app, Settings& settings);
/// Returns the exit status: 0 if the run has passed, 1 if its proof has failed, and 2 if it could not run.
int run(const Settings& settings);

}  // namespace fulmar::perf::own_core
