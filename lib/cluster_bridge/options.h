/// Lets a member run a ClusteredService in Aeron's own Java container (lib/decisions/0158).
/// threads: values.
#pragma once

#include <cstdint>
#include <string_view>

#include "cluster_member/options.h"

namespace fulmar::bridge {

inline constexpr std::string_view kServiceName = "aeron";

struct Options {
    std::int32_t app_version = 1;  ///< packed as in base/semantic_version.h
    std::int32_t archive_stream_id = 10;
    /// The service has no state, so an automatic snapshot counts even if it has written nothing.
    bool accepts_empty_snapshots = false;
    /// The service waits for a client that reads at least so fast.  units: bytes a second
    std::int64_t slowest_client = 1'000'000;
    /// A snapshot must fit into half of the longest term.  units: bytes, with the frames' headers
    std::int64_t snapshot_max = std::int64_t{512} << 20;
};

[[nodiscard]] constexpr std::int32_t major_of(std::int32_t version) {
    return version >> 16;
}

/// Returns whether members or containers use a stream of this id.
[[nodiscard]] constexpr bool is_stream_taken(std::int32_t id) {
    return (id >= 100 && id <= 110) || (id >= 7100 && id < 7200);
}

/// The member must have no other service.
void install(cluster::MemberOptions& member, const Options& options);

}  // namespace fulmar::bridge
