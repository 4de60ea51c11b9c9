/// Keeps applications' snapshots in a member's directory (lib/decisions/0049).
///
/// The leader takes a file from a replica, has the followers fetch it, and logs it when a quorum of voters
/// has synced and checked it. Every member fetches what the log lists and it lacks, and removes the rest.
/// It does nothing at the first level.
/// threads: the member's.  errors: told to on_error, and tried again.
/// owner: it may be destroyed only together with the storage, as the member is.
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

    /// The ports' parts and the ledger outlive it. The constructor does not call the ledger.
    ApplicationSnapshots(const cluster::LayerPorts& member, SnapshotLedger& ledger);
    ~ApplicationSnapshots();

    /// Call it with the chores. Returns the work done.
    int poll(Instant now);
    /// Takes a request of TransferSchema.
    void on_visit(cluster::Visit& visit);
    /// False: the message is malformed, or of another schema.
    [[nodiscard]] bool on_member_message(const cluster::Direction& way, std::span<const std::byte> message);

    /// This member must keep the log from here on, because it lacks an application's newest snapshot. It is
    /// INT64_MAX if it lacks none. A snapshot before `released` has given way, and holds nothing.
    [[nodiscard]] std::int64_t needed_from(std::int64_t released) const;
    /// Returns the listed snapshots that no voter holds any more.
    [[nodiscard]] std::span<const KeptSnapshot> lost() const;
    /// As a leader: whether that member holds the log that claims cover, and every snapshot that is not lost.
    [[nodiscard]] bool is_complete(raft::MemberId member) const;
    /// As a leader: whether the other voters can rebuild each application that this one can. One whose starts
    /// lie before `released` has given way.  errors: names the application, and says what helps.
    [[nodiscard]] Status check_dismissal(raft::MemberId member, std::int64_t released) const;
    /// Returns this member's allowance, and then that of each voter that it hears.
    [[nodiscard]] std::vector<LogAllowance> allowances() const;
    /// A member has long lacked a snapshot that is not lost, or a
    /// joining member cannot get the claimed log.
    [[nodiscard]] const health::Troubles& troubles() const;

  private:
    class Parts;

    std::unique_ptr<Parts> parts_;
};

}  // namespace fulmar::sequencer
