#include "sequencer/client/replica/replica_snapshots.h"

#include <algorithm>
#include <iterator>

#include "base/plant.h"

namespace fulmar::sequencer {

void ReplicaSnapshots::set_writer(ReplicaWriter* writer) {
    writer_ = writer;
    on_stored(stored_);  // A new writer announces that snapshot too.
}

void ReplicaSnapshots::on_answer(const HeartbeatAnswer& answer) {
    is_forbidden_ = answer.is_forbidden;
    is_quick_due_ = answer.asks_quick_snapshot && quick_state() == QuickSnapshots::kAble;
    // An ask that is withdrawn before its snapshot has begun is forgotten.
    if (!asks_.is_begun && shared_.uses_members(registration_) && !shared_.options.canary) {
        asks_.open = answer.ask == asks_.finished ? 0 : answer.ask;
        asks_.index = answer.ask_index;
    }
}

void ReplicaSnapshots::delete_quick_starts() {
    if (shared_.has_any_folder() && !shared_.has_folder()) {
        shared_.store->wait();
        std::ranges::for_each(
            shared_.store->names(), [this](const auto& name) { shared_.store->set_aside(name); });
        stored_.index = 0;
    }
}

void ReplicaSnapshots::describe(ReplicaHeartbeat& to) const {
    to.needs_from = upload_ ? upload_->snapshot().place.position : to.needs_from;
    to.is_taking = asks_.open != 0;
    to.finished_ask = asks_.finished;
    to.failure = asks_.failure;
    to.is_stub = asks_.is_stub;
    to.restart = {shared_.work.after(newest_start()), pause_, quick_state()};
    to.quick_start = shared_.uses_members(registration_) ? stored_.index : 0;
    to.names_its_hash = replica_.states().names_its_hash();
    to.build.checks_snapshots = shared_.checker != nullptr;
    to.build.doubts = registration_.doubts;
    std::ranges::copy_if(unagreed_, std::back_inserter(to.build.unagreed),
        [this](const Doubt& each) { return each.index > replica_.agreement().equal_at(); });
}

QuickSnapshots ReplicaSnapshots::quick_state() const {
    return is_pausing_                                                         ? QuickSnapshots::kTaking
           : !shared_.has_any_folder() || !shared_.uses_members(registration_) ? QuickSnapshots::kNoFolder
           : is_suspect()                                                      ? QuickSnapshots::kDoubted
           : shared_.client.now() < rests_until_                               ? QuickSnapshots::kResting
                                                                               : QuickSnapshots::kAble;
}

std::uint64_t ReplicaSnapshots::newest_start() const {
    const bool has_kept = shared_.uses_members(registration_) && !registration_.kept.empty();
    const std::uint64_t own = is_doubted_ ? 0 : stored_.index;  // A withdrawal outdates the folder's files.
    return std::max({own, registration_.first.index, has_kept ? registration_.kept.front().place.index : 0});
}

ReplicaSnapshots::Due ReplicaSnapshots::due() const {
    return shared_.ahead_of && !FULMAR_PLANTED(kUncommittedSnapshot) ? Due::kNone : wanted();
}

ReplicaSnapshots::Due ReplicaSnapshots::wanted() const {
    if (shared_.options.canary) {
        const bool is_able = shared_.checker && shared_.host.is_live() && shared_.host.may_snapshot(replica_);
        const bool is_due = !taken_after_ || (is_store_due_ && taken_after_ != replica_.cause());
        return is_able && is_due ? Due::kForRehearsal : Due::kNone;
    }
    // A recovery or a restore may cut off an acceptance that the replica has applied before its entry.
    const RuleChange* accepted = registration_.rules.last(ChangeKind::kAccepted);
    if (accepted != nullptr && shared_.host.position() <= accepted->logged_at) {
        return Due::kNone;
    }
    if (is_forbidden_ || replica_.rules().hand_over() ||
        replica_.rules().foresight().covers(shared_.host.index()) ||
        replica_.rules().anticipates_skip(shared_.host.index()) || !shared_.host.may_snapshot(replica_)) {
        return Due::kNone;
    }
    if (asks_.open != 0 && !asks_.is_begun && shared_.host.index() >= asks_.index) {
        return Due::kAsked;
    }
    const bool has_changed = shared_.host.index() != stored_.index;
    if (is_doubted_ || !has_changed) {
        return Due::kNone;
    }
    return is_store_due_ && shared_.has_folder() ? Due::kForFolder
           : is_quick_due_                       ? Due::kForQuickStart
                                                 : Due::kNone;
}

void ReplicaSnapshots::on_begun(bool is_asked) {
    is_store_due_ = is_quick_due_ = false;
    is_pausing_ = true;
    taken_after_ = replica_.cause();
    asks_.is_begun = asks_.is_begun || is_asked;
}

void ReplicaSnapshots::on_paused(Duration pause) {
    // Snapshots take at most a tenth of the time. The least rest spares a replica whose snapshots all fail.
    is_pausing_ = false;
    pause_ = pause;
    rests_until_ = shared_.client.now() + std::max(pause * 9, seconds(1));
}

void ReplicaSnapshots::on_taken(const KeptSnapshot& described) {
    // A folder has only its last few snapshots.
    constexpr std::size_t kRecent = 4;
    if (!shared_.uses_members(registration_)) {
        return;  // The folder may be its only start.
    }
    unagreed_.push_back({described.place.index, described.state_hash});
    const std::uint64_t recent = unagreed_[unagreed_.size() - std::min(unagreed_.size(), kRecent)].index;
    std::erase_if(unagreed_, [&](const Doubt& each) {
        const auto is_it = [&each](const KeptSnapshot& kept) { return each.covers(kept); };
        return each.index < recent && each.index != replica_.states().last_sent() &&
               std::ranges::none_of(registration_.kept, is_it);
    });
}

void ReplicaSnapshots::on_stored(const Place& place) {
    FULMAR_SIM_ASSERT(place.position >= stored_.position, "snapshots move forward in the log");
    stored_ = place;
    if (writer_ != nullptr && shared_.has_folder() && !shared_.uses_members(registration_)) {
        writer_->on_snapshot(stored_.index, stored_.position);
    }
}

std::uint64_t ReplicaSnapshots::on_failed(std::int64_t position, const Error& why) {
    constexpr Duration kRestAfterFailure = seconds(60);
    rests_until_ = std::max(rests_until_, shared_.client.now() + kRestAfterFailure);
    if (writer_ != nullptr && !shared_.uses_members(registration_)) {
        writer_->on_failed_snapshot(position, why.message);
    }
    return newest_start();
}

void ReplicaSnapshots::upload(std::shared_ptr<SnapshotFile> file, const KeptSnapshot& described) {
    FULMAR_ASSERT(asks_.is_begun && !upload_, "an ask has one upload");
    upload_.emplace(*shared_.bulk_visitor, std::move(file), described, shared_.replica_name());
    unconfirmed_ = replica_.source() == 0 ? 0 : replica_.outbox().next();
    confirm_by_ = shared_.client.now() + kOutputConfirmTimeout;
}

ReplicaSnapshots::Sent ReplicaSnapshots::poll_upload(Instant now) {
    const bool has_diverged = replica_.divergence() && !FULMAR_PLANTED(kDivergedKept);
    // The order takes no output during a hand-over.
    const bool is_handing_over = replica_.rules().hand_over().has_value();
    const bool stands_by = stands_by_writer();
    if (stands_by && !is_handing_over) {
        confirm_by_ = now + kOutputConfirmTimeout;  // A writer that lags will still send that output.
    }
    // The comparison of the snapshot's output may still show that the replica had diverged.
    if (!has_diverged && (stands_by || !is_handing_over) && replica_.outbox().first() < unconfirmed_ &&
        now < confirm_by_) {
        return {};
    }
    const int work = has_diverged ? 0 : upload_->poll(now);
    const auto& result = upload_->result();
    if (!has_diverged && !result) {
        return {work};
    }
    const Place place = upload_->snapshot().place;
    const std::string why = has_diverged ? "the replica has diverged"
                            : *result    ? ""
                                         : result->error().message;
    upload_.reset();
    finish_ask(why, false);
    if (why.empty()) {
        return {work, Done{}};
    }
    return {work, fail(ErrorCode::kGeneric, "the members do not keep the snapshot of '" + replica_.group() +
                                                "' at index " + std::to_string(place.index) + ": " + why)};
}

void ReplicaSnapshots::drop_upload() {
    upload_.reset();
    asks_.is_begun = false;
}

void ReplicaSnapshots::suspect(const Error& why) {
    asks_.failure = why.message;
    asks_.is_stub = false;
    on_news_();
}

void ReplicaSnapshots::finish_ask(const std::string& failure, bool is_stub) {
    asks_ = {.finished = asks_.open, .failure = failure, .is_stub = is_stub};
    on_news_();
}

bool ReplicaSnapshots::stands_by_writer() const {
    const SourceState* source = shared_.host.order().find(replica_.source());
    return writer_ == nullptr && source != nullptr && !source->writers.empty();
}

}  // namespace fulmar::sequencer
