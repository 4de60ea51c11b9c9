/// Asks the members of a cluster without a session (lib/decisions/0117).
///
///     const VisitId id = visitor.ask(VisitTarget::leader(), encode_visit<M>([&](auto& request) { ... }));
///     visitor.poll(now);
///     if (const auto result = visitor.take(id)) { ... }
///
/// It logs in where a member wants that, also after the member's restart. It follows kNotLeader, moves on
/// from silent members, and repeats a request after kAgain, until the request's timeout ends. A request to
/// any member goes on to the others after kGone or kUnknown. Open requests may be answered in any order. Its
/// streams are opened by the first request, and closed after some seconds without one. Several users may
/// share it, and each of them may poll it.
///
/// threads: one.  errors: every request gets a result, unless it is cancelled.
/// bounds: kRequestsMax results that are not taken yet. A further request fails with kRefused.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster/visit_schema.h"
#include "cluster_client/endpoints.h"
#include "fulmar/credentials.h"
#include "fulmar/error.h"
#include "fulmar/time.h"

namespace fulmar {
class Client;
}

namespace fulmar::cluster_client {

using cluster::encode_visit;
using cluster::VisitFault;

[[nodiscard]] std::vector<std::byte> hello_request();

/// Names a request. It is never 0.
using VisitId = std::int64_t;

struct VisitTarget {
    enum class Kind : std::uint8_t { kAny, kLeader, kMember };

    Kind kind = Kind::kAny;
    std::int32_t member_id = -1;
    bool backs_off = false;     ///< Each repeat waits longer, by a random time, since many may ask at once.
    bool avoids_stale = false;  ///< See current().

    /// Prefers the member that has last answered such a request.
    [[nodiscard]] static VisitTarget any() { return {}; }
    /// Like any(). A member that knows no leader may be far behind, so its answer counts only if no other
    /// member gives one. One that says kAgain is awaited for 2 s.
    [[nodiscard]] static VisitTarget current() { return {.avoids_stale = true}; }
    /// The member's handler must refuse with kNotLeader where it does not lead.
    [[nodiscard]] static VisitTarget leader() { return {Kind::kLeader}; }
    [[nodiscard]] static VisitTarget member(std::int32_t id) { return {Kind::kMember, id}; }
};

struct VisitResult {
    /// It is kAgain, kNotLeader or kUnreachable only when the request's timeout has ended.
    VisitFault fault = VisitFault::kNone;
    std::string text{};              ///< one line that explains the fault
    std::int32_t member = -1;        ///< who has answered, or -1
    std::vector<std::byte> bytes{};  ///< the answer, which nobody has checked

    [[nodiscard]] bool is_ok() const { return fault == VisitFault::kNone; }
};

class Visitor {
  public:
    static constexpr std::size_t kRequestsMax = 256;
    static constexpr Duration kRequestTimeout = seconds(5);

    struct Options {
        std::string members;  ///< comma-separated `id=host:port`, as for a cluster client
        /// The address at which members reach this process. Port 0 means any port. A fixed port may be shared
        /// with other streams.
        std::string channel = "aeron:udp?endpoint=localhost:0";
        CredentialsSupplier credentials{};
        /// Requests and answers may have kVisitBulkMessageMax bytes instead of kVisitMessageMax.
        bool is_bulk = false;
        /// Visitors with the same list may share what they learn of the members. Without this, a visitor
        /// makes its own.
        std::shared_ptr<KnownMembers> known{};
    };

    /// The client outlives the visitor. Its owner polls it.
    Visitor(Client& client, Options options);
    ~Visitor();
    Visitor(const Visitor&) = delete;
    Visitor& operator=(const Visitor&) = delete;

    /// Copies the request, which the next poll sends. Requests to one member leave in the order of the calls,
    /// but a repeated one comes later. The timeout counts from that poll.
    [[nodiscard]] VisitId ask(
        VisitTarget target, std::span<const std::byte> request, Duration timeout = kRequestTimeout);
    /// Returns the result once, when it is there.
    [[nodiscard]] std::optional<VisitResult> take(VisitId id);
    /// Forgets a request and its result. An id that is not open is ignored.
    void cancel(VisitId id);
    /// Returns the work done. It costs one comparison while no request is open.
    int poll(Instant now) { return now < due_at_ ? 0 : work(now); }

    /// Says what is wrong with the options, which includes members of two clusters that both serve. Every
    /// request then fails with kRefused and this text.
    [[nodiscard]] const std::optional<Error>& error() const;
    [[nodiscard]] const Options& options() const;
    /// Returns how many bytes of a file or of the log one of its requests or answers should carry.
    [[nodiscard]] std::int32_t chunk_max() const {
        return cluster::kVisitChunkMax / (options().is_bulk ? 1 : 4);
    }
    /// It is never null, and changes in poll().
    [[nodiscard]] const std::shared_ptr<KnownMembers>& known() const;
    /// Returns the ids of the known members. Until there are any, these are the members in the options, and
    /// leaders that members have named.
    [[nodiscard]] std::vector<std::int32_t> member_ids() const;
    /// Returns the ticket that this member has given, or nothing. The bytes end with the next poll.
    [[nodiscard]] std::span<const std::byte> ticket(std::int32_t member_id) const;
    /// Says why a request has no result yet, for a line of progress. It is empty if nothing is known.
    [[nodiscard]] std::string why_waiting(VisitId id) const;

  private:
    class Core;

    int work(Instant now);

    std::unique_ptr<Core> core_;
    Instant due_at_{};
};

}  // namespace fulmar::cluster_client
