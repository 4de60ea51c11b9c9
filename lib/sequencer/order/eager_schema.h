/// The messages between a leader and the eager replicas on its media driver (lib/decisions/0097). They are
/// never logged.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>
#include <string>

#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

inline constexpr std::int32_t kTailStreamId = 111;

/// Returns the channel of a tail: the stream on which one eager replica gets the leader's entries before they
/// are committed.
[[nodiscard]] inline std::string tail_channel(std::int32_t session_id) {
    return "aeron:ipc?session-id=" + std::to_string(session_id);
}

/// An eager replica asks the leader for its uncommitted entries, and reports its progress. The replica sends
/// this periodically, and also in answer to each TailEntry with isAwaited.
/// tail: the session id of the stream on which the replica wants the entries.
/// handled: the last index whose outputs the replica has sent, or 0 while the replica is not allowed to read
/// uncommitted entries.
struct ReadsAhead : sbe::Message<SequencerSchema, "ReadsAhead", 60, SessionField, SourceField,
                        sbe::Field<"tail", 7, std::int32_t>, sbe::Field<"handled", 8, std::uint64_t>> {};

/// Precedes each uncommitted entry that the leader sends to an eager replica. Only Batch and Tick entries are
/// sent this way. The replica gets all others from its feed.
/// after: the log position at which the previous entry ends.
/// position: the log position at which this entry ends.
/// isAwaited: 1 if the leader delays replicating this entry until the replica has handled it.
struct TailEntry
    : sbe::Message<SequencerSchema, "TailEntry", 61, TermField, sbe::Field<"after", 7, std::int64_t>,
          sbe::Field<"position", 8, std::int64_t>, sbe::Field<"isAwaited", 9, std::uint64_t>> {};

/// Precedes a BatchRequest whose replica has read uncommitted entries. Only the leader of this term is
/// certain to have those entries, so no other leader may accept the batch.
struct EagerBatch : sbe::Message<SequencerSchema, "EagerBatch", 62, TermField> {};

}  // namespace fulmar::sequencer
