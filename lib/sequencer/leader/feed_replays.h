/// Replays of the committed log for readers of the feed that have missed a part of it, or come late. Any
/// member has them, as far as it knows the log to be committed.
///
/// Who asks for a position that this member has removed gets what is there: the replay begins behind it,
/// which tells the reader to ask elsewhere.
/// threads: the member's.  Bound: kReplaysMax; a further request is not answered, and the reader asks another
/// member.  errors: told to on_error.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "cluster_log/log_store.h"
#include "cluster_member/log_replay.h"
#include "cluster_member/options.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

class FeedReplays {
  public:
    static constexpr std::size_t kReplaysMax = 64;

    FeedReplays(const cluster::MemberOptions& options, Client& client, archive::StorageHub& storage,
        const cluster::LogStore& log)
        : options_(options), client_(client), storage_(storage), log_(log) {}

    /// One that has come before changes nothing.
    void on_request(const sbe::Decoder<ReplayRequest>& request, Instant now);
    void on_stop(const sbe::Decoder<ReplayStop>& stop);
    int poll(Instant now, std::int64_t commit);

    [[nodiscard]] std::size_t size() const { return replays_.size(); }

  private:
    struct Replay {
        std::int32_t session_id = 0;
        std::unique_ptr<cluster::LogReplay> replay;
    };

    void report(const std::string& what) const;

    const cluster::MemberOptions& options_;
    Client& client_;
    archive::StorageHub& storage_;
    const cluster::LogStore& log_;
    std::shared_ptr<archive::LivePosition> committed_ = std::make_shared<archive::LivePosition>();
    std::vector<Replay> replays_;
};

}  // namespace fulmar::sequencer
