/// The tickets that a member gives to visitors who have logged in.
///
/// A ticket holds the principal and is signed with a key that the member draws at its start. So the member
/// keeps nothing about a login, and a ticket is valid at this member until it restarts or revokes all.
/// The signature also covers `peer`, the name of the visitor's driver, so the ticket is worthless on another.
/// threads: the member's.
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
