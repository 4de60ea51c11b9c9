/// Copies applications' snapshots between members. This member fetches what it should hold and lacks, one
/// file at a time, and sends what others ask for. A leader also sends what is still arriving from a replica.
/// threads: the member's.  errors: told to on_error, and tried again.
/// owner: it may be destroyed only together with the storage.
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
    /// Begins to fetch the first of `wanted` that is missing, unless a fetch is under way. The disk may take
    /// `room` more bytes.
    void fetch(std::span<const KeptSnapshot> wanted, std::int64_t room, Instant now);

    void on(raft::MemberId from, const sbe::Decoder<CopyRequest>& request, Instant now);
    void on(raft::MemberId from, const sbe::Decoder<CopyRefusal>& refusal);

    /// Returns whether the last attempt to fetch it has failed for want of space.
    [[nodiscard]] bool lacks_room_for(const KeptSnapshot& snapshot) const;
    /// Returns whether this member has long tried in vain to get a snapshot that is missing.
    [[nodiscard]] bool has_long_lacked(const KeptSnapshot& snapshot, Instant now) const;
    /// Returns how much is on the disk without a name yet.  units: bytes
    [[nodiscard]] std::int64_t unnamed_bytes() const { return fetch_.received(); }

  private:
    /// Of a file that is missing.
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
    KeptSnapshot fetched_;   // while fetch_ is not idle
    FileChecksum checksum_;  // of what has come of it
    raft::MemberId source_ = raft::kNobody;
    std::shared_ptr<const KeptFiles::Arrival> arrival_;
    std::map<raft::MemberId, KeptSnapshot> last_sent_;
    std::map<raft::MemberId, Relay> relays_;
    bool has_told_error_ = false;
};

}  // namespace fulmar::sequencer
