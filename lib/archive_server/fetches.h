/// Sends short recordings on their askers' control streams, which costs far less than a replay for each.
/// threads: the conductor's.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <vector>

#include "archive/replay_reader.h"
#include "archive/topic_state.h"
#include "archive_server/context.h"
#include "archive_server/responder.h"

namespace fulmar::archive {

class Fetches {
  public:
    explicit Fetches(ServerContext& context) : context_(context) {}

    /// Serves a FetchRequest.
    void start(Asker asker, std::int64_t recording_id);
    int poll();
    /// The storage has no request of it.
    [[nodiscard]] bool is_idle() const { return reading_ == 0; }

  private:
    /// Each has two open files.
    static constexpr std::size_t kReadingMax = 32;

    struct Fetch {
        Asker asker;
        std::int64_t recording_id = -1;
        std::unique_ptr<ReplayReader> reader{};
        bool is_read = false;
        bool is_sent = false;
        std::int64_t start = 0;
        std::int64_t stop = 0;
        SegmentShape shape{};
        std::vector<std::byte> frames{};
        std::size_t sent = 0;  // of those
        std::vector<Slice> slices{};
    };

    void open(Fetch& fetch);
    int read(Fetch& fetch);
    [[nodiscard]] static bool send_part(Fetch& fetch, Responder& responder);

    ServerContext& context_;
    std::list<Fetch> fetches_;
    std::size_t reading_ = 0;
};

}  // namespace fulmar::archive
