/// Decides who gets a session, in another process. Its principals have none of the member's roles.
/// threads: the member's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "archive/auth.h"

namespace fulmar::cluster {

class OutsideAuthenticator {
  public:
    /// Returns an id that no login on this driver has had.
    [[nodiscard]] virtual std::int64_t next_id() = 0;
    /// Returns false if it takes no question now.  is_response: The credentials answer a challenge.
    [[nodiscard]] virtual bool ask(
        std::int64_t id, bool is_response, std::span<const std::byte> credentials) = 0;
    /// Returns the answer to the last question with this id, once.
    [[nodiscard]] virtual std::optional<archive::Authenticator::Decision> take(std::int64_t id) = 0;
    /// Returns how many questions it has yet to answer, with those of logins that have ended.
    [[nodiscard]] virtual std::size_t backlog() const = 0;
    /// A client was rejected, because no answer came in time.
    virtual void on_unanswered() = 0;
    /// A client got no answer, because too many others were logging in.
    virtual void on_dropped() = 0;

  protected:
    ~OutsideAuthenticator() = default;
};

}  // namespace fulmar::cluster
