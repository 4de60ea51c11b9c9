/// Logs one visitor in with the member's authenticator. That takes one step, or two if the authenticator
/// sends a challenge.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "archive/auth.h"
#include "cluster_member/requests/feed_passes.h"

namespace fulmar::cluster {

struct MemberOptions;

class Login {
  public:
    using Decision = archive::Authenticator::Decision;

    Login() = default;
    Login(Login&& other) noexcept { *this = std::move(other); }
    Login& operator=(Login&& other) noexcept;
    ~Login() { end(); }

    /// Ends the login that is under way, and begins one. `id` is positive, and new to the authenticator.
    [[nodiscard]] Decision begin(archive::Authenticator& authenticator, std::int64_t id,
        std::span<const std::byte> credentials, Instant now);
    /// Answers the challenge, and ends the login. It must be challenged.
    [[nodiscard]] Decision respond(std::span<const std::byte> credentials, Instant now);
    /// Returns the id of the login that waits for the response to its challenge, or 0.
    [[nodiscard]] std::int64_t challenged_id() const { return id_; }
    /// Returns the feed pass of the login that was last accepted.
    [[nodiscard]] std::int64_t pass() const { return feed_pass(shown_, answered_); }

  private:
    void end();

    archive::Authenticator* authenticator_ = nullptr;
    std::int64_t id_ = 0;
    std::string shown_;
    std::string answered_;
};

/// Returns the line for a visitor whom the authenticator has rejected.
[[nodiscard]] std::string_view login_advice(const MemberOptions& options, bool has_credentials);

/// Whether `host:port` from the network can stand in a channel without adding parameters to it.
[[nodiscard]] bool is_plain_endpoint(std::string_view endpoint);

}  // namespace fulmar::cluster
