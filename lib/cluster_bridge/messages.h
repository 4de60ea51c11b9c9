/// The messages between a member and its container, all on `aeron:ipc`.
/// source: Aeron 1.53, schema 111, and the defaults of ClusteredServiceContainer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "cluster/messages.h"

namespace fulmar::bridge {

using Bytes = std::span<const std::byte>;

inline constexpr const char* kIpc = "aeron:ipc";
inline constexpr std::int32_t kOrderStream = 104;
inline constexpr std::int32_t kRequestStream = 105;
/// The container uses this as every client's response stream. Snapshots store it, so it must not change.
inline constexpr std::int32_t kAnswerStream = 7183;

inline constexpr std::int32_t kFollowerRole = 0;
inline constexpr std::int32_t kLeaderRole = 2;

/// The only order: read the log from this stream, in this role.
struct JoinLog
    : sbe::Message<cluster::ClusterSchema, "JoinLog", 40, sbe::Field<"logPosition", 1, std::int64_t>,
          sbe::Field<"maxLogPosition", 2, std::int64_t>, sbe::Field<"memberId", 3, std::int32_t>,
          sbe::Field<"logSessionId", 4, std::int32_t>, sbe::Field<"logStreamId", 5, std::int32_t>,
          sbe::Field<"isStartup", 6, std::int32_t>, sbe::Field<"role", 7, std::int32_t>,
          sbe::Field<"isStandby", 9, std::int32_t>, sbe::Data<"logChannel", 8, sbe::VarAscii>> {};

struct CloseSession : sbe::Message<cluster::ClusterSchema, "CloseSession", 30,
                          sbe::Field<"clusterSessionId", 1, std::int64_t>> {};

struct ScheduleTimer
    : sbe::Message<cluster::ClusterSchema, "ScheduleTimer", 31, sbe::Field<"correlationId", 1, std::int64_t>,
          sbe::Field<"deadline", 2, cluster::ClusterTime>> {};

struct CancelTimer
    : sbe::Message<cluster::ClusterSchema, "CancelTimer", 32, sbe::Field<"correlationId", 1, std::int64_t>> {
};

/// The container has started, joined a log, or taken a snapshot. ackId counts from 0.
/// relevantId: its client's id after a start, and the recording's after a snapshot. It is -1 if that failed.
struct ServiceAck
    : sbe::Message<cluster::ClusterSchema, "ServiceAck", 33, sbe::Field<"logPosition", 1, std::int64_t>,
          sbe::Field<"timestamp", 2, cluster::ClusterTime>, sbe::Field<"ackId", 3, std::int64_t>,
          sbe::Field<"relevantId", 4, std::int64_t>, sbe::Field<"serviceId", 5, std::int32_t>> {};

/// The container begins each snapshot with a marker, its sessions and a second marker.
struct SnapshotMarker
    : sbe::Message<cluster::ClusterSchema, "SnapshotMarker", 100, sbe::Field<"typeId", 1, std::int64_t>> {};
inline constexpr std::int64_t kContainersMarker = 2;
struct SnapshotSession : sbe::Message<cluster::ClusterSchema, "ClientSession", 102> {};

/// A SessionMessageHeader precedes a message that the service sends to itself by way of the log.
using Requests =
    sbe::Messages<cluster::SessionMessageHeader, CloseSession, ScheduleTimer, CancelTimer, ServiceAck>;

}  // namespace fulmar::bridge
