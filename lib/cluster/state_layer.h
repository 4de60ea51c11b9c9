/// The replicated state of a layer that stands on a cluster (cluster_member/layer.h). The state machine gives
/// it the log entries of its schema, and keeps its records in the cluster's snapshots.
/// threads: the state machine's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "cluster/history.h"
#include "cluster/session_table.h"
#include "fulmar/result.h"
#include "fulmar/snapshot_writer.h"

namespace fulmar::cluster {

class StateLayer {
  public:
    /// The SBE schema of its log entries, and of the messages that its clients send.
    [[nodiscard]] virtual std::uint16_t schema_id() const = 0;
    /// Returns whether a further schema is the layer's: in the log, or between members.
    [[nodiscard]] virtual bool owns(std::uint16_t /*schema*/) const { return false; }

    /// Names the entries that make up most of the log, and of which the state takes only a head.
    struct Bulk {
        std::uint16_t template_id = 0;
        std::size_t head_length = 0;  ///< A multiple of 8 bytes. 0: there are no such entries.
    };
    [[nodiscard]] virtual Bulk bulk() const { return {}; }

    /// Applies the log entry that begins at `position`, and returns its time.  units: ns since 1970
    /// errors: no leader writes such an entry, so the member cannot go on.
    [[nodiscard]] virtual Result<std::int64_t> apply(
        std::span<const std::byte> entry, std::int64_t position, const SessionTable& sessions) = 0;
    /// The log has closed a client's session.
    virtual void on_session_end(SessionId session) = 0;
    /// The log has begun a history. `branch` is the last of `history`. After a restore, all sessions have
    /// ended before this call. Loading a snapshot does not call it.
    virtual void on_history(const History& /*history*/, const Branch& /*branch*/) {}
    /// Returns the position from which the members must keep the log, or INT64_MAX.
    [[nodiscard]] virtual std::int64_t log_needed_from() const = 0;
    /// Returns true if log_needed_from() already respects all limits, so that the member follows it as it is.
    [[nodiscard]] virtual bool limits_own_log() const { return false; }
    /// Whether this member's directory could restart all that the layer keeps, as of the applied log.
    enum class Starts : std::uint8_t { kHeld, kLacking, kNoRoom };
    [[nodiscard]] virtual Starts starts() const { return Starts::kHeld; }

    /// Writes part number `part` of a snapshot, counted from 0, and returns whether another part follows.
    /// Records are messages of SnapshotSchema with template ids that the cluster does not use.
    [[nodiscard]] virtual bool take_snapshot(std::size_t part, SnapshotWriter& writer) const = 0;
    /// Loads the next of its records.  errors: says why the record is not valid here.
    [[nodiscard]] virtual Status load_snapshot(
        std::uint16_t template_id, std::span<const std::byte> record) = 0;

  protected:
    ~StateLayer() = default;
};

using Starts = StateLayer::Starts;

}  // namespace fulmar::cluster
