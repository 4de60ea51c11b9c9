/// The constants of a snapshot file's header, trailer and records. host_snapshot.h describes the format.
/// threads: plain values, with no shared state.
#pragma once

#include <cstddef>
#include <cstdint>

#include "fulmar/snapshot_writer.h"

namespace fulmar::sequencer::snapshot_format {

inline constexpr std::uint64_t kMagic = 0x73707061'5f6d6c66;  // "flm_apps"
inline constexpr std::uint32_t kFirstVersion = 1;
inline constexpr std::uint32_t kVersion = 2;
inline constexpr std::size_t kHeadLength = 16;
inline constexpr std::size_t kEndLength = sizeof(std::uint32_t) + sizeof(std::uint64_t);
/// The longest record, including its SBE header and fields.
inline constexpr std::size_t kRecordMax = std::size_t{1} << 20;

static_assert(SnapshotWriter::kRecordMax < kRecordMax);

}  // namespace fulmar::sequencer::snapshot_format
