/// Replicates applications' snapshots into the members' directories (lib/decisions/0049).
///
/// The leader receives a file from a replica, and tells the other members to fetch it. Once a quorum of
/// voters has synced and checked the file, the leader lists the snapshot in the log. Every member fetches the
/// listed snapshots that it lacks, and removes the unlisted ones. At level 1 no snapshots are kept.
/// threads: the member's thread.
/// errors: they go to on_error, and the operation is retried.
/// owner: this object may be destroyed only together with the storage.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "cluster/member_schema.h"
#include "cluster_member/layer.h"
#include "sequencer/snapshots/log_allowance.h"
#include "sequencer/snapshots/snapshot_ledger.h"

namespace fulmar::cluster {
class Visit;
}

namespace fulmar::sequencer {

class ApplicationSnapshots {
  public:
    /// The schema of the messages that on_member_message() takes.
    static constexpr std::uint16_t kMemberSchemaId = 7118;

    /// The objects in `member` and the ledger must outlive this object. The constructor does not call the
    /// ledger.
    ApplicationSnapshots(const cluster::LayerPorts& member, SnapshotLedger& ledger);
    ~ApplicationSnapshots();

    /// Call this with the member's chores. Returns the work done.
    int poll(Instant now);
    /// Handles a request of TransferSchema.
    void on_visit(cluster::Visit& visit);
    /// Handles another member's message. Returns false if it is malformed, or of another schema.
    [[nodiscard]] bool on_member_message(const cluster::Direction& way, std::span<const std::byte> message);

    /// Returns the position from which this member must keep its log because it lacks an application's newest
    /// snapshot, or INT64_MAX if it lacks none. Snapshots before `released` are ignored.
    [[nodiscard]] std::int64_t needed_from(std::int64_t released) const;
    /// Returns the listed snapshots that no voter holds any more.
    [[nodiscard]] std::span<const KeptSnapshot> lost() const;
    /// This member lacks an application's newest snapshot, and has not asked the others for long yet.
    [[nodiscard]] bool is_seeking() const;
    /// Starts before `released` are not missed, and neither are snapshots that all members have lost.
    [[nodiscard]] cluster::Starts starts(std::int64_t released) const;
    /// For the leader: whether `member` holds all log that claims cover, and every snapshot that is not lost.
    [[nodiscard]] bool is_complete(raft::MemberId member) const;
    /// For the leader: checks that the other voters can rebuild each application that `member` can. Starts
    /// before `released` are ignored.
    /// errors: the text names the application and the remedy.
    [[nodiscard]] Status check_dismissal(raft::MemberId member, std::int64_t released) const;
    /// Returns this member's allowance first, and then those of the voters that it is in contact with.
    [[nodiscard]] std::vector<LogAllowance> allowances() const;
    /// Reports members that have long lacked a snapshot which is not lost, and joining members that cannot
    /// get the claimed log.
    [[nodiscard]] const health::Troubles& troubles() const;

  private:
    class Parts;

    std::unique_ptr<Parts> parts_;
};

}  // namespace fulmar::sequencer
