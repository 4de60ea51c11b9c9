/// A member's state for one visitor: the stream for the answers, and the requests that are still unanswered.
/// The member may drop this state at any time, because the visitor's next request rebuilds it.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/visit_schema.h"
#include "cluster_member/egress.h"
#include "cluster_member/options.h"
#include "cluster_member/requests/visit_login.h"

namespace fulmar::cluster {

class VisitClient {
  public:
    /// The limit for the deferred requests of one visitor.
    static constexpr std::size_t kOpenMax = 64;

    /// The state that all clients of a VisitServer share. It outlives them.
    struct Host {
        const MemberOptions& options;
        Client& client;
        raft::MemberId leader = raft::kNobody;
    };
    struct Name {
        std::uint64_t visitor_id = 0;
        std::string_view endpoint;
        bool is_bulk = false;
        std::string_view peer{};  ///< a peer_name()
    };

    VisitClient(const Host& host, const Name& name, Instant now);

    int poll(Instant now);
    [[nodiscard]] bool is(const Name& name) const {
        return name.visitor_id == visitor_id_ && name.is_bulk == is_bulk_ && name.endpoint == endpoint_ &&
               name.peer == peer_;
    }
    [[nodiscard]] const std::string& peer() const { return peer_; }
    [[nodiscard]] bool is_bulk() const { return is_bulk_; }
    [[nodiscard]] bool has_left(Instant now) const;
    void on_heard(Instant now) { heard_at_ = now; }
    [[nodiscard]] Instant heard_at() const { return heard_at_; }

    /// Notes a request that a handler is about to get. If it returns false, the visitor has been told why
    /// not.
    [[nodiscard]] bool open(std::int64_t request_id);
    /// Answers a request that is open.
    void close(std::int64_t request_id, VisitFault fault, std::span<const std::byte> bytes);
    void post(std::int64_t request_id, VisitStep step, std::span<const std::byte> bytes = {},
        VisitFault fault = VisitFault::kNone);
    [[nodiscard]] std::size_t answer_max() const { return visit_streams(is_bulk_).message_max; }

    bool has_notice = false;  ///< It was sent a HistoryNotice.
    /// The correlation id of the image that has brought it, until it has logged in.
    std::optional<std::int64_t> stranger_on;
    Login login;
    std::int64_t login_request_id = 0;  ///< of the VisitLogin that `login` has challenged
    std::uint64_t members_told = 0;  ///< The server counts its lists of members, and the client has this one.

  private:
    const Host& host_;
    const std::uint64_t visitor_id_;
    const std::string endpoint_;
    const bool is_bulk_;
    const std::string peer_;
    Egress egress_;
    Instant heard_at_;
    Instant connected_at_;
    std::vector<std::int64_t> open_;
};

}  // namespace fulmar::cluster
