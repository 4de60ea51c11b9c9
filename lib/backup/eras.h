/// Where a restore can bring an application back. Its rules decide which snapshots are usable, so each change
/// of the rules begins a new era.
/// threads: values and pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "backup/catalog.h"
#include "sequencer/order/rebuild.h"

namespace fulmar::backup {

/// A part of a stretch in which an application's rules stay the same.
struct Era {
    Place begin;  ///< Manifests name few places, so both ends may be a piece or two late.
    Place end;
    std::int64_t last_position = 0;  ///< its exact end
    std::uint32_t version = 0;       ///< the active one, or UINT32_MAX if the rules name none
    std::vector<sequencer::RebuildStart> starts{};

    /// Returns the starts that are left without the log before this position.
    [[nodiscard]] std::span<const sequencer::RebuildStart> starts_from(std::int64_t position) const;
};

/// The oldest comes first. There are none if the stretch has no base, or lies outside the application's life.
[[nodiscard]] std::vector<Era> eras_of(
    const Catalog& catalog, const KnownApplication& application, const Stretch& stretch);

/// Returns the first position from which a replica can replay to `position`, since the rules there still have
/// every change on the way.
[[nodiscard]] std::int64_t remembered_from(const KnownApplication& application, std::int64_t position);

/// Returns the place from which on every restore has the application, or nothing if one to the end lacks it.
[[nodiscard]] std::optional<Place> restorable_from(std::span<const Era> eras);

[[nodiscard]] inline Place later_place(const Place& one, const Place& other) {
    return other.position > one.position ? other : one;
}

}  // namespace fulmar::backup
