/// The level of a cluster's log, and the identity of its history.
///
/// A history is one line of committed entries. `recover` and `restore` begin a new one, which shares the
/// entries before its branch with the history that it came from.
/// threads: values.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/hex.h"

namespace fulmar::cluster {

/// The kinds of entries that the log may hold. A member ends when it meets a level that it does not know.
enum class Level : std::uint16_t {
    kFirst = 1,     ///< the entries of the first releases
    kHistory = 2,   ///< and histories, claims, and applications' snapshots
    kFast = 3,      ///< and the members may commit and store in ways that the first releases did not
    kRepair = 4,    ///< and the ways out of an application's bugs, and the authors of commands
    kInbox = 5,     ///< and every member serves gateways' inboxes, and knows the role of tenants
    kLimits = 6,    ///< and operators' limits on gateways
    kCautions = 7,  ///< and the builds that are halted, and the hand-overs that are doubted
};

/// A leader raises an older log to this level before it serves (lib/decisions/0047).
inline constexpr Level kOldestServedLevel = Level::kLimits;
inline constexpr Level kNewestLevel = Level::kCautions;

/// A random number. It is zero at Level::kFirst, where a history has no identity.
struct HistoryId {
    std::uint64_t high = 0;
    std::uint64_t low = 0;

    [[nodiscard]] bool is_set() const { return high != 0 || low != 0; }
    bool operator==(const HistoryId&) const = default;
};

/// Returns 32 hexadecimal digits.
[[nodiscard]] inline std::string to_string(const HistoryId& id) {
    std::string text;
    for (const std::uint64_t half : {id.high, id.low}) {
        for (int shift = 60; shift >= 0; shift -= 4) {
            text += base::kHexDigits[half >> shift & 0xf];
        }
    }
    return text;
}

enum class BranchCause : std::uint8_t { kCreated = 0, kUpgraded = 1, kRecovered = 2, kRestored = 3 };

/// The beginning of a history.
struct Branch {
    HistoryId id;
    BranchCause cause = BranchCause::kCreated;
    /// The log before this position is shared with the previous history.
    std::int64_t position = 0;
    std::int64_t time_ns = 0;

    /// Whether the previous history may have had entries after `position` that this one lacks.
    [[nodiscard]] bool has_cut() const { return cause >= BranchCause::kRecovered; }
    bool operator==(const Branch&) const = default;
};

/// A part of the replicated state.
struct History {
    Level level = Level::kFirst;
    std::vector<Branch> branches;  ///< The oldest comes first, and the last one is the present history.

    [[nodiscard]] bool has_cautions() const { return level >= Level::kCautions; }
    [[nodiscard]] HistoryId id() const { return branches.empty() ? HistoryId{} : branches.back().id; }

    /// Returns the position up to which the log equals that of history `other`. It is INT64_MAX if nothing of
    /// `other` was cut, and empty if this history does not descend from it. An id that is not set stands for
    /// the time before the first branch.
    [[nodiscard]] std::optional<std::int64_t> shared_until(const HistoryId& other) const {
        auto after = branches.begin();
        if (other.is_set()) {
            after = std::ranges::find(branches, other, &Branch::id);
            if (after == branches.end()) {
                return std::nullopt;
            }
            ++after;
        }
        const auto cut =
            std::find_if(after, branches.end(), [](const Branch& each) { return each.has_cut(); });
        return cut == branches.end() ? INT64_MAX : cut->position;
    }
};

}  // namespace fulmar::cluster
