/// What every member has in common, but for what its services keep: equal wherever the log has been applied
/// to the same position, and what a snapshot is of. threads: one owner.
#pragma once

#include <bit>
#include <cstdint>
#include <optional>

#include "cluster/backup_claims.h"
#include "cluster/history.h"
#include "cluster/member_record.h"
#include "cluster/session_table.h"
#include "cluster/state_layer.h"
#include "cluster/timer_table.h"
#include "raft/membership.h"
#include "raft/types.h"

namespace fulmar::cluster {

struct ReplicatedState {
    explicit ReplicatedState(const SessionTable::Limits& limits) : sessions(limits) {}

    std::int64_t position = 0;  ///< behind the last message
    std::int64_t time_ns = 0;
    std::uint64_t hash = 0;  ///< of all messages and answers so far
    raft::Term term = 0;     ///< of the leader that wrote the last message
    std::optional<raft::MembershipEntry> membership;
    SessionId next_session_id = 1;
    bool is_suspended = false;
    SessionTable sessions;
    TimerTable timers;
    StateLayer* layer = nullptr;  ///< or null
    History history;
    BackupClaims backups;
    MemberRecords member_records;

    /// Takes `value` into the hash. For a given value no two hashes become one.
    void note(std::uint64_t value) { hash = noted(hash, value); }
    [[nodiscard]] static std::uint64_t noted(std::uint64_t before, std::uint64_t value) {
        return std::rotl((before ^ value) * 0x9e3779b97f4a7c15ULL, 29);
    }
};

}  // namespace fulmar::cluster
