/// A topic as its archive lists it.
/// threads: values, no sharing.
#pragma once

#include <cstdint>
#include <string>

namespace fulmar {

struct TopicSummary {
    std::string name;
    std::string channel;  ///< It is empty if the topic has left the archive's table.
    std::int32_t stream_id = 0;
    bool is_remote = false;
    bool is_recorded = false;     ///< The archive would record a publisher now.
    std::int64_t bytes = 0;       ///< of its segments
    std::int64_t oldest_ms = -1;  ///< when its oldest message arrived, since 1970; -1 if it has none
    std::int64_t newest_ms = -1;
    std::int64_t readers = 0;
    std::int64_t gaps = 0;  ///< within what is kept
};

}  // namespace fulmar
