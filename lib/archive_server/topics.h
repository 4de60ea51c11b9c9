/// All topics of an archive, and its detached recordings: it compares them with what it records.
/// threads: the conductor's.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "archive_server/fetches.h"
#include "archive_server/topic.h"
#include "base/prng.h"

namespace fulmar::archive {

/// errors: kGeneric, one line: a name or a channel is wrong, or two topics have one stream.
[[nodiscard]] Status check_topics(std::span<const TopicSettings> table);

class Topics {
  public:
    Topics(ServerContext& context, Recordings& recordings, Replays& replays, SegmentOps& segments,
        std::uint64_t seed);

    void configure(std::vector<TopicSettings> table);
    /// errors: the notes cannot be read.
    [[nodiscard]] Result<int> poll();
    /// Clients may ask. Each topic has a durable id, unless the disk has refused that.
    [[nodiscard]] bool is_ready() const { return is_ready_; }
    /// Nothing subscribes or is deleted any more.
    void close() {
        if (!std::exchange(is_closing_, true)) {
            file_.close();
        }
    }
    [[nodiscard]] bool is_idle() const;

    /// Topics are never removed.
    [[nodiscard]] std::map<std::string, Topic, std::less<>>& all() { return topics_; }
    [[nodiscard]] DetachedRecordings& detached() { return detached_; }
    [[nodiscard]] Fetches& fetches() { return fetches_; }
    [[nodiscard]] TimeLookups& times() { return times_; }
    [[nodiscard]] const NotesFile& file() const { return file_; }
    [[nodiscard]] std::size_t reader_count() const;
    void forget_session(std::int64_t control_session_id);
    /// It is never 0.
    [[nodiscard]] std::int32_t draw_writer_id();

  private:
    void resume();
    void apply_table();

    NotesFile file_;
    TimeLookups times_;
    Fetches fetches_;
    TopicAgenda agenda_;
    std::vector<Topic*> due_;
    const TopicParts parts_;
    DetachedRecordings detached_;
    std::map<std::string, Topic, std::less<>> topics_;
    std::vector<TopicSettings> table_;
    base::Prng draws_;
    NotesFile::Ticket table_ticket_ = 0;
    bool is_resumed_ = false;
    bool is_ready_ = false;
    bool is_closing_ = false;
};

}  // namespace fulmar::archive
