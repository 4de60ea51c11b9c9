/// Keeps the list of the members' addresses (MemberOptions::members) current when operators add members.
///
/// A member learns addresses from its stored log, from its replicated state, and from the other members. The
/// last source is needed after a downtime, because the present leader may have been added meanwhile.
///
/// An address is used only while its member belongs to the cluster. So a restored copy of a cluster does not
/// contact the members of the original.
/// threads: the member's thread.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <vector>

#include "cluster/member_record.h"
#include "cluster_member/consensus_links.h"
#include "health/member_health.h"
#include "raft/node.h"

namespace fulmar::cluster {

class StateMachine;

class AddressBook {
  public:
    /// All of these outlive the book.
    struct Parts {
        MemberOptions& options;
        const raft::Node& node;
        ConsensusLinks& links;
        const StateMachine& state;
        const MemberHealth& health;
    };
    /// `stored` are the member records of the log on disk, which the state has not applied yet.
    AddressBook(const Parts& parts, const MemberRecords& stored);

    /// Returns whether MemberOptions::members has changed.
    [[nodiscard]] bool poll(Instant now) { return now >= look_at_ && look(now); }
    /// Learns an address from another member. Returns false if the message is not a valid SeatKnown.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message, Instant now);
    /// Stores the record's address, unless a newer record of that member is known.
    void note(const MemberRecord& record);
    /// Stores the record, and uses its address for a short time even if the membership lacks that member. The
    /// record must have an address.
    void announce(const MemberRecord& record, Instant now);
    /// Returns the member's newest record that has an address, or null.
    [[nodiscard]] const MemberRecord* find(raft::MemberId member) const;
    [[nodiscard]] MemberAddress address_of(const MemberRecord& record) const;

    /// Connects for a short time to a member that is about to be added. Returns when the attempt began, or
    /// nothing while a different member is being added.
    [[nodiscard]] std::optional<Instant> call(const MemberRecord& record, Instant now);
    void end_call() { called_.reset(); }

    /// Returns an encoded MembersNow for visitors. It is empty if no member has a record, or if this member
    /// is not up to date.
    [[nodiscard]] const std::vector<std::byte>& members_now() const { return members_now_; }

  private:
    struct Entry {
        MemberRecord record;
        Instant announced_until{};  ///< Until then the address is used even if the membership lacks it.
    };
    struct Called {
        MemberRecord record;
        Instant since;
        Instant until;
    };

    [[nodiscard]] bool look(Instant now);
    [[nodiscard]] bool is_in_use(const Entry& entry, Instant now) const;
    [[nodiscard]] bool renew_members(Instant now);
    void tell_members();
    void list_for_visitors();

    const Parts parts_;
    const std::vector<MemberAddress> configured_;
    std::map<raft::MemberId, Entry> entries_;
    std::optional<Called> called_;
    std::vector<std::byte> members_now_;
    Instant look_at_{};
};

}  // namespace fulmar::cluster
