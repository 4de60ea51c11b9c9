/// Keeps a member with an empty directory from founding a cluster by itself, and from founding a second one
/// (lib/decisions/0075).
///
/// An operator's permission is not stored, so a member that restarts without its disk never has it.
///
/// Such a member cannot find its cluster if the present members were added after its configuration was
/// written. So the cluster finds it: each member sends a MemberCall to any member that has gone silent. A
/// member that receives a call founds no cluster, and learns the caller's address.
/// threads: the member's thread.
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
    /// All of these outlive this object. At construction, `options` must still list only the configured
    /// members.
    struct Parts {
        const MemberOptions& options;
        const raft::Node& node;
        ConsensusLinks& links;
        const PeerHistories& histories;
        AddressBook& book;
    };
    explicit Founding(const Parts& parts);

    void poll(Instant now);
    /// A message has arrived from a member of this history, so that member needs no MemberCall for a while.
    void on_heard(raft::MemberId member, Instant now);
    /// Returns false if the datagram is not a valid MemberCall to this member.
    [[nodiscard]] bool on_call(std::span<const std::byte> datagram, Instant now);

    /// Carries out `fulmar cluster found`. The member that the operator has `asked` passes it on to all that
    /// it lists.  errors: a cluster exists, or kResourceTemporarilyUnavailable while a member is missing.
    [[nodiscard]] Status found(raft::MemberId asked);

    /// Whether the member must neither campaign nor vote for an empty log, since that could found a cluster.
    [[nodiscard]] bool is_barred() const { return is_new() && (!may_found() || caller_ || is_listening_); }
    /// Whether this member's cluster was founded although an older one lists the member.
    [[nodiscard]] bool is_second(Instant now) const { return now < second_until_; }
    /// Records in `health` what keeps the member from founding a cluster, and whether it could found a second
    /// one.
    void describe(MemberHealth& health) const;

  private:
    [[nodiscard]] bool is_new() const { return parts_.node.membership_position() == 0; }
    [[nodiscard]] bool may_found() const;
    [[nodiscard]] Status check_others() const;
    void call(raft::MemberId member);
    void on_outsider(const sbe::Decoder<MemberCall>& call, Instant now);

    const Parts parts_;
    const bool lists_only_itself_;
    bool is_listening_;
    bool is_permitted_ = false;
    std::optional<Instant> listening_since_;
    std::optional<raft::MemberId> caller_;
    Instant second_until_{};
    std::map<raft::MemberId, Instant> call_at_;
};

}  // namespace fulmar::cluster
