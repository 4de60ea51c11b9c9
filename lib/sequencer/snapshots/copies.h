/// Copies applications' snapshots between members. This member fetches the snapshots that it lacks, one file
/// at a time, and sends those that other members request. A leader also relays a file that is still arriving
/// from a replica.
/// threads: the member's thread.
/// errors: they go to on_error, and the copy is retried.
/// owner: this object may be destroyed only together with the storage.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>

#include "cluster_member/file_fetch.h"
#include "cluster_member/file_server.h"
#include "cluster_member/layer.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/snapshots/copy_schema.h"
#include "sequencer/snapshots/kept_files.h"
#include "sequencer/snapshots/peer_holdings.h"
#include "sequencer/snapshots/uploads.h"

namespace fulmar::sequencer {

class Copies {
  public:
    Copies(const cluster::LayerPorts& member, KeptFiles& files, const Uploads& uploads,
        const PeerHoldings& peers);

    int poll(Instant now);
    /// Starts to fetch the first missing snapshot of `wanted`, unless a fetch is in progress. `room` is how
    /// many more bytes the disk may take.
    void fetch(std::span<const KeptSnapshot> wanted, std::int64_t room, Instant now);

    void on(raft::MemberId from, const sbe::Decoder<CopyRequest>& request, Instant now);
    void on(raft::MemberId from, const sbe::Decoder<CopyRefusal>& refusal);

    /// Returns whether the last attempt to fetch `snapshot` has failed for lack of disk space.
    [[nodiscard]] bool lacks_room_for(const KeptSnapshot& snapshot) const;
    /// Returns whether this member has been trying to fetch `snapshot` for a long time without success.
    [[nodiscard]] bool has_long_lacked(const KeptSnapshot& snapshot, Instant now) const;
    /// Returns the bytes of the file that is being fetched, which still has a temporary name.
    [[nodiscard]] std::int64_t unnamed_bytes() const { return fetch_.received(); }

  private:
    /// The attempts to fetch one missing file.
    struct Attempts {
        Instant since{};
        std::size_t failures = 0;
        raft::MemberId source = raft::kNobody;
        Instant next_at{};
        bool lacks_room = false;
    };

    /// A transfer to another member that began before the leader held the file.
    struct Relay {
        std::int32_t session_id = 0;
        std::shared_ptr<const cluster::GrowingFile> file;
    };

    void review_relays();
    void refuse(raft::MemberId to, std::int32_t session_id);
    [[nodiscard]] Attempts& attempts_for(const KeptSnapshot& snapshot, Instant now);
    [[nodiscard]] raft::MemberId next_source(const Attempts& attempts, Instant now) const;
    void end_fetch(bool is_held, const std::optional<Error>& error, Instant now);
    void note_failure(const KeptSnapshot& snapshot, const std::optional<Error>& error, Instant now);

    const cluster::LayerPorts member_;
    KeptFiles& files_;
    const Uploads& uploads_;
    const PeerHoldings& peers_;
    cluster::FileServer server_;
    cluster::FileFetch fetch_;

    std::map<SnapshotKey, Attempts> attempts_;
    KeptSnapshot fetched_;   // the snapshot that is being fetched, unless fetch_ is idle
    FileChecksum checksum_;  // the checksum of the bytes fetched so far
    raft::MemberId source_ = raft::kNobody;
    std::shared_ptr<const KeptFiles::Arrival> arrival_;
    std::map<raft::MemberId, KeptSnapshot> last_sent_;
    std::map<raft::MemberId, Relay> relays_;
    bool has_told_error_ = false;
};

}  // namespace fulmar::sequencer
