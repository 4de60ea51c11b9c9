/// Lets a member run a ClusteredService in Aeron's own Java container (lib/decisions/0158).
/// threads: values.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "cluster/cluster_schema.h"
#include "cluster_member/options.h"
#include "wire/frame.h"

namespace fulmar::bridge {

inline constexpr std::string_view kServiceName = "aeron";

struct Options {
    std::int32_t app_version = 1;  ///< packed as in base/semantic_version.h
    std::int32_t archive_stream_id = 10;
    /// Whether a snapshot counts to which the service has written nothing.
    bool empty_snapshots = false;
    /// The service waits for a client that reads at least so fast. Without a value, AnswerRelay chooses.
    /// units: bytes a second
    std::optional<std::int64_t> slowest_client{};
    /// A program on the member's driver decides who gets a session (login_relay.h).
    bool relays_logins = false;
    /// Aeron's own limit. A longer answer throws, and only on the leader.  units: bytes, with its header
    std::int32_t answer_max = wire::kMessageLengthMax;
    /// A snapshot must fit into half of the longest term.  units: bytes, with the frames' headers
    std::int64_t snapshot_max = std::int64_t{512} << 20;
};

[[nodiscard]] constexpr std::int32_t major_of(std::int32_t version) {
    return version >> 16;
}

/// In the order of cluster::TimeUnit.
inline constexpr std::array kAeronsUnits{
    cluster::ClusterTimeUnit::kNanos, cluster::ClusterTimeUnit::kMicros, cluster::ClusterTimeUnit::kMillis};

/// A time that nanoseconds since 1970 cannot hold becomes the nearest one that they can.
[[nodiscard]] constexpr std::int64_t in_nanoseconds(cluster::TimeUnit unit, std::int64_t time) {
    const std::int64_t unit_ns = seconds(1).ns / in_unit(unit, seconds(1).ns);
    return std::clamp<std::int64_t>(time, 0, INT64_MAX / unit_ns) * unit_ns;
}

/// Returns whether members or containers use a stream of this id.
[[nodiscard]] constexpr bool is_stream_taken(std::int32_t id) {
    return (id >= 100 && id <= 110) || (id >= 7100 && id < 7200);
}

/// The member must have no other service.
void install(cluster::MemberOptions& member, const Options& options);

}  // namespace fulmar::bridge
