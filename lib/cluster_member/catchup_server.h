/// A leader's help for followers that have missed a part of the log: replays of it from its files, one to
/// each that asks, which go on with the log until the follower has enough. threads: the member's.  errors:
/// told to on_error; the follower asks again.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster_log/older_terms.h"
#include "cluster_member/log_replay.h"
#include "cluster_member/options.h"
#include "fulmar/client.h"

namespace fulmar::cluster {

class CatchupServer {
  public:
    /// What is replayed.
    using Log = LogReplay::Log;

    CatchupServer(const MemberOptions& options, Client& client, archive::StorageHub& storage)
        : options_(options), client_(client), storage_(storage) {}

    /// A follower has one at a time: the one before ends.
    void start(raft::MemberId follower, std::int32_t session_id, std::int64_t position, Log log);
    void stop(raft::MemberId follower, std::int32_t session_id);
    void stop_all();
    int poll(Instant now);

    /// Reads where terms begin in the log before `until`, one turn at a time. Nothing: not yet.
    [[nodiscard]] const OlderTerms* read_terms(const LogStore& log, std::int64_t until, Instant now);
    /// Returns whether read_terms() has found every term that begins at or after `position`.
    [[nodiscard]] bool has_read_terms_from(std::int64_t position) const { return terms_from_ <= position; }
    /// A member joins at `start.base`, behind what `start.term` wrote, so the consensus must know the terms
    /// from there on. Nothing: it knows them.
    void want_terms_from(std::optional<raft::TermEntry> start) { wanted_start_ = start; }
    [[nodiscard]] const std::optional<raft::TermEntry>& terms_wanted_from() const { return wanted_start_; }

    /// Returns where the follower's latest replay began, or nothing if it has none.
    [[nodiscard]] std::optional<std::int64_t> replay_begin(raft::MemberId follower) const {
        const auto found = std::find_if(replays_.rbegin(), replays_.rend(),
            [follower](const Replay& replay) { return replay.follower == follower; });
        return found == replays_.rend() ? std::nullopt : std::optional(found->replay->begin_position());
    }

  private:
    struct Replay {
        raft::MemberId follower = raft::kNobody;
        std::int32_t session_id = 0;
        std::unique_ptr<LogReplay> replay;
    };

    void report(raft::MemberId follower, std::int64_t position, const std::string& why) const;

    const MemberOptions& options_;
    Client& client_;
    archive::StorageHub& storage_;
    std::vector<Replay> replays_;
    std::unique_ptr<OlderTerms> terms_;
    std::int64_t terms_from_ = INT64_MAX;  // they were read from here on
    Instant read_terms_at_{};
    std::optional<raft::TermEntry> wanted_start_;
};

}  // namespace fulmar::cluster
