#include "cluster_member/health/peer_settings.h"

#include <algorithm>

#include "base/printable.h"
#include "cluster/comparison_schema.h"
#include "cluster/member_record.h"
#include "cluster/settings_schema.h"
#include "cluster_member/sealing.h"
#include "health/zone_health.h"

namespace fulmar::cluster {
namespace {

std::string differing_setting(const sbe::Decoder<OwnSettings>& theirs, const MemberOptions& own) {
    const auto line = [&](const std::string& key, const std::string& there, const std::string& here) {
        return "member " + std::to_string(theirs.get<"from">()) + " has " + key + " = " + there +
               ", and member " + std::to_string(own.id) + " has " + here;
    };
    const auto mode = [](std::size_t number) {
        return std::string(number < raft::kDurabilityNames.size() ? raft::kDurabilityNames[number] : "?");
    };
    if (const std::int32_t length = theirs.get<"logTermLength">(); length != own.log_term_length) {
        return line("log-term-length", std::to_string(length), std::to_string(own.log_term_length));
    }
    if (const std::int32_t mtu = theirs.get<"logMtu">(); mtu != own.log_mtu) {
        return line("log-mtu", std::to_string(mtu), std::to_string(own.log_mtu));
    }
    if (const auto here = static_cast<std::uint8_t>(own.durability); theirs.get<"durability">() != here) {
        return line("durability", mode(theirs.get<"durability">()), mode(here));
    }
    if (theirs.get<"writers">().value_or(0) != own.layer.writers_digest) {
        return "member " + std::to_string(theirs.get<"from">()) +
               " has other sequencer.applications or sequencer.logins than member " + std::to_string(own.id);
    }
    if (const auto logins = theirs.get<"loginNames">();
        logins && (*logins != 0) != (own.login_digests.names != 0)) {
        const auto [with, without] =
            *logins != 0 ? std::pair(theirs.get<"from">(), own.id) : std::pair(own.id, theirs.get<"from">());
        return "member " + std::to_string(with) + " has a credentials-file, and member " +
               std::to_string(without) + " has none";
    }
    return {};
}

int rank_of(raft::Durability durability) {
    return durability == raft::Durability::kAll ? 2 : durability == raft::Durability::kQuorum ? 1 : 0;
}

}  // namespace

void PeerSettings::note_own() {
    strictness_.note(options_.id, Strictness::Setting::kLogins, options_.login_digests.names != 0 ? 1 : 0);
    strictness_.note(options_.id, Strictness::Setting::kWriters, options_.layer.writers_digest != 0 ? 1 : 0);
    strictness_.note(options_.id, Strictness::Setting::kDurability, rank_of(options_.durability));
}

void PeerSettings::tell(raft::MemberId to) {
    links_.send<OwnSettings>(to, [&](sbe::Encoder<OwnSettings>& message) {
        const MemberAddress& own = *options_.find(options_.id);
        const bool is_usual = is_member_address(own.ingress) && ports_after(own.ingress, 1) == own.consensus;
        const bool is_outside = node_.role() == raft::Role::kLeader &&
                                node_.membership().find(to) == nullptr &&
                                node_.membership_position() <= node_.commit();
        message.set<"logTermLength">(options_.log_term_length)
            .set<"logMtu">(options_.log_mtu)
            .set<"durability">(static_cast<std::uint8_t>(options_.durability))
            .set<"writers">(options_.layer.writers_digest)
            .set<"loginNames">(options_.login_digests.names)
            .set<"loginSecrets">(requires_sealing(options_) ? options_.login_digests.secrets : 0)
            .set<"usableUntil">(copy_of(options_.id).until)
            .set<"isPartial">(copy_of(options_.id).is_partial ? 1 : 0)
            .set<"isOutside">(is_outside ? 1 : 0);
        message.data<"ingress">(options_.further_own.empty()
                                    ? std::string_view(own.ingress).substr(0, is_usual ? 0 : kComparedTextMax)
                                    : "*");
        message.data<"zone">(std::string_view(options_.zone).substr(0, kZoneNameMax));
    });
}

bool PeerSettings::on_message(const Direction& way, std::span<const std::byte> message) {
    const auto theirs = sbe::Decoder<OwnSettings>::decode(message);
    if (!theirs || direction_of(*theirs) != way) {
        return false;
    }
    Told& told = told_[way.from];
    told.difference = differing_setting(*theirs, options_);
    if (const auto logins = theirs->get<"loginNames">()) {
        strictness_.note(way.from, Strictness::Setting::kLogins, *logins != 0 ? 1 : 0);
    }
    strictness_.note(
        way.from, Strictness::Setting::kWriters, theirs->get<"writers">().value_or(0) != 0 ? 1 : 0);
    strictness_.note(way.from, Strictness::Setting::kDurability,
        rank_of(static_cast<raft::Durability>(theirs->get<"durability">())));
    told.lacks_us = theirs->get<"isOutside">() != 0;
    told.logins = {theirs->get<"loginNames">().value_or(0), theirs->get<"loginSecrets">().value_or(0)};
    copies_[way.from] = {
        theirs->get<"usableUntil">().value_or(-1), theirs->get<"isPartial">().value_or(0) != 0};
    if (told.ingress != theirs->data<"ingress">()) {
        told.ingress = base::printable(theirs->data<"ingress">());
    }
    if (const std::string_view zone = theirs->data<"zone">(); is_zone_name(zone)) {
        zones_[way.from] = zone;
    } else {
        zones_.erase(way.from);
    }
    return true;
}

std::string_view PeerSettings::zone_of(raft::MemberId member) const {
    if (member == options_.id) {
        return options_.zone;
    }
    const auto found = zones_.find(member);
    return found == zones_.end() ? std::string_view() : found->second;
}

void PeerSettings::remember(const std::map<raft::MemberId, std::string>& zones) {
    std::ranges::copy_if(zones, std::inserter(zones_, zones_.end()),
        [this](const auto& each) { return each.first != options_.id && is_zone_name(each.second); });
}

bool PeerSettings::lacks_logins(raft::MemberId member) const {
    const auto lacks = [](std::uint64_t theirs, std::uint64_t ours) {
        constexpr int kHashBits = MemberOptions::LoginDigests::kHashBits;
        return theirs != 0 && theirs != ours && theirs >> kHashBits <= ours >> kHashBits;
    };
    const Told* told = find(member);
    const MemberOptions::LoginDigests& own = options_.login_digests;
    return told != nullptr &&
           (lacks(told->logins.names, own.names) || lacks(told->logins.secrets, own.secrets));
}

void PeerSettings::set_own_copy(const UsableCopy& copy) {
    if (std::exchange(copies_[options_.id], copy).is_partial != copy.is_partial) {
        for (const MemberAddress& member : options_.members) {
            tell(member.id);
        }
    }
}

UsableCopy PeerSettings::copy_of(raft::MemberId member) const {
    const auto found = copies_.find(member);
    return found == copies_.end() ? UsableCopy{} : found->second;
}

const PeerSettings::Told* PeerSettings::find(raft::MemberId member) const {
    const auto found = told_.find(member);
    return found != told_.end() && links_.is_connected(member) ? &found->second : nullptr;
}

bool PeerSettings::is_awaited(raft::MemberId member) const {
    return links_.has_met(member) && find(member) == nullptr;
}

bool PeerSettings::was_removed() const {
    const raft::Membership& own = node_.membership();
    return own.names_disks() && std::ranges::any_of(told_, [this](const auto& each) {
        return each.second.lacks_us && links_.is_connected(each.first);
    });
}

}  // namespace fulmar::cluster
