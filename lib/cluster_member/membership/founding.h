/// Keeps a member with an empty directory from founding a second cluster (lib/decisions/0075).
///
/// Such a member may not know the others, since they were added after its configuration was written. So
/// members call each one of their membership that does not answer. A member that is called founds nothing,
/// and learns the caller's address.
/// threads: the member's.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>

#include "cluster/call_schema.h"
#include "cluster_member/membership/address_book.h"
#include "cluster_member/membership/peer_histories.h"

namespace fulmar::cluster {

class Founding {
  public:
    /// All of these outlive it. The options still have the configuration's members.
    struct Parts {
        const MemberOptions& options;
        const raft::Node& node;
        ConsensusLinks& links;
        const PeerHistories& histories;
        AddressBook& book;
    };
    explicit Founding(const Parts& parts);

    void poll(Instant now);
    /// A member of this history has spoken, and needs no call for now.
    void on_heard(raft::MemberId member, Instant now);
    /// Returns false if the datagram is no valid call to this member.
    [[nodiscard]] bool on_call(std::span<const std::byte> datagram, Instant now);

    /// Whether the member must neither campaign nor vote, since that could found a cluster.
    [[nodiscard]] bool is_barred() const {
        return is_new() && (!parts_.options.may_found || caller_ || is_listening_);
    }
    /// Whether this member's cluster was founded although an older one lists the member.
    [[nodiscard]] bool is_second(Instant now) const { return now < second_until_; }
    /// Notes in the health what keeps the member from founding, or might let it found a second cluster.
    void describe(MemberHealth& health) const;

  private:
    [[nodiscard]] bool is_new() const { return parts_.node.membership_position() == 0; }
    void call(raft::MemberId member);
    void on_outsider(const sbe::Decoder<MemberCall>& call, Instant now);

    const Parts parts_;
    const bool lists_only_itself_;
    bool is_listening_;
    std::optional<Instant> listening_since_;
    std::optional<raft::MemberId> caller_;
    Instant second_until_{};
    std::map<raft::MemberId, Instant> call_at_;
};

}  // namespace fulmar::cluster
