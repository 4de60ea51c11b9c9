/// Copies applications' snapshots between members. This member fetches what it should hold and lacks, one
/// file at a time, and sends what others ask for.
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

namespace fulmar::sequencer {

class Copies {
  public:
    Copies(const cluster::LayerPorts& member, KeptFiles& files, const PeerHoldings& peers);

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

    [[nodiscard]] Attempts& attempts_for(const KeptSnapshot& snapshot, Instant now);
    [[nodiscard]] raft::MemberId next_source(const Attempts& attempts, Instant now) const;
    void end_fetch(bool is_held, const std::optional<Error>& error, Instant now);
    void note_failure(const KeptSnapshot& snapshot, const std::optional<Error>& error, Instant now);

    const cluster::LayerPorts member_;
    KeptFiles& files_;
    const PeerHoldings& peers_;
    cluster::FileServer server_;
    cluster::FileFetch fetch_;

    std::map<SnapshotKey, Attempts> attempts_;
    KeptSnapshot fetched_;  // while fetch_ is not idle
    raft::MemberId source_ = raft::kNobody;
    std::shared_ptr<const KeptFiles::Arrival> arrival_;
    std::map<raft::MemberId, KeptSnapshot> last_sent_;
    bool has_told_error_ = false;
};

}  // namespace fulmar::sequencer
