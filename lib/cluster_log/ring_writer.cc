#include "cluster_log/ring_writer.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

#include "archive/storage_task.h"
#include "base/assert.h"
#include "base/plant.h"
#include "cluster_log/ring_format.h"

namespace fulmar::cluster {
namespace {

/// Writing a longer batch twice costs about as much as the flushes that the ring saves.
constexpr std::size_t kCommitLengthMax = 64 * 1024;
/// The ring holds at least so many commits.
constexpr std::size_t kRingCommitsMin = 8;

}  // namespace

RingWriter::RingWriter(archive::StorageHub& hub, port::FileHandle file, std::size_t length, Duration interval)
    : hub_(hub),
      file_(file),
      interval_(interval),
      ends_(length / kRingRecordLength),
      gathering_(std::min(kCommitLengthMax, length / kRingCommitsMin)),
      writing_(gathering_.size()) {}

/// Commits reach the last record last, and the ring is full of their own by then.
void RingWriter::mark(std::int64_t generation) {
    FULMAR_ASSERT(is_idle(), "no commit of an earlier generation is under way");
    seal_ring_record(std::span(writing_).first<kRingRecordLength>(), {.generation = generation});
    next_ = ends_.size();
    first_ = next_ - 1;
    wanted_ = Wanted::kWrite;
    has_mark_ = true;
}

bool RingWriter::poll_mark() {
    (void)submit_commit();
    return is_idle() && !error_;
}

void RingWriter::begin(std::int64_t generation, std::int64_t position) {
    FULMAR_ASSERT(is_idle(), "no commit of an earlier generation is under way");
    generation_ = generation;
    position_ = sync_until_ = position;
    durable_ = 0;
    std::ranges::fill(ends_, 0);
    next_ = gathered_ = 0;
    is_bypassing_ = false;
    sync_at_ = Instant::never();
}

void RingWriter::add(std::span<const std::byte> block) {
    position_ += std::ssize(block);
    if (is_bypassing_ || gathered_ + block.size() > gathering_.size() / kRingRecordLength * kRingPayloadMax) {
        return bypass();
    }
    while (!block.empty()) {
        const std::size_t used = gathered_ % kRingPayloadMax;
        const std::size_t length = std::min(block.size(), kRingPayloadMax - used);
        const std::size_t at = gathered_ / kRingPayloadMax * kRingRecordLength + kRingHeaderLength + used;
        std::memcpy(gathering_.data() + at, block.data(), length);
        gathered_ += length;
        block = block.subspan(length);
    }
}

void RingWriter::bypass() {
    is_bypassing_ = true;
    gathered_ = 0;
}

int RingWriter::poll(Instant now, std::int64_t synced) {
    if (error_) {
        return 0;
    }
    durable_ = std::max(durable_, synced);
    if (durable_ >= position_) {
        gathered_ = 0;
    }
    if (gathered_ > 0 && is_idle() && position_ - static_cast<std::int64_t>(gathered_) <= durable_) {
        begin_commit(now, synced);
    }
    ask_for_sync(now, synced);
    return submit_commit();
}

void RingWriter::begin_commit(Instant now, std::int64_t synced) {
    const std::size_t count = (gathered_ + kRingPayloadMax - 1) / kRingPayloadMax;
    // A commit is one write, so it does not go round the end of the file.
    const std::size_t first = next_ + count <= ends_.size() ? next_ : 0;
    const auto ends = std::span(ends_).subspan(first, count);
    if (std::ranges::max(ends) > synced && !FULMAR_PLANTED(kRingOverwritten)) {
        return bypass();
    }
    RingHeader header{.generation = generation_,
        .position = position_ - static_cast<std::int64_t>(gathered_),
        .durable = durable_};
    for (std::size_t i = 0; i < count; ++i) {
        header.length = std::min(kRingPayloadMax, gathered_ - i * kRingPayloadMax);
        seal_ring_record(
            std::span(gathering_).subspan(i * kRingRecordLength).first<kRingRecordLength>(), header);
        header.position = ends[i] = header.end();
    }
    gathering_.swap(writing_);
    gathered_ = 0;
    first_ = first;
    next_ = first + count;
    wanted_ = Wanted::kWrite;
    sync_at_ = std::min(sync_at_, now + interval_);
    if (FULMAR_PLANTED(kRingToldEarly) || FULMAR_PLANTED(kAcknowledgedBeforeSync)) {
        durable_ = position_;
    }
}

/// While a sync is under way, a bypass gathers nothing. A steady flow of long batches is then hardly copied.
void RingWriter::ask_for_sync(Instant now, std::int64_t synced) {
    const bool is_half_used =
        ends_[(next_ + ends_.size() / 2) % ends_.size()] > synced && !FULMAR_PLANTED(kRingOverwritten);
    if (synced >= sync_until_ && (is_bypassing_ || is_half_used || now >= sync_at_)) {
        sync_until_ = position_;
        sync_at_ = Instant::never();
        is_bypassing_ = false;
    }
}

/// A sync is a barrier, so it goes to the storage together with the write.
int RingWriter::submit_commit() {
    using enum port::StorageRequest::Op;
    const int before = under_way_;
    if (wanted_ == Wanted::kWrite &&
        submit({.op = kWrite,
            .offset = first_ * kRingRecordLength,
            .data = std::span(writing_).first((next_ - first_) * kRingRecordLength)})) {
        wanted_ = Wanted::kSync;
    }
    if (wanted_ == Wanted::kSync && submit({.op = kSync})) {
        wanted_ = Wanted::kNothing;
    }
    return under_way_ - before;
}

bool RingWriter::submit(port::StorageRequest request) {
    request.file = file_;
    const bool is_taken = hub_.submit(*this, request);
    under_way_ += is_taken ? 1 : 0;
    return is_taken;
}

bool RingWriter::close() {
    end();
    if (file_ != port::FileHandle::kNone && submit({.op = port::StorageRequest::Op::kClose})) {
        file_ = port::FileHandle::kNone;
    }
    return file_ == port::FileHandle::kNone && under_way_ == 0;
}

void RingWriter::on_storage(port::StorageCompletion& completion) {
    --under_way_;
    if (error_) {
        return;
    }
    if (!completion.ok()) {
        error_ = archive::storage_error(completion, "cannot write " + std::string(kRingFileName));
    } else if (completion.op == port::StorageRequest::Op::kSync) {
        durable_ = std::max(durable_, ends_[next_ - 1]);
    }
}

}  // namespace fulmar::cluster
