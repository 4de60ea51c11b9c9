/// A reader's place in a topic, and its text: `t1-ID-NEXT-RUN.POSITION-...-CHECK`, with hexadecimal numbers.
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
    static constexpr std::string_view kPrefix = "t1-";

    std::uint64_t topic_id = 0;  ///< 0: the start has no place yet
    std::int64_t next_run = 0;   ///< Earlier runs are finished, unless `positions` has them.
    std::vector<std::pair<std::int64_t, std::int64_t>> positions;  ///< run and position

    /// It is empty without a place.
    [[nodiscard]] std::string text() const;
    [[nodiscard]] static std::optional<TopicCursor> parse(std::string_view text);
};

}  // namespace fulmar::archive_client
