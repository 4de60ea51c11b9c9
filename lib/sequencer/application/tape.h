/// The format of a *tape*: the byte stream in which `fulmar sequencer tape` passes a snapshot and a stored
/// log to a program that replays them (lib/decisions/0067). The tool and the program may be of different
/// releases, so the layout of a frame must never change:
///
///     kind:u32  length:u32  bytes  padding to 8
///
/// The kinds of frames come in this sequence: any number of kRule, one kBegin, any number of kSnapshot, any
/// number of kEntry, and one kEnd.
/// threads: plain values, with no shared state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/bytes.h"

namespace fulmar::sequencer::tape {

enum class FrameKind : std::uint32_t {
    kBegin = 0x7061'7401,  ///< a Begin
    kSnapshot,             ///< the next bytes of a snapshot's file (host_snapshot.h)
    kEntry,                ///< the next message of the log
    kEnd,                  ///< empty at the log's end; or the text of an error, which may come at any time
    kRule,                 ///< a RuleChanged of the application, from anywhere in the log
};

/// The body of a kBegin frame. Its numbers are little-endian.
struct Begin {
    std::uint64_t max_length = 0;  ///< Turn::max_length()
    std::uint64_t index = 0;       ///< The application receives what follows this index.
    std::int64_t time_ns = 0;      ///< of that index
    /// 1: the application begins empty. The snapshot then holds only the order, at or before `index`.
    std::uint64_t is_empty = 0;
    std::int64_t position = 0;  ///< the log position of the state with which the application begins
};

inline constexpr std::size_t kFrameHeader = 8;
/// No message of a log is longer.
inline constexpr std::size_t kFrameBytesMax = std::size_t{1} << 24;

[[nodiscard]] constexpr std::size_t frame_length(std::size_t bytes) {
    return base::align_up(kFrameHeader + bytes, kFrameHeader);
}

inline void append_frame(FrameKind kind, std::span<const std::byte> bytes, std::vector<std::byte>& tape) {
    const std::size_t begin = tape.size();
    tape.resize(begin + kFrameHeader);
    base::store_le(tape.data(), begin, static_cast<std::uint64_t>(kind) | std::uint64_t{bytes.size()} << 32);
    tape.insert(tape.end(), bytes.begin(), bytes.end());
    tape.resize(begin + frame_length(bytes.size()));
}

}  // namespace fulmar::sequencer::tape
