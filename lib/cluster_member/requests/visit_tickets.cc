#include "cluster_member/requests/visit_tickets.h"

#include <algorithm>
#include <string_view>

#include "base/assert.h"

namespace fulmar::cluster {
namespace {

static_assert(kTicketMarkAt == kMacBytes);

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

std::vector<std::byte> VisitTickets::issue(
    std::span<const std::byte> principal, std::int64_t feed_pass, std::string_view peer) const {
    FULMAR_ASSERT(principal.size() <= kPrincipalMax, "the principal fits into a ticket");
    std::vector<std::byte> ticket(kTicketPrincipalAt);
    ticket[kTicketMarkAt] = kTicketMark;
    base::store_le(ticket.data(), kTicketPassAt, feed_pass);
    ticket.append_range(principal);
    key_.sign(signed_bytes(std::span(ticket).subspan(kMacBytes), peer), std::span(ticket).first<kMacBytes>());
    return ticket;
}

std::optional<std::span<const std::byte>> VisitTickets::check(
    std::span<const std::byte> ticket, std::string_view peer) const {
    if (!are_needed_ && !is_closed_) {
        return std::span<const std::byte>();
    }
    if (is_closed_ || ticket.size() < kTicketPrincipalAt || ticket.size() > kVisitTicketMax ||
        !key_.is_signed(signed_bytes(ticket.subspan(kMacBytes), peer), ticket.first<kMacBytes>())) {
        return std::nullopt;
    }
    return ticket.subspan(kTicketPrincipalAt);
}

}  // namespace fulmar::cluster
