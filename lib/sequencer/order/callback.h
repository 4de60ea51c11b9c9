/// Identifies the calls into a sequencer's application, so that faults and troubles can name them.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>
#include <string_view>

namespace fulmar::sequencer {

/// The numbers must not change, because replicas store and send them. The calls up to kVersion are caused by
/// log entries.
enum class Callback : std::uint8_t {
    kNone = 0,
    kMessage = 1,
    kTimer = 2,
    kSkipped = 3,
    kRefused = 4,
    kSource = 5,
    kVersion = 6,
    kLive = 7,
    kLoadSnapshot = 8,
    kTakeSnapshot = 9,
    kStateHash = 10,
    kTakeOlderSnapshot = 11,
    kConstruction = 12,
    kRunningHash = 13,
};

/// Returns an empty text for kNone and for an unknown number.
[[nodiscard]] constexpr std::string_view name_of(Callback callback) {
    switch (callback) {
        case Callback::kNone: break;
        case Callback::kMessage: return "on_message";
        case Callback::kTimer: return "on_timer";
        case Callback::kSkipped: return "on_skipped";
        case Callback::kRefused: return "on_message for a refusal";
        case Callback::kSource: return "on_source";
        case Callback::kVersion: return "on_version";
        case Callback::kLive: return "on_live";
        case Callback::kLoadSnapshot: return "load_snapshot";
        case Callback::kTakeSnapshot: return "take_snapshot";
        case Callback::kStateHash: return "state_hash";
        case Callback::kTakeOlderSnapshot: return "take_older_snapshot";
        case Callback::kConstruction: return "its constructor or oldest_version";
        case Callback::kRunningHash: return "running_hash";
    }
    return {};
}

}  // namespace fulmar::sequencer
