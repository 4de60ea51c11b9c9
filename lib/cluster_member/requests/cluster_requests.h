/// Lets visitors such as backups read a cluster's description, its log and its snapshots (Describe, ReadLog
/// and ReadSnapshot). These requests need a login, and a member that allows backups.
/// threads: the member's thread. It may be destroyed only together with the Storage.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "archive/directory_listing.h"
#include "cluster/visit_description.h"
#include "cluster_member/options.h"
#include "cluster_member/requests/chunk_server.h"
#include "cluster_member/requests/visit.h"
#include "cluster_member/requests/visit_log.h"
#include "cluster_member/requests/visit_tickets.h"

namespace fulmar::raft {
class Node;
}

namespace fulmar::cluster {

class HealthWatch;
class SnapshotKeeper;
class StateMachine;

class ClusterRequests {
  public:
    /// All of these outlive it.
    struct Parts {
        const MemberOptions& options;
        archive::StorageHub& storage;
        const raft::Node& node;
        const LogStore& log;
        const StateMachine& state;
        const SnapshotKeeper& snapshots;
        const HealthWatch& health;
    };

    explicit ClusterRequests(const Parts& parts);

    /// Returns false if the request is none of the three.
    [[nodiscard]] bool on_visit(Visit& visit);
    int poll(Instant now);

  private:
    /// If it returns false, the visit has been refused.
    [[nodiscard]] bool admit(Visit& visit) const;
    void read_log(Visit& visit, const sbe::Decoder<ReadLog>& request);
    void describe(Visit& visit);
    void answer_listing();
    [[nodiscard]] LogChunks::Extent extent() const;
    [[nodiscard]] std::string name() const { return "member " + std::to_string(member_.options.id); }

    const Parts member_;
    LogChunks log_;
    ChunkServer files_;
    std::unique_ptr<archive::DirectoryListing> listing_;  // one for all who wait for a description
    std::vector<VisitReply> describes_;
    Instant now_;
    bool has_state_ = false;  // It has loaded a snapshot or applied an entry, so it knows its history.
};

}  // namespace fulmar::cluster
