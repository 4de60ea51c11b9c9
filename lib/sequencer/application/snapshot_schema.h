/// The SBE schema of the records in an application's snapshot file (host_snapshot.h).
///
/// A file has its records in the sequence in which they are declared here. The records from SnapshotGroup to
/// SnapshotApplication repeat for each application. SnapshotHead is declared last but comes first, and only
/// format version 2 has it.
/// threads: plain values, with no shared state.
#pragma once

#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

struct SnapshotSchema : sbe::Schema<"fulmar.sequencer.snapshot", 7108, 1,
                            sbe::Description<"A snapshot of a sequencer's applications.">> {};

/// Says where the snapshot was taken: it holds the state after this index, log position and time.
/// groups: the number of applications in the file.
struct SnapshotBegin : sbe::Message<SnapshotSchema, "SnapshotBegin", 1, sbe::Field<"index", 1, std::uint64_t>,
                           sbe::Field<"position", 2, std::int64_t>, sbe::Field<"time", 3, std::int64_t>,
                           sbe::Field<"groups", 4, std::uint16_t>> {};

/// One record for each source, sorted by id. SourceState (order/order_state.h) explains the fields.
struct SnapshotSource
    : sbe::Message<SnapshotSchema, "SnapshotSource", 2, sbe::Field<"source", 1, std::uint16_t>,
          sbe::Field<"kind", 2, SourceKindType>, sbe::Field<"isGone", 3, std::uint8_t>,
          sbe::Field<"epoch", 4, std::uint32_t>, sbe::Field<"sequence", 5, std::uint64_t>,
          sbe::Field<"index", 6, std::uint64_t>, sbe::Field<"previous", 7, std::uint64_t>,
          sbe::Field<"previousIndex", 8, std::uint64_t>, sbe::Data<"name", 9, sbe::VarAscii>,
          sbe::Data<"fenced", 10, sbe::VarBytes>> {};

/// One record for each writer (a gateway or a replica) of the source in the preceding SnapshotSource record.
struct SnapshotWriterOf
    : sbe::Message<SnapshotSchema, "SnapshotWriterOf", 3, sbe::Field<"clusterSessionId", 1, std::int64_t>,
          sbe::Field<"openId", 2, std::uint64_t>, sbe::Data<"replica", 3, sbe::VarAscii>> {};

/// Begins the records of one application, and gives its name and version.
/// first: the sequence number of the application's first output that is not in the order yet.
/// hash: the hash of the replica's state (StateComparison::state_hash()). If SnapshotHead has another one,
/// that one comes from state_hash() and this one from the records. Otherwise it may be of either kind.
struct SnapshotGroup : sbe::Message<SnapshotSchema, "SnapshotGroup", 4,
                           sbe::Field<"version", 1, std::uint32_t>, sbe::Field<"first", 2, std::uint64_t>,
                           sbe::Field<"hash", 3, std::uint64_t>, sbe::Data<"name", 4, sbe::VarAscii>> {};

/// Replaces SnapshotGroup for an application that implements running_hash(). StoredRunningHash
/// (state_hashes.h) explains the added fields, runningHash and correction.
struct SnapshotRunningGroup
    : sbe::Message<SnapshotSchema, "SnapshotRunningGroup", SnapshotGroup::kId,
          sbe::Field<"version", 1, std::uint32_t>, sbe::Field<"first", 2, std::uint64_t>,
          sbe::Field<"hash", 3, std::uint64_t>, sbe::Field<"runningHash", 5, std::uint64_t>,
          sbe::Field<"correction", 6, std::uint64_t>, sbe::Data<"name", 4, sbe::VarAscii>> {};

/// A timer of the application that has not fired yet.
struct SnapshotTimer : sbe::Message<SnapshotSchema, "SnapshotTimer", 5, sbe::Field<"timer", 1, std::uint64_t>,
                           sbe::Field<"deadline", 2, std::int64_t>> {};

/// An output that is not in the order yet. Its `length` bytes follow the fields. If they do not fit into one
/// record, they continue in the next records.
struct SnapshotOutput : sbe::Message<SnapshotSchema, "SnapshotOutput", 6, sbe::Field<"to", 1, std::uint16_t>,
                            sbe::Field<"length", 2, std::uint32_t>, sbe::Field<"cause", 3, std::uint64_t>> {};

/// An output of on_timer() has this longer form, which earlier builds read as a SnapshotOutput.
struct SnapshotTimerOutput
    : sbe::Message<SnapshotSchema, "SnapshotTimerOutput", SnapshotOutput::kId,
          sbe::Field<"to", 1, std::uint16_t>, sbe::Field<"length", 2, std::uint32_t>,
          sbe::Field<"cause", 3, std::uint64_t>, sbe::Field<"isOfTimer", 4, std::uint8_t>> {};

/// A range of `count` messages that the application wrote, with consecutive indexes and sequence numbers.
/// index, sequence: those of the first message. An answer names its request by index, and these ranges give
/// the replica that request's sequence number (order/own_messages.h).
struct SnapshotRun : sbe::Message<SnapshotSchema, "SnapshotRun", 7, sbe::Field<"index", 1, std::uint64_t>,
                         sbe::Field<"sequence", 2, std::uint64_t>, sbe::Field<"count", 3, std::uint64_t>> {};

/// A record from take_snapshot(), whose bytes follow. `group` is the application's number within the file.
struct SnapshotApplication
    : sbe::Message<SnapshotSchema, "SnapshotApplication", 8, sbe::Field<"group", 1, std::uint16_t>> {};

/// The last record of the file. `records` is the number of all earlier records.
struct SnapshotEnd : sbe::Message<SnapshotSchema, "SnapshotEnd", 9, sbe::Field<"records", 1, std::uint64_t>> {
};

/// Identifies a snapshot of one application: its history, place, version and state hash (kept_snapshot.h).
/// application: the application's id, or 0 if the application is not registered.
struct SnapshotHead
    : sbe::Message<SnapshotSchema, "SnapshotHead", 10, sbe::Field<"historyHigh", 1, std::uint64_t>,
          sbe::Field<"historyLow", 2, std::uint64_t>, sbe::Field<"term", 3, std::int64_t>,
          sbe::Field<"index", 4, std::uint64_t>, sbe::Field<"position", 5, std::int64_t>,
          sbe::Field<"time", 6, std::int64_t>, sbe::Field<"hash", 7, std::uint64_t>,
          sbe::Field<"application", 8, std::uint32_t>, sbe::Field<"version", 9, std::uint32_t>,
          sbe::Data<"name", 10, sbe::VarAscii>> {};

/// All records, sorted by template id.
using SnapshotRecords = sbe::Messages<SnapshotBegin, SnapshotSource, SnapshotWriterOf, SnapshotGroup,
    SnapshotTimer, SnapshotOutput, SnapshotRun, SnapshotApplication, SnapshotEnd, SnapshotHead>;

}  // namespace fulmar::sequencer
