/// A topic with writers and readers in the virtual world. Each party is killed in turn, and the disk fills or
/// loses its power, or is restored. A writer that lives loses nothing. Each reader gets every durable message
/// once and in order, or a gap that covers it. All that are not live get one order, in which a
/// flushed message comes before each that was offered later.
/// threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace fulmar::sim {

enum class TopicCount : std::uint8_t {
    kDelivered,
    kFullDisk,
    kPurgedGap,
    kUnrecordedGap,
    kBrokenGap,
    kResent,
    kTurns,
    kFlushedTurns,
    kRestore,
    kCursorRefused,
    kCount
};
inline constexpr std::array<std::string_view, static_cast<std::size_t>(TopicCount::kCount)> kTopicCountNames{
    "topic_messages", "topic_disk_full", "gap_purged", "gap_not_recorded", "gap_broken_off", "hole_resent",
    "turns_taken", "flushed_turns", "restored", "cursor_refused"};
using TopicCounts = std::array<std::uint64_t, kTopicCountNames.size()>;

struct TopicWorldResult {
    std::uint64_t hash = 0;
    TopicCounts counts{};
    std::string failure;  ///< empty: passed
};

[[nodiscard]] TopicWorldResult run_topic_world(std::uint64_t seed, bool verbose);

}  // namespace fulmar::sim
