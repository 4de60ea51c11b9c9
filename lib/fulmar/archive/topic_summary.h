/// A topic as its archive lists it.
/// threads: values, no sharing.
#pragma once

#include <cstdint>
#include <string>

namespace fulmar {

/// An entry of ArchiveClient::list_topics().
struct TopicSummary {
    std::string name;             ///< the topic's name
    std::string channel;          ///< It is empty if the topic has left the archive's table.
    std::int32_t stream_id = 0;   ///< the stream that is recorded
    bool is_remote = false;       ///< The archive subscribes over the network, not by IPC or a spy.
    bool is_recorded = false;     ///< The archive would record a publisher now.
    std::int64_t bytes = 0;       ///< of its segments
    std::int64_t oldest_ms = -1;  ///< when its oldest message arrived, since 1970; -1 if it has none
    std::int64_t newest_ms = -1;  ///< when its newest message arrived; -1 if it has none
    std::int64_t readers = 0;     ///< the sessions that read it
    std::int64_t gaps = 0;        ///< within what is kept
};

}  // namespace fulmar
