#include "cluster_member/membership/address_book.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cluster/seat_schema.h"
#include "cluster/state_machine.h"
#include "cluster/visit_schema.h"
#include "raft/given_up_disks.h"

namespace fulmar::cluster {
namespace {

constexpr Duration kBookInterval = milliseconds(50);
constexpr Duration kAnnouncedFor = seconds(2);
/// The operator's tool repeats its command far more often.
constexpr Duration kCalledFor = seconds(1);

}  // namespace

AddressBook::AddressBook(const Parts& parts, const Seats& stored)
    : parts_(parts), configured_(parts.options.members) {
    for (const auto& [id, seat] : stored) {
        note(seat);
    }
}

void AddressBook::note(const ClusterSeat& seat) {
    if (seat.address.empty()) {
        return;
    }
    ClusterSeat& known = entries_.try_emplace(seat.id, Entry{seat}).first->second.seat;
    if (std::tie(seat.term, seat.position) > std::tie(known.term, known.position)) {
        known = seat;
    }
}

void AddressBook::announce(const ClusterSeat& seat, Instant now) {
    note(seat);
    entries_.at(seat.id).announced_until = now + kAnnouncedFor;
}

const ClusterSeat* AddressBook::find(raft::MemberId member) const {
    const auto found = entries_.find(member);
    return found == entries_.end() ? nullptr : &found->second.seat;
}

MemberAddress AddressBook::address_of(const ClusterSeat& seat) const {
    return {.id = seat.id,
        .ingress = seat.ingress,
        .consensus = ports_after(seat.address, 1),
        .log = ports_after(seat.address, 2),
        .catchup = ports_after(seat.address, 3),
        .feed = parts_.options.layer.reads_log ? ports_after(seat.ingress, 4) : ""};
}

bool AddressBook::on_message(const Direction& way, std::span<const std::byte> message, Instant now) {
    const auto known = sbe::Decoder<SeatKnown>::decode(message);
    if (!known || direction_of(*known) != way) {
        return false;
    }
    const std::optional<ClusterSeat> seat = decode_seat(known->data<"seat">());
    if (!seat || seat->address.empty()) {
        return false;
    }
    // A leader knows better, and a member that was removed goes on announcing its last membership.
    const raft::Node& node = parts_.node;
    if (!node.hears_leader() || way.from == node.leader()) {
        announce(*seat, now);
    }
    return true;
}

std::optional<Instant> AddressBook::call(const ClusterSeat& seat, Instant now) {
    if (called_ && called_->seat.id != seat.id) {
        return std::nullopt;
    }
    if (!called_ || called_->seat != seat) {
        called_ = {seat, now, now};
        look_at_ = now;
    }
    called_->until = now + kCalledFor;
    return called_->since;
}

bool AddressBook::look(Instant now) {
    look_at_ = now + kBookInterval;
    if (entries_.empty() && !called_ && parts_.state.seats().empty() &&
        parts_.options.members.size() == configured_.size()) {
        return false;
    }
    for (const auto& [id, seat] : parts_.state.seats()) {
        note(seat);
    }
    if (called_ && (now >= called_->until || parts_.node.membership().find(called_->seat.id) != nullptr)) {
        called_.reset();
    }
    const bool has_changed = renew_members(now);
    tell_members();
    list_for_visitors();
    return has_changed;
}

/// A follower that catches up passes through memberships of the past, so it waits for its leader's word.
bool AddressBook::is_in_use(const Entry& entry, Instant now) const {
    const raft::Node& node = parts_.node;
    const bool follows = node.role() != raft::Role::kLeader && node.hears_leader();
    return now < entry.announced_until || (node.membership().find(entry.seat.id) != nullptr &&
                                              (!follows || parts_.options.find(entry.seat.id) != nullptr));
}

bool AddressBook::renew_members(Instant now) {
    std::vector<MemberAddress> members = configured_;
    for (MemberAddress& member : members) {
        const ClusterSeat* seat = find(member.id);
        if (seat != nullptr && !is_seat_address(member.ingress)) {
            // A member that listens on all addresses of its host must still tell clients one of them.
            member.ingress = seat->ingress;
        } else if (seat != nullptr && member.id != parts_.options.id && member.ingress == seat->address) {
            // An entry in [members] alone does not override the member's ingress address.
            member.ingress = seat->ingress;
            member.feed = address_of(*seat).feed;
        }
    }
    const auto add = [&](const ClusterSeat& seat) {
        if (std::ranges::count(members, seat.id, &MemberAddress::id) == 0) {
            members.push_back(address_of(seat));
        }
    };
    if (called_) {
        add(called_->seat);
    }
    for (const auto& [id, entry] : entries_) {
        if (is_in_use(entry, now)) {
            add(entry.seat);
        }
    }
    std::ranges::sort(members, {}, &MemberAddress::id);
    if (members == parts_.options.members) {
        return false;
    }
    parts_.options.members = std::move(members);
    return true;
}

void AddressBook::tell_members() {
    for (const auto& [id, entry] : entries_) {
        if (parts_.node.membership().find(id) == nullptr || parts_.options.find(id) == nullptr) {
            continue;
        }
        const std::vector<std::byte> seat = encode_seat(entry.seat);
        for (const MemberAddress& to : parts_.options.members) {
            if (parts_.links.is_connected(to.id)) {
                parts_.links.send<SeatKnown>(
                    to.id, [&seat](sbe::Encoder<SeatKnown>& known) { known.data<"seat">(std::span(seat)); });
            }
        }
    }
}

void AddressBook::list_for_visitors() {
    members_now_.clear();
    const std::optional<raft::MembershipEntry>& committed = parts_.state.membership();
    if (!committed || parts_.state.seats().empty() || !parts_.health.is_current()) {
        return;
    }
    std::string voters;
    std::string learners;
    for (const raft::Member& member : committed->membership.members) {
        if (const MemberAddress* address = parts_.options.find(member.id)) {
            std::string& list = member.is_voter ? voters : learners;
            list += (list.empty() ? "" : ",") + std::to_string(member.id) + "=" + address->ingress;
        } else if (!raft::stands_for_given_up(member)) {
            return;  // A visitor would take it for removed.
        }
    }
    members_now_ = encode_visit<MembersNow>(
        [&](sbe::Encoder<MembersNow>& list) {
            list.set<"term">(parts_.state.term()).set<"position">(committed->position);
            list.data<"voters">(voters).data<"learners">(learners);
        },
        sbe::encoded_length<MembersNow> + voters.size() + learners.size());
}

}  // namespace fulmar::cluster
