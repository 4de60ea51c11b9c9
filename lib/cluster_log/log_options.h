/// How a cluster's log is to be, and where a member begins with it.
/// threads: values.  units: lengths in bytes.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/history.h"
#include "fulmar/time.h"
#include "raft/membership.h"
#include "raft/types.h"

namespace fulmar::cluster {

/// Of every publication that carries it.
inline constexpr std::int32_t kLogInitialTermId = 0;

/// Of the publication that carries a leader's log: a term has one leader, which publishes once.
[[nodiscard]] constexpr std::int32_t log_session_id(raft::Term term) {
    return static_cast<std::int32_t>(term & 0x7fff'ffff);
}

struct LogOptions {
    raft::Durability durability = raft::Durability::kQuorum;
    /// Of every publication that carries the log, now and later.
    std::int32_t stream_id = 100;
    std::int32_t term_length = 64 * 1024 * 1024;
    std::int32_t mtu = 1408;
    /// Of a log that is made now; one that is there keeps its own.
    std::int32_t segment_length = 128 * 1024 * 1024;
    /// What its catalog says where it comes from, for people.
    std::string channel = "aeron:udp?alias=log";
    /// Most bytes of one write and of one read.
    std::int32_t io_length_max = 1024 * 1024;
    /// Under Durability::kMemory: how often what was written is synced all the same.
    Duration sync_interval = milliseconds(100);
    /// How far an image may lag behind what is written, so that what is committed can be read out of its
    /// memory: at most an eighth of a term. The stream stops when its receiver's window is held.
    std::int32_t memory_lag = 32 * 1024;
};

/// What a member knows already: nothing, or what a snapshot holds.
struct LogBegin {
    /// The end of a message; all before it is committed. Behind the end of the log: it begins anew there, and
    /// what there is of it goes. So whoever installs a leader's snapshot truncates the log to what is
    /// committed of it before the snapshot counts.
    std::int64_t position = 0;
    /// That wrote what lies before it.
    raft::Term term = 0;
    raft::Membership membership;
    History history{};
};

}  // namespace fulmar::cluster
