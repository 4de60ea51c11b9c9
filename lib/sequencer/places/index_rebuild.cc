#include "sequencer/places/index_rebuild.h"

#include <algorithm>

#include "cluster/snapshot_schema.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::sequencer {
namespace {

/// The pace of a scan that nobody waits for is 125 MB/s.
constexpr std::int64_t kScanNsPerByte = 8;
/// A stretch stays urgent for this long after the last request for it.
constexpr Duration kUrgentFor = seconds(1);
constexpr Duration kRebuildRetry = seconds(30);

bool may_try(const std::map<std::int64_t, Instant>& failures, std::int64_t position, Instant now) {
    const auto failure = failures.find(position);
    return failure == failures.end() || now >= failure->second;
}

}  // namespace

IndexRebuild::Load::Load(archive::StorageHub& storage, std::int64_t snapshot)
    : position(snapshot),
      input(storage, cluster::snapshot_name(snapshot), [this](std::span<const std::byte> record) {
          const auto header = sbe::read_header<cluster::SnapshotSchema>(record);
          return header && MemberOrder::owns_record(header->template_id)
                     ? state.load_snapshot(header->template_id, record)
                     : Status(Done{});
      }) {}

int IndexRebuild::poll(Instant now, std::span<const std::int64_t> snapshots) {
    now_ = now;
    if (!has_started_ || parts_.log.begin_position() != log_begin_) {
        follow_purge();
    }
    const int work = load_snapshots(snapshots);
    const bool is_loading = load_ != nullptr || work > 0;
    return !is_loading || scan_ != nullptr ? work + scan() : work;
}

void IndexRebuild::follow_purge() {
    PlaceIndex& index = parts_.index;
    log_begin_ = parts_.log.begin_position();
    const bool was_covered = has_started_ && bytes_left() == 0;
    has_started_ = true;
    index.trim(log_begin_);
    failed_snapshots_.erase(failed_snapshots_.begin(), failed_snapshots_.lower_bound(log_begin_));
    std::erase_if(failed_stretches_, [&](const auto& each) { return index.stretch(each.first) == nullptr; });
    if (log_begin_ == 0) {
        index.add_anchor(OrderState(), 0, 0);
    } else if (!was_covered && log_begin_ < index.stretches().begin()->first) {
        index.add_bare(log_begin_);
    }
}

std::optional<std::int64_t> IndexRebuild::next_snapshot(
    std::span<const std::int64_t> snapshots, Instant now) const {
    const PlaceIndex::Stretches& stretches = parts_.index.stretches();
    for (const std::int64_t position : snapshots) {
        const auto found = stretches.find(position);
        const bool is_known = found != stretches.end() && found->second.run.has_details();
        if (!is_known && position >= parts_.log.begin_position() &&
            may_try(failed_snapshots_, position, now)) {
            return position;
        }
    }
    return std::nullopt;
}

int IndexRebuild::load_snapshots(std::span<const std::int64_t> snapshots) {
    if (load_ == nullptr) {
        const auto position = next_snapshot(snapshots, now_);
        if (!position) {
            return 0;
        }
        load_ = std::make_unique<Load>(parts_.storage, *position);
    }
    load_->input.poll();
    if (!load_->input.is_done()) {
        return 0;
    }
    finish_load(snapshots);
    load_.reset();
    return 1;
}

void IndexRebuild::finish_load(std::span<const std::int64_t> snapshots) {
    const std::int64_t position = load_->position;
    if (position < parts_.log.begin_position() || !std::ranges::binary_search(snapshots, position)) {
        return;  // The member has removed it meanwhile.
    }
    const OrderState& order = load_->state.order();
    if (load_->input.error()) {
        note_failure(failed_snapshots_, position, load_->input.error()->message);
    } else if (load_->input.head().position != position || order.index() > parts_.applied.index() ||
               order.sources().size() > parts_.applied.sources().size()) {
        note_failure(failed_snapshots_, position, load_->input.name() + " is not a snapshot of this log");
    } else {
        failed_snapshots_.erase(position);
        if (scan_ != nullptr) {
            scan_->stop();  // The new stretch may replace or shorten the one that it reads.
        }
        parts_.index.add_anchor(order, position, load_->input.head().term);
    }
}

std::optional<std::int64_t> IndexRebuild::next_stretch(Instant now) const {
    const PlaceIndex::Stretches& stretches = parts_.index.stretches();
    for (auto each = stretches.rbegin(); each != stretches.rend(); ++each) {
        const std::int64_t begin = each->first;
        if (parts_.index.unscanned_until(begin) && may_try(failed_stretches_, begin, now)) {
            return begin;
        }
    }
    return std::nullopt;
}

int IndexRebuild::scan() {
    if (urgent_ && (now_ >= urgent_until_ || !parts_.index.unscanned_until(*urgent_))) {
        urgent_.reset();
    }
    if (!urgent_ && now_ < scan_at_) {
        return 0;
    }
    if (scan_ == nullptr) {
        const std::optional<std::int64_t> stretch = urgent_ ? urgent_ : next_stretch(now_);
        if (!stretch) {
            scan_at_ = now_ + kUrgentFor;
            return 0;
        }
        if (parts_.log.is_cutting() || parts_.log.written() < parts_.index.unscanned_until(*stretch)) {
            return 0;
        }
        scan_ =
            std::make_unique<StretchScan>(parts_.storage, parts_.log, parts_.index, *stretch, parts_.applied);
    }
    if (urgent_ && urgent_ != scan_->stretch()) {
        scan_->stop();
    }
    const std::int64_t bytes = scan_->poll(now_);
    scan_at_ = now_ + nanoseconds(bytes * kScanNsPerByte);
    if (scan_->is_done()) {
        if (scan_->error() && scan_->position() >= parts_.log.begin_position()) {
            note_failure(failed_stretches_, scan_->stretch(), scan_->error()->message);
            urgent_.reset();
        } else if (!parts_.index.unscanned_until(scan_->stretch())) {
            failed_stretches_.erase(scan_->stretch());
        }
        scan_.reset();
    }
    return bytes > 0 ? 1 : 0;
}

bool IndexRebuild::hurry(std::int64_t stretch) {
    if (!parts_.index.unscanned_until(stretch) || failed_stretches_.contains(stretch)) {
        return false;
    }
    // Of two readers that wait for different stretches, the first is served first.
    if (!urgent_ || urgent_ == stretch) {
        urgent_ = stretch;
        urgent_until_ = now_ + kUrgentFor;
    }
    return true;
}

bool IndexRebuild::hurry_newest() {
    const std::optional<std::int64_t> stretch = next_stretch(Instant{});
    return stretch && hurry(*stretch);
}

std::int64_t IndexRebuild::bytes_left() const {
    std::int64_t bytes = 0;
    for (const auto& [begin, stretch] : parts_.index.stretches()) {
        bytes += parts_.index.unscanned_until(begin).value_or(stretch.scanned_until) - stretch.scanned_until;
    }
    return bytes;
}

void IndexRebuild::note_failure(Failures& failures, std::int64_t position, const std::string& why) {
    const bool is_first = failures.insert_or_assign(position, now_ + kRebuildRetry).second;
    if (is_first && parts_.options.on_error) {
        parts_.options.on_error({ErrorCode::kGeneric,
            "this member cannot index its log after position " + std::to_string(position) +
                ", so finding a place there is slow or fails: " + why});
    }
}

}  // namespace fulmar::sequencer
