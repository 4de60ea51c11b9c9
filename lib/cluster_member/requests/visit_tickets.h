/// Issues and checks tickets, by which a visitor proves in later requests that it has logged in.
///
/// A ticket holds the visitor's principal, and is signed with a random key that the member creates at its
/// start. So the member stores nothing about a login. A ticket is valid only at this member, until the member
/// restarts or revokes all tickets. The signature also covers the name of the visitor's media driver, so a
/// ticket cannot be used from another driver.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "cluster/mac.h"
#include "cluster/visit_schema.h"
#include "cluster/visit_ticket.h"

namespace fulmar::cluster {

class VisitTickets {
  public:
    static constexpr std::size_t kPrincipalMax = kVisitTicketMax - kTicketPrincipalAt;

    /// are_needed: the member has an authenticator.  draw: the member's secret randomness.
    VisitTickets(bool are_needed, const Secret& draw);

    /// The principal has at most kPrincipalMax bytes.
    [[nodiscard]] std::vector<std::byte> issue(
        std::span<const std::byte> principal, std::int64_t feed_pass, std::string_view peer) const;
    /// Returns the principal, which lies in `ticket`, or nothing if the visitor has to log in.
    [[nodiscard]] std::optional<std::span<const std::byte>> check(
        std::span<const std::byte> ticket, std::string_view peer) const;

    /// Every holder has to log in again.
    void revoke_all();

    /// A member that lacks its cluster's logins admits nobody.
    void set_closed(bool is_closed) { is_closed_ = is_closed; }
    [[nodiscard]] bool is_closed() const { return is_closed_; }

  private:
    const bool are_needed_;
    Secret secret_;
    ShortMacKey key_;
    bool is_closed_ = false;
};

}  // namespace fulmar::cluster
