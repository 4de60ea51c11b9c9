#include "cluster_log/log_store.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/assert.h"
#include "cluster_log/ring_making.h"
#include "cluster_log/ring_writer.h"
#include "wire/frame.h"

namespace fulmar::cluster {

namespace {

/// A receiver's window has room for it beside all else that waits.
constexpr std::int32_t kHoldMax = 32 * 1024;
/// No message and no lag is longer, as a part of a term.
constexpr std::int32_t kTermParts = 8;
/// A write wakes the storage's thread. By this time the message has been answered, even on shared cores.
constexpr Duration kGatherInterval = milliseconds(2);

}  // namespace

LogStore::LogStore(archive::StorageHub& hub, const LogOptions& options, Init init)
    : hub_(hub),
      options_(options),
      catalog_(std::move(init.catalog)),
      epoch_offset_ms_(init.epoch_offset_ms),
      scan_(init.end, init.terms.last_term()),
      terms_(std::move(init.terms)),
      // A block has room for several frames, and what no block could hold more of is written.
      block_max_(std::max(options.io_length_max, 4 * options.mtu)),
      hold_max_(std::min({kHoldMax, options.term_length / kTermParts, block_max_ / 2})),
      lag_max_(std::min(options.memory_lag, options.term_length / kTermParts)),
      gather_max_(
          options.durability == raft::Durability::kMemory ? static_cast<std::size_t>(hold_max_ / 2) : 0),
      written_(init.end),
      durable_(init.end),
      told_end_(init.end),
      told_durable_(init.end),
      recorded_end_(init.recorded_end) {
    FULMAR_ASSERT(catalog_->catalog().size() > 0, "the catalog has the log");
    const archive::Recording recording = catalog_->catalog().at(0);
    const auto shape = archive::SegmentShape::of(recording);
    FULMAR_ASSERT(shape.has_value(), "it was opened");
    recording_id_ = recording.id;
    shape_ = *shape;
    start_position_ = recording.start_position;
    begin_cut();
}

LogStore::~LogStore() = default;

int LogStore::poll(Instant now) {
    int work = catalog_->poll();
    has_submitted_ = false;
    if (writer_ != nullptr) {
        work += writer_->poll(now);
        if (!gathered_.empty() && write_gathered_at_ == Instant{}) {
            write_gathered_at_ = now + kGatherInterval;
        }
        if (is_gathered_due(now) && write_gathered()) {
            work += writer_->poll(now);
        }
        if (wants_ring_ && !error_) {
            work += drive_ring(now);
        }
        if (writer_->error()) {
            fail(*writer_->error());
        }
    }
    if (catalog_->error()) {
        fail(*catalog_->error());
    }
    drive_purge();
    if (!error_) {
        advance();
        drive(now);
    } else if (is_closing_) {
        drive_close(now);
    }
    return work;
}

void LogStore::fail(const Error& error) {
    if (!error_) {
        error_ = Error{error.code, "the cluster's log takes no more: " + error.message};
        if (error.code == ErrorCode::kStorageSpace) {
            error_->message += "; make room on that disk, or move the directory to a larger one, and restart";
        }
    }
}

void LogStore::advance() {
    if (writer_ == nullptr || is_cutting()) {
        return;
    }
    written_ = writer_->written_position();
    const std::int64_t safe = is_ring_on_ ? safe_position() : writer_->durable_position();
    durable_ = std::max(durable_, partial_.message_end(safe));
}

void LogStore::begin() {
    FULMAR_ASSERT(state_ == State::kStill, "the log stands still before it goes on");
    state_ = State::kTaking;
}

Status LogStore::fits(const Image& image) const {
    const auto differs = [](const char* what, std::int64_t theirs, std::int64_t ours) {
        return fulmar::fail(ErrorCode::kGeneric,
            std::string("the log's publication has a ") + what + " of " + std::to_string(theirs) +
                ", this member's log has " + std::to_string(ours) + ": all members need the same settings");
    };
    if (image.term_length() != shape_.term_length) {
        return differs("term length", image.term_length(), shape_.term_length);
    }
    if (image.mtu() != shape_.mtu) {
        return differs("log-mtu", image.mtu(), shape_.mtu);
    }
    if (image.initial_term_id() != shape_.initial_term_id) {
        return differs("first term id", image.initial_term_id(), shape_.initial_term_id);
    }
    if (image.stream_id() != shape_.stream_id) {
        return differs("stream id", image.stream_id(), shape_.stream_id);
    }
    return Done{};
}

int LogStore::take(const Image& image) {
    if (state_ != State::kTaking || error_) {
        return 0;
    }
    if (std::exchange(is_told_, false)) {
        scan_.clear();
    }
    if (image.correlation_id() != source_id_) {
        if (writer_->written_position() < scan_.position()) {
            return 0;
        }
        // Bytes in other places than our own files say would be taken for damage when they are read again.
        if (const Status status = fits(image); !status) {
            fail(status.error());
            return 0;
        }
        source_ = image.keep_mapped();
        source_id_ = image.correlation_id();
    }
    int blocks = 0;
    while (writer_->room() > 0 && take_block(image)) {
        ++blocks;
    }
    return blocks;
}

bool LogStore::take_block(const Image& image) {
    bool is_taken = false;
    // A block ends with its term at the latest, so it lies in one segment.
    (void)image.block_peek(
        scan_.position(),
        [&](std::span<const std::byte> block, const BlockInfo&) { is_taken = write(image, block); },
        block_max_);
    return is_taken;
}

/// Up to the end of its last whole message. Where none ends in it, all of it or, as long as it can wait,
/// nothing.
bool LogStore::write(const Image& image, std::span<const std::byte> block) {
    LogScan next = scan_;
    if (const Status status = next.take(block); !status) {
        fail(status.error());
        return false;
    }
    if (next.end() > scan_.end()) {
        next.drop_tail();
    } else if (can_wait(next) && !(wire::is_padding(block.data()) && !can_wait(look_behind(image, next)))) {
        return false;
    }
    return submit(block, std::move(next));
}

bool LogStore::append(std::span<const std::byte> frames) {
    if (state_ != State::kTaking || error_ || writer_->room() < frames.size()) {
        return false;
    }
    if (std::exchange(is_told_, false)) {
        scan_.clear();
    }
    LogScan next = scan_;
    if (const Status status = next.take(frames); !status) {
        fail(status.error());
        return false;
    }
    return submit(frames, std::move(next));
}

bool LogStore::submit(std::span<const std::byte> block, LogScan next) {
    const std::int64_t position = scan_.position();
    block = block.first(static_cast<std::size_t>(next.position() - position));
    if (!gather(block)) {
        if (!write_gathered() || !writer_->write(block, position)) {
            return false;
        }
        has_submitted_ = true;
        if (is_ring_on_) {
            ring_->add(block);
        }
    }
    if (next.position() > next.end()) {
        partial_.add(next.end(), next.position());
    }
    for (std::size_t i = scan_.terms().size(); i < next.terms().size(); ++i) {
        terms_.add(next.terms()[i]);
    }
    scan_ = std::move(next);
    return true;
}

/// The writer takes padding alone, and no block that crosses the end of a term.
bool LogStore::gather(std::span<const std::byte> block) {
    const bool continues =
        gathered_.empty() || (gathered_.data() + gathered_.size() == block.data() &&
                                 !base::is_aligned<std::int64_t>(scan_.position(), shape_.term_length));
    // The writer has room for few blocks. Longer ones let the log go on while the disk pauses.
    const auto length_max = gather_max_ != 0 && is_writing()
                                ? static_cast<std::size_t>(std::max(block_max_ / 8, hold_max_))
                                : gather_max_;
    if (!continues || gathered_.size() + block.size() > length_max || wire::is_padding(block.data())) {
        return false;
    }
    gathered_ = {block.data() - gathered_.size(), gathered_.size() + block.size()};
    return true;
}

bool LogStore::is_gathered_due(Instant now) const {
    const bool is_enough = now >= write_gathered_at_ || gathered_.size() >= gather_max_;
    return !gathered_.empty() && (state_ != State::kTaking || (is_enough && !is_writing()));
}

bool LogStore::write_gathered() {
    if (!gathered_.empty() && writer_->write(gathered_, writer_->submitted_position())) {
        gathered_ = {};
        write_gathered_at_ = {};
    }
    return gathered_.empty();
}

bool LogStore::can_wait(const LogScan& next) const {
    return next.end() == scan_.end() && next.position() - next.end() <= hold_max_;
}

/// Padding goes with what comes behind it, which lies in another term.
LogScan LogStore::look_behind(const Image& image, LogScan scan) const {
    (void)image.block_peek(
        scan.position(), [&](std::span<const std::byte> block, const BlockInfo&) { (void)scan.take(block); },
        block_max_);
    return scan;
}

void LogStore::release(Image& image, std::int64_t applied) const {
    // Nothing of an unfinished message can be applied, and its rest may not fit into the receiver's window.
    const bool is_within_message = written_ > end();
    // A catch-up, which has no term's session id, may bring more than a window of earlier terms. None of that
    // is committed before the rest has come.
    const bool is_catchup = image.session_id() < 0;
    const std::int64_t lag = is_catchup ? std::min<std::int64_t>(lag_max_, kHoldMax) : lag_max_;
    const std::int64_t until =
        is_within_message ? written_ : std::min(written_, std::max(applied, written_ - lag));
    while (image.position() < until) {
        // An image moves at most to the end of a term at a time.
        const std::int64_t at = image.position();
        const std::int64_t term_end = at - at % shape_.term_length + shape_.term_length;
        if (!image.set_position(std::min(until, term_end))) {
            return;
        }
    }
}

std::optional<raft::LogUpdate> LogStore::update() {
    const bool has_more = end() > told_end_ || durable_ > told_durable_;
    if (error_ || !has_more) {
        return std::nullopt;
    }
    raft::LogUpdate update{.end = end(), .durable = durable_};
    if (!std::exchange(is_told_, true)) {
        update.terms = scan_.terms();
        update.memberships = scan_.memberships();
    }
    told_end_ = update.end;
    told_durable_ = update.durable;
    return update;
}

}  // namespace fulmar::cluster
