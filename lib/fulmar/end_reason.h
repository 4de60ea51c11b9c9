/// Why a gateway or a follower has ended, or did not open. Programs branch on this value, and the Error that
/// comes with it explains the reason to a person.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>
#include <string_view>

namespace fulmar {

/// The numbers never change. Later versions may add reasons, so treat an unknown one like kOther.
enum class EndReason : std::uint8_t {
    kNone = 0,          ///< The gateway or follower has not ended.
    kOther = 1,         ///< No other reason fits.
    kClosed = 2,        ///< The program has closed the object or the object's Client.
    kFenced = 3,        ///< A newer gateway has opened the same name.
    kHalted = 4,        ///< An operator has halted the gateway or the application.
    kTimedOut = 5,      ///< The cluster did not answer in time. Another attempt may succeed.
    kDeclaredGone = 6,  ///< The gateway was silent for too long, and the cluster has declared it gone.
    kTooLong = 7,       ///< A message or a name exceeds its limit.
    kNameTaken = 8,     ///< Another replica, or a writer of another kind, has the same name.
    kDriverGone = 9,    ///< The media driver has ended, or has dropped this client.
    kAuthenticationRejected = 10,  ///< The members do not accept the credentials.
    kRefused = 11,                 ///< The cluster refuses the gateway or follower for another reason.
    kInvalidOptions = 12,          ///< An option is missing or malformed.
    kLogPurged = 13,               ///< No member still has the part of the log that is needed.
    kApplicationFailed = 14,       ///< The application threw while it handled the order.
    kSnapshotUnusable = 15,        ///< The snapshot or its folder cannot be read.
    kLogUnreadable = 16,           ///< The log has an entry that this program cannot read.
    kOtherHistory = 17,  ///< The log that was read is not in the cluster's history. Restart the program.
    kMustRestart = 18,   ///< The replica can continue only from a snapshot. Restart the program.
    kRetired = 19,       ///< An operator has retired the gateway's or application's name.
};

/// Returns the reason's name, such as `FENCED`.
[[nodiscard]] constexpr std::string_view to_string(EndReason reason) {
    switch (reason) {
        case EndReason::kNone: return "NONE";
        case EndReason::kOther: return "OTHER";
        case EndReason::kClosed: return "CLOSED";
        case EndReason::kFenced: return "FENCED";
        case EndReason::kHalted: return "HALTED";
        case EndReason::kTimedOut: return "TIMED_OUT";
        case EndReason::kDeclaredGone: return "DECLARED_GONE";
        case EndReason::kTooLong: return "TOO_LONG";
        case EndReason::kNameTaken: return "NAME_TAKEN";
        case EndReason::kDriverGone: return "DRIVER_GONE";
        case EndReason::kAuthenticationRejected: return "AUTHENTICATION_REJECTED";
        case EndReason::kRefused: return "REFUSED";
        case EndReason::kInvalidOptions: return "INVALID_OPTIONS";
        case EndReason::kLogPurged: return "LOG_PURGED";
        case EndReason::kApplicationFailed: return "APPLICATION_FAILED";
        case EndReason::kSnapshotUnusable: return "SNAPSHOT_UNUSABLE";
        case EndReason::kLogUnreadable: return "LOG_UNREADABLE";
        case EndReason::kOtherHistory: return "OTHER_HISTORY";
        case EndReason::kMustRestart: return "MUST_RESTART";
        case EndReason::kRetired: return "RETIRED";
    }
    return "OTHER";
}

}  // namespace fulmar
