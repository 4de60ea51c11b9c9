/// Some worlds aim at an event that chance alone brings about in only a few of a hundred. Without them, a run
/// of a hundred seeds would often fail because it never saw that event. The seed's remainder chooses the aim,
/// so that every range of seeds has its share.
#pragma once

#include <cstdint>

namespace fulmar::sim {

/// An archive's recordings are stopped and purged, and its disk spoils what the last sync covered.
[[nodiscard]] constexpr bool aims_at_recording_ends(std::uint64_t seed) {
    return seed % 4 == 0;
}
/// An archive's reads fail so often that its recovery does.
[[nodiscard]] constexpr bool aims_at_failing_reads(std::uint64_t seed) {
    return seed % 8 == 5 || seed % 8 == 7;
}
/// A cluster's follower gets nothing of the live log for a while.
[[nodiscard]] constexpr bool aims_at_starved_follower(std::uint64_t seed) {
    return seed % 4 == 3;
}
/// A cluster's member loses its disk after the others have purged their logs.
[[nodiscard]] constexpr bool aims_at_snapshot_install(std::uint64_t seed) {
    return seed % 8 == 0;
}
/// An operator adds, promotes, demotes and removes a cluster's members.
[[nodiscard]] constexpr bool aims_at_member_changes(std::uint64_t seed) {
    return seed % 4 == 2;
}
/// One port between the members is closed in one direction, for up to 10 s (closed_port.h).
[[nodiscard]] constexpr bool aims_at_closed_port(std::uint64_t seed) {
    return seed % 8 == 7;
}
/// A sequencer lives long enough to purge its log, and is recovered or restored (history_world.h).
[[nodiscard]] constexpr bool aims_at_history(std::uint64_t seed) {
    return seed % 4 == 1;
}
/// Such a sequencer is restored while its gateway opens.
[[nodiscard]] constexpr bool aims_at_cut_opening(std::uint64_t seed) {
    return seed % 64 == 61;
}
/// A sequencer plays one of the scenes that try an inbox (inbox_world.h).
[[nodiscard]] constexpr bool aims_at_inboxes(std::uint64_t seed) {
    return seed % 8 == 4;
}
/// An application's replicas are eager, and run beside the members.
[[nodiscard]] constexpr bool aims_at_eager_replicas(std::uint64_t seed) {
    return (seed + 2) % 11 < 3;
}
/// A sequencer whose features meet begins with one member (together_world.h).
[[nodiscard]] constexpr bool aims_at_growth(std::uint64_t seed) {
    return seed % 3 == 0;
}
/// Such a sequencer has two zones instead (zones_world.h). These worlds are long, so they come late in
/// each hundred seeds, and do not delay the search for a plant.
[[nodiscard]] constexpr bool aims_at_zones(std::uint64_t seed) {
    return seed % 100 >= 82 && seed % 100 < 94;
}
/// The voting zone is lost in the middle of a move.
[[nodiscard]] constexpr bool aims_at_takeover_in_move(std::uint64_t seed) {
    return seed % 2 == 1;
}
/// The operator takes over from a member whose log is behind those of the kept members.
[[nodiscard]] constexpr bool aims_at_worse_log(std::uint64_t seed) {
    return seed % 3 == 0;
}

/// The old zone runs again in the middle of the takeover, and the line is back.
[[nodiscard]] constexpr bool aims_at_returning_zone(std::uint64_t seed) {
    return seed % 10 == 2 || seed % 10 == 6;
}

/// The links are sealed, and the new zone denies that old one.
[[nodiscard]] constexpr bool aims_at_denied_zone(std::uint64_t seed) {
    return seed % 10 == 6;
}

/// A third zone takes over too, while it cannot hear the second one.
[[nodiscard]] constexpr bool aims_at_rival_zone(std::uint64_t seed) {
    return aims_at_zones(seed) && (seed % 10 == 8 || seed % 10 == 0);
}

/// A standby has a wrong state, and the operator switches while the only writer catches up.
[[nodiscard]] constexpr bool aims_at_recovering_writer(std::uint64_t seed) {
    return seed % 8 == 2;
}

/// The members' disks become slower than the election timeout and stay so, and the leader dies.
[[nodiscard]] constexpr bool aims_at_slow_disks(std::uint64_t seed) {
    return seed % 10 == 5;
}

/// A sequencer has Requesters.
[[nodiscard]] constexpr bool aims_at_requesters(std::uint64_t seed) {
    return seed % 13 % 3 == 2;
}
/// One replica's state drifts in silence, in a world whose features meet or whose application has bugs.
[[nodiscard]] constexpr bool aims_at_drift(std::uint64_t seed) {
    return seed % 4 == 3;
}
/// In those worlds, a state's hash is too slow to be compared after a snapshot or by time.
[[nodiscard]] constexpr bool aims_at_slow_hashes(std::uint64_t seed) {
    return seed % 7 >= 4;
}
/// In those of them with a drift, the application has a long hash_interval. Three writers then do not compare
/// a slow hash after a snapshot either.
[[nodiscard]] constexpr bool aims_at_rare_hashes(std::uint64_t seed) {
    return aims_at_drift(seed) && aims_at_slow_hashes(seed) && seed % 7 != 6;
}
/// In those worlds, one replica is eager, and is started beside each new leader.
[[nodiscard]] constexpr bool aims_at_eager_beside_leader(std::uint64_t seed) {
    return seed % 5 == 3;
}

/// In a world whose application has bugs, the replicas have folders for quick starts, and a build is rolled
/// back.
[[nodiscard]] constexpr bool aims_at_quick_starts(std::uint64_t seed) {
    return seed % 4 == 2 || seed % 8 == 7;
}

/// An operator halts the application, and its replicas and their host restart.
[[nodiscard]] constexpr bool aims_at_halt(std::uint64_t seed) {
    return seed % 16 == 1;
}
/// The cluster is restored to a request at which the application throws, which is mostly inside a batch.
[[nodiscard]] constexpr bool aims_at_restore_to_fault(std::uint64_t seed) {
    return seed % 16 == 5;
}
/// One of two writers answers wrongly.
[[nodiscard]] constexpr bool aims_at_even_dispute(std::uint64_t seed) {
    return seed % 16 == 9;
}
/// A lone replica answers wrongly and then throws, so each replay diverges before it ends.
[[nodiscard]] constexpr bool aims_at_diverged_throw(std::uint64_t seed) {
    return seed % 512 == 0;
}
/// The cluster is restored while a replica is parked at a timer, which the operator then skips.
[[nodiscard]] constexpr bool aims_at_skip_after_restore(std::uint64_t seed) {
    return seed % 512 == 128;
}
/// The version that has taken over answers differently in each replay.
[[nodiscard]] constexpr bool aims_at_diverged_heir(std::uint64_t seed) {
    return seed % 512 == 256;
}
/// A parked replica hands over, and a restore is planned to just before that.
[[nodiscard]] constexpr bool aims_at_cut_hand_over(std::uint64_t seed) {
    return seed % 32 == 19;
}

}  // namespace fulmar::sim
