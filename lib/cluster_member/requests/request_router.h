/// Takes the requests that need no session, and gives each to the part that answers it.
/// threads: the member's thread.
#pragma once

#include <utility>

#include "cluster_member/requests/backup_requests.h"
#include "cluster_member/requests/cluster_requests.h"
#include "cluster_member/requests/visit_server.h"

namespace fulmar::cluster {

class RequestRouter {
  public:
    /// `others` gets the requests that are about neither the log nor a backup, and all of a tenant's. The
    /// server refuses one that nobody takes.
    RequestRouter(Client& client, const Secret& draw, const ClusterRequests::Parts& log,
        const BackupRequests::Parts& backups, VisitServer::Handler others)
        : server_(log.options, client, draw,
              [this, others = std::move(others)](Visit& visit) {
                  if (visit.is_tenants() || (!log_.on_visit(visit) && !backups_.on_visit(visit, now_))) {
                      others(visit);
                  }
              }),
          log_(log),
          backups_(backups) {}

    int poll(Instant now, raft::MemberId leader) {
        now_ = now;
        const int work = server_.poll(now, leader);
        return work + log_.poll(now);
    }

    [[nodiscard]] VisitServer& server() { return server_; }
    [[nodiscard]] BackupRequests& backups() { return backups_; }
    [[nodiscard]] bool is_open() const { return server_.is_open(); }

  private:
    VisitServer server_;
    ClusterRequests log_;
    BackupRequests backups_;
    Instant now_{};
};

}  // namespace fulmar::cluster
