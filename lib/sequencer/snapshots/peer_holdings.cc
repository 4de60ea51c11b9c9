#include "sequencer/snapshots/peer_holdings.h"

#include <algorithm>

#include "base/digest.h"

namespace fulmar::sequencer {

std::uint64_t digest_of(const KeptSnapshot& snapshot) {
    const std::uint64_t kind = std::uint64_t{snapshot.application} << 32 | snapshot.version;
    return base::digest(kind, base::digest(snapshot.place.index, snapshot.checksum));
}

MemberHoldings& PeerHoldings::on_heard(raft::MemberId member, Instant now) {
    Peer& peer = peers_[member];
    peer.heard = now;
    return peer.holdings;
}

const MemberHoldings* PeerHoldings::find(raft::MemberId member, Instant now) const {
    const auto found = peers_.find(member);
    return found != peers_.end() && now - found->second.heard <= kSilenceMax ? &found->second.holdings
                                                                             : nullptr;
}

const MemberHoldings* PeerHoldings::find(const raft::Member& member, Instant now) const {
    const MemberHoldings* found = find(member.id, now);
    return found != nullptr && (!member.disk.is_set() || member.disk == found->disk) ? found : nullptr;
}

PeerHoldings::Spread PeerHoldings::spread(std::uint64_t number, raft::Term term, raft::MemberId own,
    const raft::Membership& membership, Instant now) const {
    std::size_t holders = 0;
    std::size_t without_room = 0;
    for (const raft::Member& member : membership.members) {
        if (!member.is_voter) {
            continue;
        }
        if (member.id == own) {
            ++holders;
        } else if (const MemberHoldings* peer = find(member, now); peer != nullptr && peer->term == term) {
            const auto upload = std::ranges::find(peer->uploads, number, &MemberHoldings::Upload::number);
            if (upload != peer->uploads.end()) {
                ++(upload->is_held ? holders : without_room);
            }
        }
    }
    if (holders >= membership.quorum()) {
        return Spread::kQuorum;
    }
    return membership.voters() - without_room < membership.quorum() ? Spread::kNoRoom : Spread::kUnderWay;
}

bool PeerHoldings::lack_alike(
    std::uint64_t held_digest, raft::MemberId own, const raft::Membership& membership, Instant now) const {
    return std::ranges::all_of(membership.members, [&](const raft::Member& member) {
        if (!member.is_voter || member.id == own) {
            return true;
        }
        const MemberHoldings* peer = find(member, now);
        return peer != nullptr ? peer->is_troubled && peer->held_digest == held_digest
                               : find(member.id, now) != nullptr;
    });
}

}  // namespace fulmar::sequencer
