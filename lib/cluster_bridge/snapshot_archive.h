/// Plays the archive that a container expects. It records one snapshot into memory, or replays one from
/// there.
/// threads: the member's thread.  errors: a request that fails gets an error as its answer.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "archive/messages.h"
#include "client/pending_counter.h"
#include "client/requested.h"
#include "cluster_bridge/options.h"
#include "cluster_bridge/snapshot_frames.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::bridge {

class SnapshotArchive {
  public:
    SnapshotArchive(const Options& options, Client& client, SnapshotFrames& frames)
        : options_(options), client_(client), frames_(frames) {}

    /// Returns false if the request is malformed.
    [[nodiscard]] bool on_request(Bytes request, Instant now);
    int poll(Instant now);

    /// The container may start one recording, which gets this id.
    void expect_recording(std::int64_t id);
    [[nodiscard]] bool is_recording() const { return recording_.is_asked(); }
    /// Returns why the frames are no snapshot, or an empty text.
    [[nodiscard]] std::string end_recording();

  private:
    template <class M>
    using Request = sbe::Decoder<M>;
    struct Answer {
        std::int64_t correlation_id = 0;
        std::int64_t value = 0;
        std::string error{};
    };
    struct Replay {
        client::Requested<ExclusivePublication> stream;
        client::Requested<Subscription> holder;  ///< A new subscriber joins at the slowest one's position.
        std::int64_t correlation_id = 0;
        std::size_t blocks_sent = 0;
        bool is_answered = false;
    };
    struct Session {
        client::Requested<ExclusivePublication> responses;
        std::deque<Answer> answers;
        Instant ends_at;  ///< unless its client listens by then
        Replay replay;
    };

    void connect(const Request<archive::AuthConnectRequest>& request, Instant now);
    [[nodiscard]] Result<std::int64_t> serve(Bytes request);
    [[nodiscard]] Status start_replay(const Request<archive::ReplayRequest>& request, Replay& replay);
    [[nodiscard]] Result<int> poll_replay(Session& session);
    int send_answers(std::int64_t id, Session& session);
    int record();

    const Options& options_;
    Client& client_;
    SnapshotFrames& frames_;
    std::map<std::int64_t, Session> sessions_;

    bool is_expected_ = false;
    std::int64_t recording_id_ = 0;
    std::int64_t position_ = 0;
    client::Requested<Subscription> recording_;
    client::PendingCounter position_counter_;
    std::string failure_;
};

}  // namespace fulmar::bridge
