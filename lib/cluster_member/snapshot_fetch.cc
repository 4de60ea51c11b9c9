#include "cluster_member/snapshot_fetch.h"

#include <string>

#include "base/plant.h"
#include "cluster/snapshot_search.h"

namespace fulmar::cluster {
namespace {

/// As long as this nothing more comes, and another one is asked.
constexpr Duration kFetchPatience = milliseconds(500);

}  // namespace

SnapshotFetch::SnapshotFetch(const MemberOptions& options, Client& client, archive::StorageHub& storage,
    ConsensusLinks& links, std::uint64_t seed)
    : options_(options),
      storage_(storage),
      links_(links),
      file_(options, client, storage,
          {options.snapshot_stream_id, unfinished_snapshot_name("fetched"), kFetchPatience, seed}) {}

void SnapshotFetch::start(raft::MemberId from, Instant now, std::optional<std::int64_t> position) {
    FULMAR_SIM_ASSERT(check_ == nullptr && !is_judged_, "each fetched snapshot gets a check of its own");
    from_ = from;
    const std::int32_t session_id = file_.start(now, links_.patience_for(from));
    if (position) {
        links_.send<OlderSnapshotRequest>(from, [&](auto& request) {
            request.template set<"position">(*position).template set<"sessionId">(session_id);
        });
    } else {
        links_.send<SnapshotRequest>(
            from, [&](auto& request) { request.template set<"sessionId">(session_id); });
    }
}

int SnapshotFetch::poll(Instant now) {
    const int work = file_.poll(now);
    if (file_.state() == FileFetch::State::kFailed) {
        give_up(file_.failure());
    } else if (file_.state() == FileFetch::State::kWhole && !is_judged_) {
        check();
    }
    return work;
}

void SnapshotFetch::check() {
    if (check_ == nullptr) {
        check_ = std::make_unique<SnapshotInput>(storage_, file_name(), judge_.taker());
    }
    check_->poll();
    if (!check_->is_done()) {
        return;
    }
    if (!check_->error() && judge_.is_empty()) {
        refuse(
            judge_.why() + "; meanwhile this member needs room for the whole log, and a leader that has it");
    } else if (!check_->error()) {
        is_judged_ = true;
    } else if (check_->is_unreadable()) {
        refuse(check_->error()->message);
    } else {
        give_up(check_->error());
    }
}

void SnapshotFetch::refuse(const std::string& why) {
    const int useless = useless_ + 1;
    give_up(Error{ErrorCode::kGeneric,
        "the snapshot that member " + std::to_string(from_) + " has sent is not used: " + why});
    useless_ = useless;
}

void SnapshotFetch::give_up(const std::optional<Error>& error) {
    if (error && options_.on_error) {
        options_.on_error(*error);
    }
    take();
}

void SnapshotFetch::take() {
    useless_ = 0;
    check_.reset();
    is_judged_ = false;
    file_.reset();
}

}  // namespace fulmar::cluster
