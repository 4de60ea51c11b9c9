/// A visitor's way to one member: the stream of requests, the login, and what the member's silence means.
///
/// A member may give that stream up for good. It is told from a member that is down by a probe, which is an
/// ingress stream that carries nothing.
/// threads: the visitor's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/backoff.h"
#include "cluster/visit_schema.h"
#include "cluster_client/endpoints.h"
#include "cluster_client/ingress.h"
#include "fulmar/credentials.h"

namespace fulmar::cluster_client {

class VisitLink {
  public:
    /// What all links of a visitor share. It outlives them.
    struct Sender {
        Client& client;
        const CredentialsSupplier& credentials;
        bool is_bulk = false;
        std::uint64_t visitor_id = 0;
        std::string endpoint{};  ///< at which the visitor listens; empty until the driver has said it
    };

    /// An id on the wire is a number times kMembersMax plus `index`, so an answer says which link it is for.
    VisitLink(const Sender& sender, MemberEndpoint member, std::size_t index);

    /// Opens and watches the streams, and goes on with a login.
    void poll(Instant now);
    /// Closes the streams. The ticket stays.
    void close();

    /// Returns false if the stream cannot take the request now, or a login is under way.
    [[nodiscard]] bool send(std::int64_t number, std::span<const std::byte> request);
    void on_heard(Instant now) {
        heard_at_ = now;
        is_silent_ = false;
    }
    void on_silence() { is_silent_ = true; }

    /// Drops the ticket, and begins a login unless one is under way.
    void log_in();
    void on_challenge(std::int64_t number, std::span<const std::byte> challenge);
    void on_ticket(std::span<const std::byte> ticket);
    void on_rejected() { is_logging_in_ = false; }
    [[nodiscard]] bool is_logging_in() const { return is_logging_in_; }
    [[nodiscard]] std::span<const std::byte> ticket() const { return ticket_; }
    /// Returns a number that grows with each new ticket.
    [[nodiscard]] std::uint64_t tickets() const { return tickets_; }

    [[nodiscard]] std::int32_t member_id() const { return member_.member_id; }
    [[nodiscard]] const std::string& endpoint() const { return member_.endpoint; }
    [[nodiscard]] bool is_connected() const { return is_connected_; }
    /// Whether its stream is so new that it may connect in a moment.
    [[nodiscard]] bool is_connecting(Instant now) const;
    /// Whether it has left a request unanswered, and has said nothing since.
    [[nodiscard]] bool is_silent() const { return is_silent_; }
    [[nodiscard]] Instant heard_at() const { return heard_at_; }
    [[nodiscard]] Instant sent_at() const { return sent_at_; }
    /// Returns `member 1 at host:port`.
    [[nodiscard]] std::string name() const;
    /// Says why no answer comes.
    [[nodiscard]] std::string explain_silence() const;

  private:
    [[nodiscard]] std::unique_ptr<Ingress> open(std::int32_t stream_id, std::int32_t term_length) const;
    void probe(Instant now);
    void send_login(bool is_response, std::span<const std::byte> credentials);
    [[nodiscard]] std::int64_t wire_id(std::int64_t number) const;
    [[nodiscard]] bool offer_pieces(term::Buffers pieces);

    const Sender& sender_;
    const MemberEndpoint member_;
    const std::size_t index_;

    std::unique_ptr<Ingress> stream_;
    std::unique_ptr<Ingress> probe_;
    Instant polled_at_;
    Instant opened_at_;
    Instant connected_at_;  // when the stream was last connected, or opened
    bool is_connected_ = false;
    bool was_connected_ = false;
    bool is_full_ =
        false;  // since the last poll; later requests must not overtake the one that found no room
    bool is_silent_ = false;
    Instant heard_at_;
    Instant sent_at_;

    std::vector<std::byte> ticket_;
    std::uint64_t tickets_ = 0;
    bool is_logging_in_ = false;
    std::int64_t logins_ = 0;
    Instant log_in_at_;
    base::Backoff login_wait_{milliseconds(250), seconds(2)};
};

}  // namespace fulmar::cluster_client
