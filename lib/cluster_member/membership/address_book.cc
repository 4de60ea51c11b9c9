#include "cluster_member/membership/address_book.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cluster/member_record_schema.h"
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

AddressBook::AddressBook(const Parts& parts, const MemberRecords& stored)
    : parts_(parts), configured_(parts.options.members) {
    for (const auto& [id, record] : stored) {
        note(record);
    }
}

void AddressBook::note(const MemberRecord& record) {
    if (record.address.empty()) {
        return;
    }
    MemberRecord& known = entries_.try_emplace(record.id, Entry{record}).first->second.record;
    if (std::tie(record.term, record.position) > std::tie(known.term, known.position)) {
        known = record;
    }
}

void AddressBook::announce(const MemberRecord& record, Instant now) {
    note(record);
    entries_.at(record.id).announced_until = now + kAnnouncedFor;
}

const MemberRecord* AddressBook::find(raft::MemberId member) const {
    const auto found = entries_.find(member);
    return found == entries_.end() ? nullptr : &found->second.record;
}

MemberAddress AddressBook::address_of(const MemberRecord& record) const {
    return {.id = record.id,
        .ingress = record.ingress,
        .consensus = ports_after(record.address, 1),
        .log = ports_after(record.address, 2),
        .catchup = ports_after(record.address, 3),
        .feed = parts_.options.layer.reads_log ? ports_after(record.ingress, 4) : ""};
}

bool AddressBook::on_message(const Direction& way, std::span<const std::byte> message, Instant now) {
    const auto known = sbe::Decoder<SeatKnown>::decode(message);
    if (!known || direction_of(*known) != way) {
        return false;
    }
    const std::optional<MemberRecord> record = decode_member_record(known->data<"seat">());
    if (!record || record->address.empty()) {
        return false;
    }
    // A leader knows better, and a member that was removed goes on announcing its last membership.
    const raft::Node& node = parts_.node;
    if (!node.hears_leader() || way.from == node.leader()) {
        announce(*record, now);
    }
    return true;
}

std::optional<Instant> AddressBook::call(const MemberRecord& record, Instant now) {
    if (called_ && called_->record.id != record.id) {
        return std::nullopt;
    }
    if (!called_ || called_->record != record) {
        called_ = {record, now, now};
        look_at_ = now;
    }
    called_->until = now + kCalledFor;
    return called_->since;
}

bool AddressBook::look(Instant now) {
    look_at_ = now + kBookInterval;
    if (entries_.empty() && !called_ && parts_.state.member_records().empty() &&
        parts_.options.members.size() == configured_.size()) {
        return false;
    }
    for (const auto& [id, record] : parts_.state.member_records()) {
        note(record);
    }
    if (called_ && (now >= called_->until || parts_.node.membership().find(called_->record.id) != nullptr)) {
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
    return now < entry.announced_until || (node.membership().find(entry.record.id) != nullptr &&
                                              (!follows || parts_.options.find(entry.record.id) != nullptr));
}

bool AddressBook::renew_members(Instant now) {
    std::vector<MemberAddress> members = configured_;
    for (MemberAddress& member : members) {
        const MemberRecord* record = find(member.id);
        if (record != nullptr && !is_member_address(member.ingress)) {
            // A member that listens on all addresses of its host must still tell clients one of them.
            member.ingress = record->ingress;
        } else if (record != nullptr && member.id != parts_.options.id && member.ingress == record->address) {
            // An entry in [members] alone does not override the member's ingress address.
            member.ingress = record->ingress;
            member.feed = address_of(*record).feed;
        }
    }
    const auto add = [&](const MemberRecord& record) {
        if (std::ranges::count(members, record.id, &MemberAddress::id) == 0) {
            members.push_back(address_of(record));
        }
    };
    if (called_) {
        add(called_->record);
    }
    for (const auto& [id, entry] : entries_) {
        if (is_in_use(entry, now)) {
            add(entry.record);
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
        const std::vector<std::byte> record = encode_member_record(entry.record);
        for (const MemberAddress& to : parts_.options.members) {
            if (parts_.links.is_connected(to.id)) {
                parts_.links.send<SeatKnown>(to.id,
                    [&record](sbe::Encoder<SeatKnown>& known) { known.data<"seat">(std::span(record)); });
            }
        }
    }
}

void AddressBook::list_for_visitors() {
    members_now_.clear();
    const std::optional<raft::MembershipEntry>& committed = parts_.state.membership();
    if (!committed || parts_.state.member_records().empty() || !parts_.health.is_current()) {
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
