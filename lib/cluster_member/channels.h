/// The channels that members talk and publish by.
///
/// The stream of a leader has its leadership term for a session id: a term has one leader, and publishes
/// once. So a follower knows the stream of the leader it follows by the term, and no other is taken for it.
/// Catch-up streams have negative ones. threads: functions of their arguments.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster_log/log_options.h"
#include "cluster_member/options.h"

namespace fulmar::cluster {

/// Returns the parameters of every channel between members.
[[nodiscard]] std::string between_members(const MemberOptions& options);
/// What this member listens on, of one purpose: its own address and those for single peers. Anybody with a
/// role may send to the ingress, and only members to the others.
[[nodiscard]] std::vector<std::string> own_channels(
    const MemberOptions& options, std::string MemberAddress::*purpose);

[[nodiscard]] std::string listen_channel(const std::string& address);
[[nodiscard]] std::string consensus_channel(const MemberOptions& options, const std::string& address);

/// A leader's log from `position` on, to as many as destinations are added; it goes on when `followers` of
/// them have room for it, and by itself when that is 0.
/// `attempt` tells apart the streams that one member makes for one term.
[[nodiscard]] std::string log_channel(const MemberOptions& options, raft::Term term, std::int64_t position,
    std::size_t followers, std::uint16_t attempt);
/// By which a leader reads its own.
[[nodiscard]] std::string log_spy_channel(raft::Term term, std::uint16_t attempt);
/// A snapshot's bytes, to one who lacks it.
[[nodiscard]] std::string snapshot_channel(
    const MemberOptions& options, const std::string& address, std::int32_t session_id);
/// The log from `position` on, again, to one who has missed it. The caller adds who that may be.
[[nodiscard]] std::string catchup_channel(
    const MemberOptions& options, const std::string& address, std::int32_t session_id, std::int64_t position);

/// Returns the parameters that make a stream begin at `position` of the log. All streams of the log have the
/// same terms, whoever publishes them.
[[nodiscard]] std::string log_shape(const MemberOptions& options, std::int64_t position);

}  // namespace fulmar::cluster
