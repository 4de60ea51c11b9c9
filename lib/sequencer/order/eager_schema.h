/// The messages between a leader and the eager replicas on its media driver (lib/decisions/0097). No log has
/// them.
/// threads: values.
#pragma once

#include <cstdint>
#include <string>

#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

inline constexpr std::int32_t kTailStreamId = 111;

/// A tail is the stream by which one eager replica gets the leader's entries before they are committed.
[[nodiscard]] inline std::string tail_channel(std::int32_t session_id) {
    return "aeron:ipc?session-id=" + std::to_string(session_id);
}

/// A replica asks for a tail with this session id. It repeats that, and also answers each awaited entry so.
/// handled: the last index whose outputs it has sent, or 0 while it may not read ahead.
struct ReadsAhead : sbe::Message<SequencerSchema, "ReadsAhead", 60, SessionField, SourceField,
                        sbe::Field<"tail", 7, std::int32_t>, sbe::Field<"handled", 8, std::uint64_t>> {};

/// It precedes a Batch or a Tick in a tail. Other entries leave a gap, which the replica's feed fills.
/// after, position: where the previous entry of the log ends, and where this one does.
/// isAwaited: 1 if the leader defers this entry until the replica has handled it.
struct TailEntry
    : sbe::Message<SequencerSchema, "TailEntry", 61, TermField, sbe::Field<"after", 7, std::int64_t>,
          sbe::Field<"position", 8, std::int64_t>, sbe::Field<"isAwaited", 9, std::uint64_t>> {};

/// It precedes a BatchRequest whose replica has read uncommitted entries. The log of this term's leader has
/// them all, so no other leader may take the batch.
struct EagerBatch : sbe::Message<SequencerSchema, "EagerBatch", 62, TermField> {};

}  // namespace fulmar::sequencer
