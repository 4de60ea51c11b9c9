/// Writes the claims into a member's snapshot, and loads them from one (order_records_schema.h).
/// threads: one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "fulmar/result.h"
#include "fulmar/snapshot_writer.h"
#include "sequencer/order/claims.h"

namespace fulmar::sequencer {

/// Writes part number `part`, and returns whether another part follows. Claims that hold nothing have no
/// record, so older builds can read the snapshots of the first level.
[[nodiscard]] bool write_claim_records(const Claims& claims, std::size_t part, SnapshotWriter& writer);

/// The records come from a disk or from another member, so nothing in them is trusted.
class ClaimsLoader {
  public:
    explicit ClaimsLoader(Claims& claims) : claims_(claims) {}

    /// Whether records with this template id are about claims.
    [[nodiscard]] static bool takes(std::uint16_t template_id);
    /// errors: says why the record is not valid here.
    [[nodiscard]] Status load(std::uint16_t template_id, std::span<const std::byte> record);

  private:
    Claims& claims_;
    bool has_begun_ = false;
};

}  // namespace fulmar::sequencer
