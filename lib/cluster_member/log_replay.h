/// Replays a member's log from its files to a reader that has missed a part of it. The replay is a stream of
/// its own, with the log's positions. It follows the growing log until it is stopped, or until the reader has
/// taken nothing for a second although more is available.
/// threads: the member's thread.
/// errors: once is_over() is true, trouble() says why the replay has failed, or is empty.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "archive_streams/replay_session.h"
#include "client/requested.h"
#include "fulmar/client.h"

namespace fulmar::cluster {

class LogReplay {
  public:
    /// The log to replay. `written` is the position up to which its files may be read.
    struct Log {
        archive::SegmentShape shape;
        std::int64_t recording_id = 0;
        std::int64_t start_position = 0;
        std::shared_ptr<const archive::LivePosition> written;
    };

    /// The replay ends when its reader has taken nothing for `reader_timeout`.
    LogReplay(
        Client& client, archive::StorageHub& storage, Log log, std::int64_t position, Duration reader_timeout)
        : client_(client),
          storage_(storage),
          log_(std::move(log)),
          position_(position),
          reader_timeout_(reader_timeout) {}

    /// Adds the replay's exclusive publication. `channel` must start it at begin_position().
    /// errors: the client cannot add the publication.
    [[nodiscard]] Status open(const std::string& channel, std::int32_t stream_id) {
        return publication_.ask(client_, channel, stream_id);
    }
    int poll(Instant now);
    void stop() { is_stopping_ = true; }

    /// Whether the replay has ended and closed its files, so that it may be destroyed.
    [[nodiscard]] bool is_over() const;
    /// Why the replay has failed. It is empty if the replay has ended normally.
    [[nodiscard]] const std::string& trouble() const { return trouble_; }
    [[nodiscard]] std::int64_t begin_position() const { return position_; }

  private:
    void begin(Instant now);
    void watch(Instant now);

    Client& client_;
    archive::StorageHub& storage_;
    const Log log_;
    const std::int64_t position_;
    const Duration reader_timeout_;
    client::Requested<ExclusivePublication> publication_;
    std::unique_ptr<archive::ReplaySession> session_;
    bool is_stopping_ = false;
    std::int64_t reached_ = -1;
    Instant moved_;
    std::string trouble_;
};

}  // namespace fulmar::cluster
