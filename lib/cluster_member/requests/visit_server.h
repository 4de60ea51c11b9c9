/// Receives visitors' requests, logs the visitors in, and passes each request to a handler
/// (lib/decisions/0117).
///
/// Every member does this, also without a leader. A visit writes nothing into the log. Requests come on a
/// stream of their own, so they do not queue behind clients' messages.
/// threads: the member's thread.
/// errors: error() is permanent.
/// bounds: kClientsMax normal and kBulkClientsMax bulk visitors. A further visitor displaces the one that has
/// been silent longest. The displaced visitor is admitted again with its next request. One image has at most
/// kStrangersMax visitors that have not logged in, so a flood makes few streams and displaces nobody.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "cluster_member/options.h"
#include "cluster_member/requests/visit.h"
#include "cluster_member/requests/visit_client.h"
#include "cluster_member/requests/visit_tickets.h"
#include "cluster_member/subscription_group.h"
#include "fulmar/fragment_assembler.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {

class VisitServer {
  public:
    static constexpr std::size_t kClientsMax = 4096;
    static constexpr std::size_t kBulkClientsMax = 64;
    static constexpr std::ptrdiff_t kStrangersMax = 2;

    using Handler = std::function<void(Visit&)>;

    /// The options and the client outlive the server. draw: the member's secret randomness.
    VisitServer(const MemberOptions& options, Client& client, const Secret& draw, Handler handler);
    VisitServer(const VisitServer&) = delete;
    VisitServer& operator=(const VisitServer&) = delete;

    /// leader: who leads as far as this member knows, or raft::kNobody.
    int poll(Instant now, raft::MemberId leader);

    [[nodiscard]] const VisitTickets& tickets() const { return tickets_; }
    [[nodiscard]] VisitTickets& tickets() { return tickets_; }
    [[nodiscard]] std::size_t clients() const { return clients_.size(); }
    [[nodiscard]] bool is_open() const { return requests_.is_open(); }
    [[nodiscard]] const std::optional<Error>& error() const { return requests_.error(); }
    /// `make` returns the HistoryNotice that visitors get, or no bytes.
    void set_notice(std::function<std::vector<std::byte>()> make) { make_notice_ = std::move(make); }
    /// Each visitor gets this MembersNow before its next answer, unless it is empty.
    void set_members(const std::vector<std::byte>& members) {
        if (members != members_) {
            members_ = members;
            ++members_changes_;
        }
    }

  private:
    struct Taker {
        VisitServer* server;
        void operator()(std::span<const std::byte> message, const Header& /*header*/) const {
            server->take(message);
        }
    };

    void take(std::span<const std::byte> message);
    /// Returns null if the endpoint is not valid, or the image has its share of strangers.
    [[nodiscard]] std::shared_ptr<VisitClient> client_of(const VisitClient::Name& name);
    void report_foreign() const;
    void make_room(bool is_bulk);
    void serve(const std::shared_ptr<VisitClient>& client, const sbe::Decoder<VisitRequest>& request);
    void log_in(VisitClient& client, const sbe::Decoder<VisitLogin>& login);

    VisitClient::Host host_;
    const Handler handler_;
    VisitTickets tickets_;
    FragmentAssembler<Taker> assembler_;
    SubscriptionGroup requests_;
    std::vector<std::shared_ptr<VisitClient>> clients_;
    Instant now_;
    const LinkPeer* peer_ = nullptr;               // of the present request
    std::int64_t image_id_ = 0;                    // likewise
    std::int64_t logins_ = std::int64_t{1} << 62;  // The ids of RemoteStatus's logins begin at 1.
    std::function<std::vector<std::byte>()> make_notice_;
    std::vector<std::byte> members_;
    std::uint64_t members_changes_ = 0;
};

}  // namespace fulmar::cluster
