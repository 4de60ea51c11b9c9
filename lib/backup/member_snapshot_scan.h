/// Checks a member's snapshot as its bytes pass, and finds its place (cluster/snapshot_file.h).
/// threads: one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "backup/manifest.h"

namespace fulmar::backup {

class MemberSnapshotScan {
  public:
    explicit MemberSnapshotScan(bool is_sequencer);

    void add(std::span<const std::byte> bytes);
    /// Returns the snapshot without its file.  errors: why the bytes are no whole snapshot: "it ...".
    [[nodiscard]] Result<MemberSnapshot> result() const;

  private:
    enum class Part : std::uint8_t { kHead, kMembers, kLength, kRecord, kChecksum, kEnd };

    void take_part();
    void take_record();
    void expect(Part part, std::size_t length);

    const bool is_sequencer_;
    Part part_ = Part::kHead;
    std::size_t part_length_;
    std::vector<std::byte> bytes_;  // of the present part
    std::uint32_t checksum_ = 0;
    MemberSnapshot snapshot_;
    std::optional<Error> error_;
};

}  // namespace fulmar::backup
