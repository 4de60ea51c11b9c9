#include "cluster_member/requests/visit_login.h"

#include <algorithm>

#include "base/assert.h"
#include "cluster/visit_schema.h"

namespace fulmar::cluster {

Login& Login::operator=(Login&& other) noexcept {
    if (this != &other) {
        end();
        authenticator_ = other.authenticator_;
        id_ = std::exchange(other.id_, 0);
    }
    return *this;
}

Login::Decision Login::begin(archive::Authenticator& authenticator, std::int64_t id,
    std::span<const std::byte> credentials, Instant now) {
    end();
    authenticator_ = &authenticator;
    id_ = id;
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
    Decision decision = authenticator_->on_challenge_response(id_, credentials, now);
    end();
    return decision.kind == Decision::Kind::kAccept ? decision : Decision{};
}

void Login::end() {
    if (id_ != 0) {
        authenticator_->on_end(std::exchange(id_, 0));
    }
}

std::string_view login_advice(bool has_credentials) {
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
