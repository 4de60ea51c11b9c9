#include "apps/fulmar/cluster/member_troubles.h"

#include <algorithm>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <set>

#include "apps/watch/overview.h"

namespace fulmar::cli {

nlohmann::ordered_json troubles_json(const health::Troubles& troubles, const health::Reader& reader) {
    // Scripts take an empty `advice` for a sound service, also during a rolling restart.
    using enum health::Kind;
    std::set unadvised{kNoSpareVoter, kUnreachable, kCatchingUp, kMemberBehind, kMayFoundAlone, kStarting,
        kApplicationBehind, kInputsHeld, kCanaryDiffers, kPeersRefused, kLastReplica, kBackupSilent, kLimited,
        kOverloaded, kReplicaBehind, kSlowRecovery, kLearnerInServingZone};
    if (reader.verb == "sequencer status") {
        unadvised.insert(kEvenVoters);
    }
    std::vector<std::string> advice;
    for (const health::Trouble& trouble : troubles) {
        if (!unadvised.contains(trouble.kind)) {
            advice.push_back(words_for(trouble, reader).text);
        }
    }
    return {{"advice", advice}, {"troubles", watch::to_json(troubles, reader)}};
}

void print_troubles(health::Troubles troubles, const health::Reader& reader) {
    std::ranges::stable_sort(troubles, std::greater(), &health::Trouble::severity);
    for (const health::Trouble& trouble : troubles) {
        fmt::print("{}: {}\n", to_string(trouble.severity()), words_for(trouble, reader).text);
    }
}

}  // namespace fulmar::cli
