/// Gets a snapshot of another member: asks for it, writes what comes to a file, and reads that again to see
/// whether it is whole.
/// threads: the member's.  errors: told to on_error, and it is idle again; error() is one that stays.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "cluster/snapshot_input.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/file_fetch.h"
#include "cluster_member/options.h"
#include "cluster_member/state_judge.h"
#include "fulmar/client.h"

namespace fulmar::cluster {

class SnapshotFetch {
  public:
    SnapshotFetch(const MemberOptions& options, Client& client, archive::StorageHub& storage,
        ConsensusLinks& links, std::uint64_t seed);

    [[nodiscard]] bool is_idle() const { return file_.state() == FileFetch::State::kIdle; }
    /// From idle on. Without a position it asks for the member's newest snapshot.
    void start(raft::MemberId from, Instant now, std::optional<std::int64_t> position = {});
    int poll(Instant now);

    /// There it is, in the file of this name. From then on nothing is done until it is taken.
    [[nodiscard]] const SnapshotHead* whole() const {
        return check_ != nullptr && is_judged_ ? &check_->head() : nullptr;
    }
    [[nodiscard]] const std::string& file_name() const { return file_.file_name(); }
    /// The file is the caller's.
    void take();
    /// It is of no use; the next one is fetched later.
    void refuse(const std::string& why);

    /// How many in a row came and were of no use: others may run a program of another version.
    [[nodiscard]] int useless() const { return useless_; }

    [[nodiscard]] const std::optional<Error>& error() const { return file_.error(); }

  private:
    void check();
    void give_up(const std::optional<Error>& error);

    const MemberOptions& options_;
    archive::StorageHub& storage_;
    ConsensusLinks& links_;
    FileFetch file_;

    raft::MemberId from_ = raft::kNobody;
    int useless_ = 0;
    StateJudge judge_{options_};
    std::unique_ptr<SnapshotInput> check_;
    bool is_judged_ = false;
};

}  // namespace fulmar::cluster
