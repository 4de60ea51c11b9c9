/// One request of a visitor, as a member's handler sees it (lib/decisions/0117). The visitor has logged in if
/// the member has logins.
///
/// A handler answers it, refuses it, or defers it. If no handler does any of these, the visitor is told
/// VisitFault::kUnknown. The same request may come again after it has been answered, but not while it is
/// deferred.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "cluster/visit_schema.h"
#include "cluster_member/peers.h"

namespace fulmar::cluster {

class VisitClient;

/// Answers one request, at most once. It does nothing if the visitor has left or the member has ended. One
/// that is destroyed unused tells the visitor VisitFault::kAgain.
class VisitReply {
  public:
    VisitReply() = default;
    VisitReply(std::weak_ptr<VisitClient> client, std::int64_t request_id)
        : client_(std::move(client)), request_id_(request_id) {}
    VisitReply(VisitReply&& other) noexcept = default;
    VisitReply& operator=(VisitReply&& other) noexcept;
    ~VisitReply();

    /// An answer that is longer than answer_max() becomes a refusal that says so.
    void answer(std::span<const std::byte> bytes);
    /// text: one line for people. With kNotLeader the visitor also learns who leads.
    void refuse(VisitFault fault, std::string_view text);
    /// Whether somebody still waits for the answer.
    [[nodiscard]] bool is_awaited() const { return !client_.expired(); }
    /// Returns kVisitMessageMax or kVisitBulkMessageMax, or 0 if nobody waits.  units: bytes
    [[nodiscard]] std::size_t answer_max() const;

  private:
    std::weak_ptr<VisitClient> client_;
    std::int64_t request_id_ = 0;
};

class Visit {
  public:
    struct Caller {
        std::uint64_t visitor_id = 0;
        std::span<const std::byte> principal{};
        const LinkPeer* peer = nullptr;
    };

    Visit(std::span<const std::byte> request, const Caller& caller, VisitReply reply)
        : request_(request), caller_(caller), reply_(std::move(reply)) {}

    /// Returns an SBE message that nobody has checked. The bytes end with the handler's call.
    [[nodiscard]] std::span<const std::byte> request() const { return request_; }
    /// Returns the schema id in the request's header, or 0 if it is too short to have one.
    [[nodiscard]] std::uint16_t schema_id() const;
    /// Returns whether the visitor's role permits the request, and refuses with advice if not.
    [[nodiscard]] bool require(Right right);
    /// Returns the peer_name() of the visitor's driver. It ends with the handler's call.
    [[nodiscard]] std::string_view peer() const { return peer_name(caller_.peer); }
    /// A handler must leave a tenant's request alone unless tenants may make it. The server then refuses it.
    [[nodiscard]] bool is_tenants() const { return is_tenant(caller_.peer); }
    /// Returns whom the authenticator has accepted, or nothing. The bytes end with the handler's call.
    [[nodiscard]] std::span<const std::byte> principal() const { return caller_.principal; }
    /// Returns a random number that a visitor keeps until it has been idle for some seconds.
    [[nodiscard]] std::uint64_t visitor_id() const { return caller_.visitor_id; }
    [[nodiscard]] std::size_t answer_max() const { return reply_.answer_max(); }

    void answer(std::span<const std::byte> bytes) { defer().answer(bytes); }
    void refuse(VisitFault fault, std::string_view text) { defer().refuse(fault, text); }
    [[nodiscard]] VisitReply defer() {
        is_taken_ = true;
        return std::move(reply_);
    }
    /// Whether it has been answered, refused or deferred.
    [[nodiscard]] bool is_taken() const { return is_taken_; }

  private:
    std::span<const std::byte> request_;
    Caller caller_;
    VisitReply reply_;
    bool is_taken_ = false;
};

}  // namespace fulmar::cluster
