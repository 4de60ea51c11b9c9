/// A reader's place in a topic, and its text: `t2-ID-NEXT-WITNESS-RUN.POSITION-...-CHECK`, with hexadecimal
/// numbers. Without a witness it begins with `t1`.
/// threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace fulmar::archive_client {

struct TopicCursor {
    /// It is added to a position if the reader has heard that the run broke off.
    static constexpr std::int64_t kBrokenOff = 1;

    std::uint64_t topic_id = 0;  ///< 0: the start has no place yet
    std::int64_t next_run = 0;   ///< Earlier runs are finished, unless `positions` has them.
    std::vector<std::pair<std::int64_t, std::int64_t>> positions;  ///< run and position
    std::uint32_t witness = 0;  ///< of the run before `next_run` (archive/topic_state.h), or 0

    /// It is empty without a place.
    [[nodiscard]] std::string text() const;
    [[nodiscard]] static bool has_prefix(std::string_view text) {
        return text.starts_with("t1-") || text.starts_with("t2-");
    }
    [[nodiscard]] static std::optional<TopicCursor> parse(std::string_view text);
};

}  // namespace fulmar::archive_client
