/// Replays the committed log to readers that have missed a part of the feed, or that start late. Every member
/// does this, up to the commit position that it knows.
///
/// If this member has purged the requested position, the replay starts at the beginning of its log. The
/// reader sees the gap and asks another member.
///
/// If the members require logins, a request must carry a login ticket. The member ignores a request without
/// one (see client/feed_replay_login.h).
/// threads: the member's thread.
/// errors: they go to on_error.
/// bounds: kReplaysMax replays. A further request gets no answer, and the reader asks another member.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster_log/log_store.h"
#include "cluster_member/log_replay.h"
#include "cluster_member/options.h"
#include "cluster_member/requests/visit_tickets.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

class FeedReplays {
  public:
    static constexpr std::size_t kReplaysMax = 64;

    FeedReplays(const cluster::MemberOptions& options, Client& client, archive::StorageHub& storage,
        const cluster::LogStore& log, const cluster::VisitTickets& tickets)
        : options_(options), client_(client), storage_(storage), log_(log), tickets_(tickets) {}

    /// A repeated request is ignored.  message: the request's bytes, and then its ticket.
    /// peer: a cluster::peer_name(). Only that driver gets the replay, and can stop it.
    void on_request(const sbe::Decoder<ReplayRequest>& request, std::span<const std::byte> message,
        std::string_view peer);
    void on_stop(const sbe::Decoder<ReplayStop>& stop, std::string_view peer);
    int poll(Instant now, std::int64_t commit);

    [[nodiscard]] std::size_t size() const { return replays_.size(); }

  private:
    struct Replay {
        std::int32_t session_id = 0;
        std::string peer;
        std::vector<std::byte> ticket;
        std::unique_ptr<cluster::LogReplay> replay;
    };

    void report(const std::string& what) const;

    const cluster::MemberOptions& options_;
    Client& client_;
    archive::StorageHub& storage_;
    const cluster::LogStore& log_;
    const cluster::VisitTickets& tickets_;
    std::shared_ptr<archive::LivePosition> committed_ = std::make_shared<archive::LivePosition>();
    std::vector<Replay> replays_;
    Instant check_tickets_at_;
};

}  // namespace fulmar::sequencer
