/// The released type ids of the counters in kHealthFacts. Tests that make up counters use these numbers, so
/// they fail if the table changes one.
#pragma once

#include <cstdint>

namespace fulmar::cluster::counter_type {

inline constexpr std::int32_t kStanding = 7230;
inline constexpr std::int32_t kFailuresBearable = 7232;
inline constexpr std::int32_t kNeedsRecovery = 7233;
inline constexpr std::int32_t kSuspended = 7234;
inline constexpr std::int32_t kClockWrong = 7236;
inline constexpr std::int32_t kTimeAhead = 7237;
inline constexpr std::int32_t kDiskFree = 7238;
inline constexpr std::int32_t kDiskLow = 7239;
inline constexpr std::int32_t kSnapshotFailing = 7241;
inline constexpr std::int32_t kClientsLost = 7247;
inline constexpr std::int32_t kInMemory = 7298;
inline constexpr std::int32_t kRingMissing = 7299;
inline constexpr std::int32_t kVoters = 7400;
inline constexpr std::int32_t kLeavingVoter = 7401;
inline constexpr std::int32_t kSuperseded = 7475;
inline constexpr std::int32_t kMayFoundAlone = 7476;
inline constexpr std::int32_t kIngressLost = 7477;
inline constexpr std::int32_t kStall = 7561;
inline constexpr std::int32_t kAnswersLost = 7562;

}  // namespace fulmar::cluster::counter_type
