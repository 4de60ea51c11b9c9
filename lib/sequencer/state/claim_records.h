/// Writes the retention claims into a member's snapshot, and loads them from one (order_records_schema.h).
/// threads: single-threaded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "fulmar/result.h"
#include "fulmar/snapshot_writer.h"
#include "sequencer/order/claims.h"

namespace fulmar::sequencer {

/// Writes part number `part` of the claims' records, and returns whether another part follows. Empty claims
/// have no record, so older builds can read the snapshots of level 1.
[[nodiscard]] bool write_claim_records(const Claims& claims, std::size_t part, SnapshotWriter& writer);

/// Loads the claims' records. They come from a disk or from another member, so nothing in them is trusted.
class ClaimsLoader {
  public:
    explicit ClaimsLoader(Claims& claims) : claims_(claims) {}

    /// Whether records with this template id are about claims.
    [[nodiscard]] static bool takes(std::uint16_t template_id);
    /// Loads the next record.
    /// errors: the record is malformed or out of order.
    [[nodiscard]] Status load(std::uint16_t template_id, std::span<const std::byte> record);

  private:
    Claims& claims_;
    bool has_begun_ = false;
};

}  // namespace fulmar::sequencer
