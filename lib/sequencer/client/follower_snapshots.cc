// A follower's snapshots: taking them, storing them in its folder, and sending them to the members.
//
// The members get those that the leader has asked for. The folder also gets one at each interval.
#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <utility>

#include "base/digest.h"
#include "base/plant.h"
#include "sequencer/client/follower_core.h"

namespace fulmar {
namespace {

/// Tells the applications of one follower apart in its folder. Their names may not fit into a file's name.
std::string suffix_for(std::string_view group) {
    std::array<char, 16> digits{};
    const std::uint64_t hash = base::digest(std::as_bytes(std::span(group)));
    return "-" + std::string(digits.data(), std::to_chars(digits.begin(), digits.end(), hash, 16).ptr);
}

}  // namespace

int Follower::Core::step_snapshots(Instant now) {
    if (storing_ && !snapshots_->is_busy()) {
        on_stored();
    }
    int work = 0;
    for (Hosted& hosted : hosted_) {
        hosted.is_store_due = hosted.is_store_due || now >= snapshot_at_;
        work += hosted.upload != nullptr ? step_upload(hosted, now) : step_hand_over(hosted, now);
    }
    if (now >= snapshot_at_) {
        snapshot_at_ = now + options_.snapshot_interval;
    }
    for (Hosted& hosted : hosted_) {
        if (!taking_ && owes_hand_over(hosted)) {
            begin_hand_over(hosted);
        }
    }
    if (!taking_ && !storing_) {
        begin_snapshot();
    }
    if (taking_) {
        step_taking();
        snapshot_at_ = now + options_.snapshot_interval;  // The interval counts from the end of the pause.
    }
    return work;
}

sequencer::HostSnapshot Follower::Core::snapshot_of(const Hosted& hosted) {
    const sequencer::Trace trace = feed_->trace();
    const sequencer::HostSnapshot::Origin origin{.application = hosted.registration.application,
        .history_high = trace.history.high,
        .history_low = trace.history.low,
        .term = trace.term,
        .may_be_stub = !has_folder()};
    return {host_, *hosted.replica, origin};
}

void Follower::Core::begin_snapshot() {
    const sequencer::Trace trace = feed_->trace();
    for (Hosted& hosted : hosted_) {
        if (hosted.is_forbidden || hosted.replica->hand_over() || !host_.may_snapshot(*hosted.replica)) {
            continue;
        }
        const Asks& asks = hosted.asks;
        const bool is_asked = asks.open != 0 && !asks.is_begun && host_.index() >= asks.index;
        const bool is_due =
            hosted.is_store_due && has_folder() && !hosted.is_doubted && host_.index() != hosted.stored.index;
        if (!is_asked && !is_due) {
            continue;
        }
        if (hosted.registration.application != 0 || trace.history.is_set()) {
            return begin_snapshot({&hosted, 1}, is_asked, snapshot_of(hosted));
        }
        if (host_.may_snapshot()) {
            return begin_snapshot(hosted_, false, sequencer::HostSnapshot(host_));
        }
    }
}

void Follower::Core::begin_snapshot(std::span<Hosted> of, bool is_asked, sequencer::HostSnapshot snapshot) {
    for (Hosted& hosted : of) {
        hosted.is_store_due = false;
        hosted.asks.is_begun = hosted.asks.is_begun || is_asked;
    }
    if (auto file = snapshots_->create()) {
        taking_.emplace(Taking{of, is_asked, *std::move(file), std::move(snapshot)});
    } else {
        on_failed_snapshot(of, host_.position(), file.error());
        return is_asked ? finish_ask(of.front(), file.error().message, false) : void();
    }
}

void Follower::Core::step_taking() {
    Taking& taking = *taking_;
    const Result<bool> is_done =
        taking.snapshot.step([&](std::span<const std::byte> bytes) { return taking.file->append(bytes); });
    if (is_done && !*is_done) {
        return;
    }
    const sequencer::KeptSnapshot& described = taking.snapshot.described();
    Hosted& hosted = taking.of.front();
    if (taking.hands_over && !is_done) {
        report(is_done.error());
        fail_hand_over(hosted, is_done.error());
    } else if (taking.hands_over) {
        hosted.switching.upload = std::make_unique<sequencer::SnapshotUpload>(
            *bulk_visitor_, taking.file, described, attendance_of(hosted).replica);
        // Nothing compares a standby's last output before the hand-over ends, so a writer's snapshot goes
        // first.
        const bool yields = stands_by_writer(hosted) && !hosted.replica->is_taking_over() &&
                            hosted.replica->outbox().size() > 0;
        hosted.switching.upload_at = yields ? client_.now() + kConfirmTimeout : Instant{};
    } else if (!is_done) {
        on_failed_snapshot(taking.of, described.place.position, is_done.error());
    } else if (has_folder()) {
        store(taking.of, taking.file, described.place);
    }
    if (taking.is_asked && !is_done) {
        finish_ask(hosted, is_done.error().message, taking.snapshot.is_stub());
    } else if (taking.is_asked) {
        hosted.upload = std::make_unique<sequencer::SnapshotUpload>(
            *bulk_visitor_, taking.file, described, attendance_of(hosted).replica);
        hosted.unconfirmed = hosted.replica->source() == 0 ? 0 : hosted.replica->outbox().next();
        hosted.confirm_by = client_.now() + kConfirmTimeout;
    }
    taking_.reset();
}

void Follower::Core::store(
    std::span<Hosted> of, std::shared_ptr<sequencer::SnapshotFile> file, sequencer::Place place) {
    FULMAR_ASSERT(!storing_, "one snapshot is stored at a time");
    const bool is_of_all = of.size() == hosted_.size();
    snapshots_->store(std::move(file), place.index, is_of_all ? "" : suffix_for(of.front().replica->group()));
    storing_ = Storing{of, place};
}

void Follower::Core::on_stored() {
    const Storing stored = *std::exchange(storing_, std::nullopt);
    if (const auto error = snapshots_->take_error()) {
        return on_failed_snapshot(stored.of, stored.place.position, *error);
    }
    counters_->set_failed_snapshots(failed_snapshots_ = 0);
    for (Hosted& hosted : stored.of) {
        FULMAR_SIM_ASSERT(
            stored.place.position >= hosted.stored.position, "snapshots move forward in the log");
        hosted.stored = stored.place;
        announce_stored(hosted);
    }
}

void Follower::Core::announce_stored(const Hosted& hosted) const {
    if (hosted.writer != nullptr && has_folder() && !uses_members(hosted)) {
        hosted.writer->on_snapshot(hosted.stored.index, hosted.stored.position);
    }
}

bool Follower::Core::stands_by_writer(const Hosted& hosted) const {
    const sequencer::SourceState* source = host_.order().find(hosted.replica->source());
    return hosted.writer == nullptr && source != nullptr && !source->writers.empty();
}

int Follower::Core::step_upload(Hosted& hosted, Instant now) {
    const bool has_diverged = hosted.replica->divergence() && !FULMAR_PLANTED(kDivergedKept);
    // The order takes no output during a hand-over.
    const bool is_handing_over = hosted.replica->hand_over().has_value();
    const bool stands_by = stands_by_writer(hosted);
    if (stands_by && !is_handing_over) {
        hosted.confirm_by = now + kConfirmTimeout;  // A writer that lags will still send that output.
    }
    // The comparison of the snapshot's output may still show that the replica had diverged.
    if (!has_diverged && (stands_by || !is_handing_over) &&
        hosted.replica->outbox().first() < hosted.unconfirmed && now < hosted.confirm_by) {
        return 0;
    }
    const int work = has_diverged ? 0 : hosted.upload->poll(now);
    const auto& result = hosted.upload->result();
    if (!has_diverged && !result) {
        return work;
    }
    const sequencer::Place place = hosted.upload->snapshot().place;
    const std::string why = has_diverged ? "the replica has diverged"
                            : *result    ? ""
                                         : result->error().message;
    hosted.upload.reset();
    finish_ask(hosted, why, false);
    if (why.empty()) {
        counters_->set_failed_snapshots(failed_snapshots_ = 0);
    } else {
        on_failed_snapshot({&hosted, 1}, place.position,
            {ErrorCode::kGeneric, "the members do not keep the snapshot of '" + hosted.replica->group() +
                                      "' at index " + std::to_string(place.index) + ": " + why});
    }
    return work;
}

void Follower::Core::finish_ask(Hosted& hosted, const std::string& failure, bool is_stub) {
    hosted.asks = {.finished = hosted.asks.open, .failure = failure, .is_stub = is_stub};
    if (hosted.attendant != nullptr) {
        hosted.attendant->hurry();
    }
}

void Follower::Core::on_failed_snapshot(std::span<Hosted> of, std::int64_t position, const Error& why) {
    counters_->set_failed_snapshots(++failed_snapshots_);
    std::uint64_t restarts_from = 0;
    for (const Hosted& hosted : of) {
        restarts_from = std::max(hosted.stored.index, hosted.registration.first.index);
        if (!uses_members(hosted) && hosted.writer != nullptr) {
            hosted.writer->on_failed_snapshot(position, why.message);
        } else if (uses_members(hosted) && !hosted.registration.kept.empty()) {
            restarts_from = std::max(restarts_from, hosted.registration.kept.front().place.index);
        }
    }
    report({why.code, why.message + "; the replica continues, and would restart from index " +
                          std::to_string(restarts_from)});
}

void Follower::Core::take_last_snapshots() {
    for (Hosted& hosted : hosted_) {
        hosted.is_store_due = true;
        hosted.asks.open = 0;  // Nobody would wait for the upload.
    }
    do {
        while (taking_) {
            step_taking();
        }
        if (storing_) {
            snapshots_->wait();
            on_stored();
        }
        begin_snapshot();
    } while (taking_);
}

}  // namespace fulmar
