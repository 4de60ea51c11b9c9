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

namespace fulmar::cluster {

/// Whether programs without credentials may replay the log and find places in it.
enum class OpenReplays : std::uint8_t {
    kUndecided,  ///< The default depends on the log, and the member has not read enough of it yet.
    kOff,
    kOn,
};

class VisitTickets {
  public:
    static constexpr std::size_t kPrincipalMax = kVisitTicketMax - kMacBytes - 1;

    struct Holder {
        bool is_logged_in = false;
        std::span<const std::byte> principal{};
    };

    /// are_needed: the member has an authenticator.  draw: the member's secret randomness.
    VisitTickets(bool are_needed, const Secret& draw);

    /// The principal has at most kPrincipalMax bytes.
    [[nodiscard]] std::vector<std::byte> issue(const Holder& holder, std::string_view peer) const;
    /// Returns who shows this ticket, or nothing if they have to log in. The principal lies in `ticket`.
    [[nodiscard]] std::optional<Holder> check(std::span<const std::byte> ticket, std::string_view peer) const;
    /// Whether the ticket is of somebody who has logged in, or nobody has to.
    [[nodiscard]] bool is_logged_in(std::span<const std::byte> ticket, std::string_view peer) const {
        return check(ticket, peer).value_or(Holder{}).is_logged_in;
    }

    /// Every holder has to log in again.
    void revoke_all();

    void set_open_replays(OpenReplays open) { open_ = open; }
    [[nodiscard]] OpenReplays open_replays() const { return open_; }

  private:
    const bool are_needed_;
    Secret secret_;
    ShortMacKey key_;
    OpenReplays open_ = OpenReplays::kUndecided;
};

}  // namespace fulmar::cluster
