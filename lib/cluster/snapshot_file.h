/// A snapshot as a member keeps it in its directory, and sends it to others:
///
///   state-<position>.snapshot   little-endian:
///     magic:u64  version:u32  members:u32  position:i64  term:i64   members: length of what follows
///     the membership at the position (membership_message.h)
///     length:u32  record     again and again (snapshot_schema.h)
///     0:u32  crc32c:u32      of all before the checksum
///
/// It is written from front to back under another name, and gets this one when all of it is durable. One that
/// a member cannot read, since it is damaged or of another version, is set aside: its file keeps its content
/// under the name state-<position>.unreadable.
/// threads: values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/snapshot_output.h"
#include "fulmar/cluster_service.h"
#include "fulmar/result.h"
#include "raft/membership.h"
#include "raft/types.h"

namespace fulmar::cluster {

/// A restore keeps a file of this name in a directory until that is whole. No member starts there.
inline constexpr std::string_view kUnfinishedRestoreName = "restore.unfinished";

[[nodiscard]] std::string snapshot_name(std::int64_t position);
/// Nothing: the name of something else.
[[nodiscard]] std::optional<std::int64_t> snapshot_position(std::string_view name);
/// `number`: 1, and more where a file of this position was set aside before.
[[nodiscard]] std::string set_aside_name(std::int64_t position, std::size_t number);
/// Nothing: the name of something else.
[[nodiscard]] std::optional<std::int64_t> set_aside_position(std::string_view name);

/// Where a log goes on behind a snapshot.
struct SnapshotHead {
    std::int64_t position = 0;
    raft::Term term = 0;  ///< that wrote what lies before it
    raft::Membership membership;

    bool operator==(const SnapshotHead&) const = default;
};

/// Length of what comes before the membership.
inline constexpr std::size_t kSnapshotHeadLength = 32;
inline constexpr std::size_t kSnapshotMembersMax = std::size_t{1} << 16;

/// Returns how long the membership behind it is.
/// errors: why these bytes begin no snapshot that this program can read: "it ...".
[[nodiscard]] Result<std::size_t> decode_head(std::span<const std::byte> bytes, SnapshotHead& head);

/// Puts what the replicated state writes of itself into a file.
/// threads: one owner.
class SnapshotEncoder final : public SnapshotWriter {
  public:
    SnapshotEncoder(SnapshotOutput& output, const SnapshotHead& head);

    void write(std::span<const std::byte> record) override;
    /// Behind the last record.
    void end();

  private:
    void put(std::span<const std::byte> bytes);
    void put_length(std::size_t length);

    SnapshotOutput& output_;
    std::uint32_t checksum_ = 0;
};

}  // namespace fulmar::cluster
