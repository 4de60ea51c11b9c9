#include "cluster_member/membership/member_addresses.h"

#include <array>
#include <optional>
#include <string_view>

#include "base/parse.h"

namespace fulmar::cluster {
namespace {

struct Place {
    std::string_view host;
    int port = 0;
};

std::optional<Place> place_of(std::string_view address) {
    const std::size_t colon = address.rfind(':');
    Place place{.host = address.substr(0, colon)};
    if (colon == std::string_view::npos || !base::parse_into(address.substr(colon + 1), place.port)) {
        return std::nullopt;
    }
    return place;
}

bool follows(const std::string& address, const Place& first, int by) {
    const auto place = place_of(address);
    return place && place->host == first.host && place->port == first.port + by;
}

/// Who listens on all addresses of a host does not say by which he is reached.
bool is_any_host(const std::string& address) {
    return address.starts_with("0.0.0.0:") || address.starts_with("[::]:");
}

std::string member_name(raft::MemberId id) {
    return "member " + std::to_string(id);
}

}  // namespace

std::string address_text(const MemberAddress& address) {
    const auto consensus = place_of(address.consensus);
    if (consensus && follows(address.log, *consensus, 1) && follows(address.catchup, *consensus, 2)) {
        return std::string(consensus->host) + ":" + std::to_string(consensus->port - 1);
    }
    return address.consensus + ", " + address.log + ", " + address.catchup;
}

Status check_ports(const std::vector<MemberAddress>& members) {
    std::map<std::string_view, const MemberAddress*> taken;
    for (const MemberAddress& member : members) {
        for (const std::string* address :
            std::array{&member.ingress, &member.consensus, &member.log, &member.catchup, &member.feed}) {
            if (address->empty()) {
                continue;
            }
            const auto [by, is_free] = taken.emplace(*address, &member);
            if (!is_free && by->second->id != member.id) {
                return fail(ErrorCode::kGeneric,
                    "members " + std::to_string(by->second->id) + " (" + address_text(*by->second) +
                        ") and " + std::to_string(member.id) + " (" + address_text(member) +
                        ") would share " + *address + ": each member takes its port and the " +
                        (member.feed.empty() ? "three" : "four") + " after it");
            }
        }
    }
    return Done{};
}

MemberAddresses::MemberAddresses(const MemberOptions& options) : id_(options.id) {
    on_members(options);
}

void MemberAddresses::on_members(const MemberOptions& options) {
    std::erase_if(own_, [&options](const auto& each) { return options.find(each.first) == nullptr; });
    for (const MemberAddress& member : options.members) {
        Entry& entry = own_[member.id];
        const std::string address = address_text(member);
        entry = {address, member.ingress, member.id == id_ || (entry.is_reached && entry.address == address)};
    }
}

void MemberAddresses::describe(std::vector<std::string>& lines) const {
    for (const auto& [whose, theirs] : others_) {
        const raft::MemberId by = whose.first;
        const raft::MemberId member = whose.second;
        const auto found = own_.find(member);
        const Entry ours = found == own_.end() ? Entry{.address = "no address"} : found->second;
        const auto line = [&](const std::string& what, const std::string& here, const std::string& there) {
            lines.push_back("the configurations of members " + std::to_string(id_) + " and " +
                            std::to_string(by) + " differ: " + what + " at " + here +
                            " in the first and at " + there + " in the second");
        };
        if (ours.address != theirs.address) {
            if (ours.is_reached != theirs.is_reached) {
                line(member_name(member) + " is", ours.address, theirs.address);
                lines.back() += ours.is_reached ? ", where nobody answers" : ", which is the right one";
            }
        } else if (ours.ingress != theirs.ingress && !is_any_host(ours.ingress) &&
                   !is_any_host(theirs.ingress)) {
            line("clients reach " + member_name(member), ours.ingress, theirs.ingress);
        }
    }
}

}  // namespace fulmar::cluster
