// A ticket is its code, one byte that says whether the holder has logged in, and the principal.
#include "cluster_member/requests/visit_tickets.h"

#include <algorithm>
#include <string_view>

#include "base/assert.h"

namespace fulmar::cluster {
namespace {

Secret ticket_secret(const Secret& draw) {
    constexpr std::string_view kPurpose = "fulmar visit tickets";
    return MacKey(draw).sign(std::as_bytes(std::span(kPurpose)));
}

/// No name contains a zero.
std::vector<std::byte> signed_bytes(std::span<const std::byte> content, std::string_view peer) {
    std::vector<std::byte> bytes(peer.size() + 1 + content.size());
    std::ranges::copy(content, std::ranges::copy(std::as_bytes(std::span(peer)), bytes.begin()).out + 1);
    return bytes;
}

}  // namespace

VisitTickets::VisitTickets(bool are_needed, const Secret& draw)
    : are_needed_(are_needed), secret_(ticket_secret(draw)), key_(secret_) {}

void VisitTickets::revoke_all() {
    secret_ = ticket_secret(secret_);
    key_ = ShortMacKey(secret_);
}

std::vector<std::byte> VisitTickets::issue(const Holder& holder, std::string_view peer) const {
    FULMAR_ASSERT(holder.principal.size() <= kPrincipalMax, "the principal fits into a ticket");
    std::vector<std::byte> ticket(kMacBytes + 1 + holder.principal.size());
    const std::span<std::byte> content = std::span(ticket).subspan(kMacBytes);
    content[0] = static_cast<std::byte>(holder.is_logged_in);
    std::ranges::copy(holder.principal, content.begin() + 1);
    key_.sign(signed_bytes(content, peer), std::span(ticket).first<kMacBytes>());
    return ticket;
}

std::optional<VisitTickets::Holder> VisitTickets::check(
    std::span<const std::byte> ticket, std::string_view peer) const {
    if (!are_needed_) {
        return Holder{.is_logged_in = true};
    }
    if (ticket.size() <= kMacBytes || ticket.size() > kVisitTicketMax ||
        !key_.is_signed(signed_bytes(ticket.subspan(kMacBytes), peer), ticket.first<kMacBytes>())) {
        return std::nullopt;
    }
    const Holder holder{ticket[kMacBytes] != std::byte{0}, ticket.subspan(kMacBytes + 1)};
    return holder.is_logged_in || open_ == OpenReplays::kOn ? std::optional(holder) : std::nullopt;
}

}  // namespace fulmar::cluster
