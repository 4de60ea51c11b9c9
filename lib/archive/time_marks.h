/// Marks of time and position beside a recording's segments, and the search in them (lib/decisions/0152).
///
/// Shapes: `<recording id>-<base position>.time` holds the marks of one segment, 24 bytes each: time,
/// position, number, and a CRC-32C that also covers the base and the mark's place in the file.
/// threads: as StorageTask.  units: nanoseconds since 1970, stream positions.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "archive/segment.h"
#include "archive/storage_task.h"
#include "fulmar/time.h"

namespace fulmar::archive {

inline constexpr Duration kMarkInterval = milliseconds(10);

/// No message before the position arrived after this time.
struct TimeMark {
    std::int64_t time_ns = 0;
    std::int64_t position = 0;
    std::uint32_t number = 0;  ///< It grows by one within a recording, unless marks may be missing.
};
using MarkBytes = std::array<std::byte, 24>;

[[nodiscard]] std::string marks_name(std::int64_t recording_id, std::int64_t base);
[[nodiscard]] std::optional<SegmentName> parse_marks_name(std::string_view name);
[[nodiscard]] MarkBytes encode(const TimeMark& mark, std::int64_t base, std::uint64_t slot);
[[nodiscard]] std::optional<TimeMark> decode_mark(
    const MarkBytes& bytes, std::int64_t base, std::uint64_t slot);

/// Finds the marks on both sides of a time. It never fails: where a mark cannot be read, it looks earlier.
class MarkSearch final : public StorageTask {
  public:
    struct Subject {
        std::int64_t recording_id = 0;
        SegmentShape shape{};
        std::int64_t start_position = 0;  ///< The search begins with the segment of this position.
        std::int64_t end_position = 0;    ///< Marks beyond it do not count.
        std::int64_t time_ns = 0;
    };
    struct Found {
        TimeMark mark;
        std::int64_t base = 0;
        std::uint64_t slot = 0;
    };

    MarkSearch(StorageHub& hub, const Subject& subject);

    // When it is done:
    [[nodiscard]] const std::optional<Found>& before() const { return before_; }
    [[nodiscard]] const std::optional<TimeMark>& at_or_after() const { return after_; }
    /// Returns where a replay begins that skips nothing from the time on, or nothing without any mark.
    [[nodiscard]] std::optional<std::int64_t> position() const;

  private:
    enum class Among : std::uint8_t { kSegments, kSlots };

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;
    void narrow(const std::optional<TimeMark>& mark);
    [[nodiscard]] std::uint64_t middle() const { return low_ + (high_ - low_) / 2; }
    [[nodiscard]] std::uint64_t slot() const { return among_ == Among::kSlots ? middle() : 0; }

    const Subject subject_;
    const std::int64_t first_base_;
    Among among_ = Among::kSegments;
    std::uint64_t low_ = 0;
    std::uint64_t high_;
    std::int64_t base_ = 0;
    port::FileHandle file_ = port::FileHandle::kNone;
    bool is_read_ = false;  // the open segment's first mark
    MarkBytes bytes_{};
    std::optional<Found> before_;
    std::optional<TimeMark> after_;
};

}  // namespace fulmar::archive
