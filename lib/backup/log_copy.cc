#include "backup/log_copy.h"

#include <algorithm>

namespace fulmar::backup {

LogCopy::LogCopy(const RunParts& parts, const ClusterFacts& cluster, const Place& begin, std::int64_t term)
    : parts_(parts),
      history_(cluster.branches.back().id),
      pieces_(parts, begin, term, cluster.is_sequencer) {}

int LogCopy::poll(Instant now) {
    if (now >= detour_until_) {
        detour_until_ = Instant::never();
        target_ = cluster_client::VisitTarget::any();
        download_.reset();
    }
    if (is_stopped_) {
        download_.reset();
        pieces_.cut_by(now);
    } else if (!download_ && now >= retry_at_) {
        download_.emplace(parts_.visitor, target_, pieces_.end().position, history_);
    }
    if (parts_.chain.has_new_facts()) {
        pieces_.cut_by(now + parts_.options.piece_interval);
    }
    const int work = download_ ? read(*download_, now) : 0;
    return work + pieces_.poll(now);
}

int LogCopy::read(cluster_client::LogDownload& download, Instant now) {
    const std::int64_t before = pieces_.end().position;
    const int work = download.poll(now, [&](std::int64_t position, std::span<const std::byte> frames) {
        // A full piece takes only a part of the frames, and they all come again.
        const auto taken = static_cast<std::size_t>(pieces_.end().position - position);
        if (const Status added = pieces_.add(frames.subspan(taken), now); !added) {
            error_ = Error{ErrorCode::kGeneric,
                "the members' log does not continue this backup, since " + added.error().message +
                    ", as when members with `durability = \"memory\"` have lost its end: keep this directory, and "
                    "run the backup into a new one"};
            is_stopped_ = true;
        }
        return pieces_.end().position == position + std::ssize(frames);
    });
    if (download.commit_position() >= 0) {
        trouble_.reset();
        commit_ = std::max(commit_, download.commit_position());
        caught_up_ns_ = pieces_.end().position >= commit_ ? download.member_time_ns() : caught_up_ns_;
    }
    // What it has received before a failure is taken first, since it may be gone at the next attempt.
    if (const auto failure = download.failure();
        failure && download.position() >= pieces_.end().position && !pieces_.is_full()) {
        download_.reset();
        on_failure(*failure, now);
    }
    return work + (pieces_.end().position > before ? 1 : 0);
}

void LogCopy::on_failure(const cluster_client::VisitResult& failure, Instant now) {
    const bool was_any = target_.kind == cluster_client::VisitTarget::Kind::kAny;
    if (failure.fault == cluster::VisitFault::kGone && was_any) {
        is_gone_ = is_stopped_ = true;
        return;
    }
    trouble_ = error_of(failure);
    retry_at_ = now + kRetryDelay;
    const bool is_members_fault = failure.member >= 0 && failure.fault != cluster::VisitFault::kGone;
    target_ = is_members_fault ? turns_.next(parts_.visitor) : cluster_client::VisitTarget::any();
    detour_until_ = is_members_fault ? now + kDetour : Instant::never();
}

}  // namespace fulmar::backup
