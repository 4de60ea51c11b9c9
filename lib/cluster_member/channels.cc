#include "cluster_member/channels.h"

#include "base/position.h"
#include "cluster_member/peers.h"
#include "config/aliases.h"

namespace fulmar::cluster {
namespace {

/// Each attempt has an endpoint of its own, since the driver may still hold the session of the last one.
std::string log_tag(raft::Term term, std::uint16_t attempt) {
    return std::to_string(
        std::int64_t{7'100'000'000'000} + (std::int64_t{attempt} << 31) + log_session_id(term));
}

}  // namespace

std::string between_members(const MemberOptions& options) {
    return config::service_parameter() + role_parameter(options, LinkRole::kMember);
}

std::vector<std::string> own_channels(const MemberOptions& options, std::string MemberAddress::*purpose) {
    const std::string peer =
        purpose == &MemberAddress::ingress ? ingress_parameters(options) : between_members(options);
    std::vector<std::string> channels;
    if (const MemberAddress* own = options.find(options.id)) {
        channels.push_back(listen_channel(own->*purpose) + peer);
    }
    for (const MemberAddress& further : options.further_own) {
        if (!(further.*purpose).empty()) {
            channels.push_back(listen_channel(further.*purpose) + peer);
        }
    }
    return channels;
}

std::string listen_channel(const std::string& address) {
    return "aeron:udp?endpoint=" + address;
}

std::string consensus_channel(const MemberOptions& options, const std::string& address) {
    // What a member that is gone has not heard is worth nothing to who comes back.
    return "aeron:udp?endpoint=" + address + "|term-length=64k|linger=0" + between_members(options);
}

std::string log_channel(const MemberOptions& options, raft::Term term, std::int64_t position,
    std::size_t followers, std::uint16_t attempt) {
    const std::string flow =
        followers == 0 ? "fc=free|ssc=true" : "fc=quorum,g:/" + std::to_string(followers);
    return "aeron:udp?control-mode=manual|tags=" + log_tag(term, attempt) +
           "|session-id=" + std::to_string(log_session_id(term)) + "|linger=0|" + flow +
           log_shape(options, position) + between_members(options);
}

std::string log_spy_channel(raft::Term term, std::uint16_t attempt) {
    return "aeron-spy:aeron:udp?tags=" + log_tag(term, attempt) +
           "|session-id=" + std::to_string(log_session_id(term));
}

std::string snapshot_channel(
    const MemberOptions& options, const std::string& address, std::int32_t session_id) {
    return "aeron:udp?endpoint=" + address + "|session-id=" + std::to_string(session_id) +
           "|term-length=1m|mtu=" + std::to_string(options.log_mtu) + between_members(options);
}

std::string catchup_channel(const MemberOptions& options, const std::string& address, std::int32_t session_id,
    std::int64_t position) {
    return "aeron:udp?endpoint=" + address + "|session-id=" + std::to_string(session_id) +
           "|linger=0|eos=false" + log_shape(options, position);
}

std::string log_shape(const MemberOptions& options, std::int64_t position) {
    const std::int64_t term_id = position / options.log_term_length;
    return "|term-length=" + std::to_string(options.log_term_length) +
           "|mtu=" + std::to_string(options.log_mtu) + "|init-term-id=0|term-id=" + std::to_string(term_id) +
           "|term-offset=" + std::to_string(position % options.log_term_length);
}

}  // namespace fulmar::cluster
