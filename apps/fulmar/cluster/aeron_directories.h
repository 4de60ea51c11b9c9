/// Reads the state of a member of Aeron Cluster out of its two directories, and changes nothing there.
/// threads: one.
#pragma once

#include <memory>
#include <string>

#include "cluster_bridge/aeron_state.h"

namespace fulmar::cli {

struct AeronMember {
    bridge::AeronSnapshot snapshot;
    std::unique_ptr<bridge::AeronState> state;
};

/// errors: the member runs, its last snapshot is not all of its state, or a file is missing or damaged.
[[nodiscard]] Result<AeronMember> read_aeron_member(
    const std::string& cluster_dir, const std::string& archive_dir);

}  // namespace fulmar::cli
