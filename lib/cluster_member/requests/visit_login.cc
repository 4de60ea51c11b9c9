#include "cluster_member/requests/visit_login.h"

#include <algorithm>

#include "base/assert.h"
#include "cluster/visit_schema.h"
#include "cluster_member/options.h"

namespace fulmar::cluster {

Login& Login::operator=(Login&& other) noexcept {
    if (this != &other) {
        end();
        authenticator_ = other.authenticator_;
        id_ = std::exchange(other.id_, 0);
        shown_ = std::move(other.shown_);
    }
    return *this;
}

Login::Decision Login::begin(archive::Authenticator& authenticator, std::int64_t id,
    std::span<const std::byte> credentials, Instant now) {
    end();
    authenticator_ = &authenticator;
    id_ = id;
    shown_.assign(reinterpret_cast<const char*>(credentials.data()), credentials.size());
    answered_.clear();
    Decision decision = authenticator.on_connect(id, credentials, now);
    if (decision.kind == Decision::Kind::kChallenge && decision.bytes.size() > kVisitCredentialsMax) {
        decision = {};
    }
    if (decision.kind != Decision::Kind::kChallenge) {
        end();
    }
    return decision;
}

Login::Decision Login::respond(std::span<const std::byte> credentials, Instant now) {
    FULMAR_ASSERT(id_ != 0, "only a challenge is answered");
    answered_.assign(reinterpret_cast<const char*>(credentials.data()), credentials.size());
    Decision decision = authenticator_->on_challenge_response(id_, credentials, now);
    end();
    return decision.kind == Decision::Kind::kAccept ? decision : Decision{};
}

void Login::end() {
    if (id_ != 0) {
        authenticator_->on_end(std::exchange(id_, 0));
    }
}

std::string_view login_advice(const MemberOptions& options, bool has_credentials) {
    if (options.make_external && options.login_digests.names == 0) {
        return "tools and backups must log in, and the members have no `credentials-file`: give them one, or use --dir "
               R"(on a member's machine; see "Tools of a Java cluster log in" in CHANGELOG.md)";
    }
    return has_credentials
               ? "the credentials were not accepted: --credentials-file needs a line of the members' "
                 "`credentials-file`"
               : "clients of this cluster must log in: give --credentials-file";
}

bool is_plain_endpoint(std::string_view endpoint) {
    constexpr std::size_t kEndpointMax = 300;
    return !endpoint.empty() && endpoint.size() <= kEndpointMax &&
           std::ranges::all_of(endpoint, [](char each) {
               return each > ' ' && each < 0x7F && each != '|' && each != '=' && each != '?';
           });
}

}  // namespace fulmar::cluster
