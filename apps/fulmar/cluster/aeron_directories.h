/// Reads the state of a member of Aeron Cluster out of its two directories, and changes nothing there.
/// threads: one.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cluster_bridge/aeron_state.h"

namespace fulmar::cli {

struct AeronDirectories {
    std::string cluster;
    std::string archive;
    std::vector<std::string> witnesses;  ///< the clusterDirs of other members
    std::size_t member_count = 0;        ///< of the old cluster, or 0 if the user has not said it
    bool takes_any_role = false;
};

struct AeronMember {
    bridge::AeronSnapshot snapshot;
    std::unique_ptr<bridge::AeronState> state;
    bool has_led = false;  ///< It is known to have led when it took the snapshot.
};

/// errors: the member runs or was not the leader, its last snapshot is not all of its state, a file is
/// missing or damaged, or too few witnesses show that the other members have ended too.
[[nodiscard]] Result<AeronMember> read_aeron_member(const AeronDirectories& dirs);

}  // namespace fulmar::cli
