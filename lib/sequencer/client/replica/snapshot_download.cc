#include "sequencer/client/replica/snapshot_download.h"

#include <utility>

#include "sequencer/order/transfer_schema.h"

namespace fulmar::sequencer {

SnapshotDownload::SnapshotDownload(
    cluster_client::Visitor& visitor, SnapshotStore& store, const KeptSnapshot& snapshot, std::string name)
    : visitor_(visitor),
      store_(store),
      snapshot_(snapshot),
      name_(std::move(name)),
      untried_(visitor.member_ids()) {}

int SnapshotDownload::poll(Instant now) {
    if (quorum_) {
        if (!quorum_->poll(now) && !visitor_.error()) {
            return 0;
        }
        quorum_.reset();
        is_last_round_ = true;
        unreached_ = 0;
        untried_ = visitor_.member_ids();
        target_ = cluster_client::VisitTarget::any();
    }
    if (outcome_ == Outcome::kOpen && !chunks_ && now >= begin_at_) {
        begin();
    }
    if (outcome_ != Outcome::kOpen || !chunks_) {
        return 0;
    }
    const int work = chunks_->poll(now, [this](std::span<const std::byte> bytes) {
        take(bytes);
        return !error_ && damage_.empty();
    });
    member_ = chunks_->member() >= 0 ? chunks_->member() : member_;
    if (error_) {
        outcome_ = Outcome::kFailed;
    } else if (!damage_.empty() || chunks_->is_done()) {
        finish();
    } else if (const auto failure = chunks_->failure()) {
        on_failure(*failure, now);
    }
    return work;
}

void SnapshotDownload::begin() {
    if (file_ == nullptr) {
        auto created = store_.create();
        if (!created) {
            error_.emplace(EndReason::kSnapshotUnusable, created.error());
            outcome_ = Outcome::kFailed;
            return;
        }
        file_ = *std::move(created);
    }
    const auto request = [this](std::int64_t offset, std::int32_t max) {
        return snapshot_read_request(snapshot_, offset, max);
    };
    chunks_.emplace(visitor_, target_, request, static_cast<std::int64_t>(received()));
}

void SnapshotDownload::take(std::span<const std::byte> bytes) {
    if (error_ || !damage_.empty()) {
        return;
    }
    trouble_.clear();
    checksum_.add(bytes);
    if (received() > snapshot_.length) {
        damage_ = "it is longer than the log says";
    } else if (const Status checked = check_.take(bytes); !checked) {
        damage_ = checked.error().message;
    } else if (const Status written = file_->append(bytes); !written) {
        error_.emplace(EndReason::kSnapshotUnusable, written.error());
    }
}

void SnapshotDownload::finish() {
    chunks_.reset();
    if (const Status ended = check_.end(); damage_.empty() && !ended) {
        damage_ = ended.error().message;
    }
    if (damage_.empty() && checksum_.value() != snapshot_.checksum) {
        damage_ = "its checksum is not the one in the log";
    }
    if (const auto& head = check_.head();
        damage_.empty() && (!head || head->name != name_ || head->snapshot.place != snapshot_.place)) {
        damage_ = "it is of another application or index";
    }
    if (damage_.empty()) {
        outcome_ = Outcome::kChecked;
        return;
    }
    verdict_ = "the copy of member " + std::to_string(member_) + " is damaged: " + damage_;
    damaged_members_.insert(member_);
    std::erase(untried_, member_);
    try_next_member();
}

void SnapshotDownload::on_failure(const cluster_client::VisitResult& failure, Instant now) {
    using cluster::VisitFault;
    // Until one member has answered, the visitor has asked all that it can reach.
    if (failure.fault == VisitFault::kGone && target_.kind == cluster_client::VisitTarget::Kind::kAny &&
        chunks_->member() < 0) {
        untried_.clear();
        verdict_ = "no member that answers has its file (" + failure.text + ")";
    }
    chunks_.reset();
    trouble_ = failure.text;
    const bool is_transient =
        failure.fault == VisitFault::kAgain || failure.fault == VisitFault::kUnreachable;
    if (failure.fault == VisitFault::kNotLoggedIn) {
        error_.emplace(EndReason::kAuthenticationRejected, failure.text);
        outcome_ = Outcome::kFailed;
    } else if (is_transient && target_.kind == cluster_client::VisitTarget::Kind::kAny) {
        begin_at_ = now + kPause;  // All members have the same bytes, so any of them can continue.
        is_last_round_ = false;
    } else {
        if (is_transient && ++unreached_ > visitor_.member_ids().size() / 2) {
            is_last_round_ = false;
        }
        verdict_ = verdict_.empty() ? failure.text : verdict_;
        std::erase(untried_, failure.member);
        try_next_member();
    }
}

void SnapshotDownload::try_next_member() {
    file_.reset();
    check_ = {};
    checksum_ = {};
    damage_.clear();
    if (!untried_.empty()) {
        target_ = cluster_client::VisitTarget::member(untried_.back());
        untried_.pop_back();
    } else if (!tries_once_ && !is_last_round_ && damaged_members_.size() < visitor_.member_ids().size()) {
        quorum_.emplace(visitor_);
    } else {
        error_.emplace(EndReason::kSnapshotUnusable, verdict_);
        outcome_ = Outcome::kUnusable;
    }
}

}  // namespace fulmar::sequencer
