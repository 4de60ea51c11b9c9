#include "cluster_client/endpoints.h"

#include <algorithm>

#include "config/text.h"

namespace fulmar::cluster_client {

namespace {

/// `host:port` of names and addresses, and nothing that means something in a channel.
bool is_endpoint(std::string_view text) {
    const auto is_part = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               std::string_view(".:-_[]%").find(c) != std::string_view::npos;
    };
    const std::size_t colon = text.rfind(':');
    return colon != std::string_view::npos && colon > 0 && colon + 1 < text.size() &&
           std::all_of(text.begin(), text.end(), is_part);
}

}  // namespace

void KnownMembers::note(const MemberEndpoint& member, std::string_view listed) {
    const auto known = parse_endpoints(endpoints(listed));
    if (known && known->size() < kMembersMax &&
        std::ranges::count(*known, member.member_id, &MemberEndpoint::member_id) == 0) {
        others.push_back(member);
    }
}

void KnownMembers::note_all(std::string_view listed) {
    if (const auto all = parse_endpoints(listed)) {
        for (const MemberEndpoint& member : *all) {
            note(member, listed);
        }
    }
}

std::string KnownMembers::endpoints(std::string_view listed) const {
    const std::string in_use = members.empty() ? std::string(listed) : endpoints_text(members);
    return others.empty() ? in_use : in_use + "," + endpoints_text(others);
}

std::string endpoints_text(const std::vector<MemberEndpoint>& members) {
    std::string text;
    for (const MemberEndpoint& member : members) {
        text += (text.empty() ? "" : ",") + std::to_string(member.member_id) + "=" + member.endpoint;
    }
    return text;
}

Result<std::vector<MemberEndpoint>> parse_endpoints(std::string_view text) {
    std::vector<MemberEndpoint> members;
    while (true) {
        const std::size_t comma = text.find(',');
        const std::string_view entry = text.substr(0, comma);
        const std::size_t equals = std::min(entry.find('='), entry.size());
        const auto id = config::parse_int32(config::trimmed(entry.substr(0, equals)));
        const std::string_view endpoint = config::trimmed(entry.substr(std::min(entry.size(), equals + 1)));
        if (!id || *id < 0 || !is_endpoint(endpoint)) {
            return fail(ErrorCode::kGeneric, "member " + config::quoted(entry) + " is not id=host:port");
        }
        const bool is_double = std::any_of(members.begin(), members.end(),
            [&](const MemberEndpoint& other) { return other.member_id == *id; });
        if (is_double || members.size() == kMembersMax) {
            return fail(ErrorCode::kGeneric, is_double
                                                 ? "member " + std::to_string(*id) + " is listed twice"
                                                 : "more than " + std::to_string(kMembersMax) + " members");
        }
        members.push_back({*id, std::string(endpoint)});
        if (comma == std::string_view::npos) {
            return members;
        }
        text.remove_prefix(comma + 1);
    }
}

}  // namespace fulmar::cluster_client
