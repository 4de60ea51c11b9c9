// The life of the write-ahead ring: it is made, the catalog names a generation, and a cut or the close ends
// it.
#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "cluster_log/log_store.h"
#include "cluster_log/ring_format.h"
#include "cluster_log/ring_making.h"
#include "cluster_log/ring_writer.h"

namespace fulmar::cluster {
namespace {

constexpr Duration kRingRetry = seconds(10);

}  // namespace

int LogStore::drive_ring(Instant now) {
    if (!is_ring_on_) {
        // The first cut of this store has then removed the generation of an earlier life from the catalog.
        if (state_ <= State::kStopping && !is_closing_) {
            ring_ == nullptr ? make_ring(now) : begin_ring(now);
        }
        return 0;
    }
    int work = ring_->poll(now, writer_->durable_position());
    if (ring_->error()) {
        fail(*ring_->error());
    } else if (writer_->limit_syncs(ring_->sync_until())) {
        work += writer_->poll(now);
    }
    return work;
}

void LogStore::make_ring(Instant now) {
    if (ring_making_ == nullptr && now >= make_ring_at_) {
        ring_making_ = std::make_unique<RingMaking>(hub_, ring_length(shape_.segment_length));
    }
    take_made_ring(now);
}

void LogStore::take_made_ring(Instant now) {
    if (ring_making_ == nullptr) {
        return;
    }
    ring_making_->poll();
    if (!ring_making_->is_done()) {
        return;
    }
    const auto making = std::exchange(ring_making_, nullptr);
    if (making->error()) {
        fail(*making->error());
    } else if (const auto& trouble = making->trouble()) {
        if (is_closing_) {
            return;
        }
        ring_trouble_ = {trouble->code,
            trouble->message +
                "; commands are as safe without it, but take longer: check that disk and its free space"};
        make_ring_at_ = now + kRingRetry;
    } else {
        ring_ = std::make_unique<RingWriter>(
            hub_, making->file(), ring_length(shape_.segment_length), options_.sync_interval);
    }
}

void LogStore::begin_ring(Instant now) {
    if (ring_->error()) {
        fail(*ring_->error());
    } else if (!ring_->has_mark()) {
        if (!ring_->is_idle()) {
            return;
        }
        // The time tells apart the rings of other lives, and of other members.
        if (ring_generation_ == 0 || !FULMAR_PLANTED(kRingOutlivesCut)) {
            ring_generation_ = std::max(ring_generation_ + 1, epoch_offset_ms_ * 1'000'000 + now.ns);
        }
        ring_->mark(ring_generation_);
    } else if (ring_ticket_ == 0) {
        if (ring_->poll_mark()) {
            catalog_->catalog().set_ring_generation(ring_generation_);
            ring_ticket_ = catalog_->commit();
        }
    } else if (catalog_->is_persisted(ring_ticket_)) {
        ring_->begin(ring_generation_, writer_->submitted_position());
        is_ring_on_ = true;
    }
}

/// The segments' writer is finished next, which syncs all that only the ring holds.
void LogStore::end_ring() {
    is_ring_on_ = false;
    ring_ticket_ = 0;
    if (ring_ != nullptr) {
        ring_->end();
    }
}

bool LogStore::close_ring(Instant now) {
    end_ring();
    if (ring_making_ != nullptr) {
        ring_making_->cancel();
    }
    take_made_ring(now);
    return ring_making_ == nullptr && (ring_ == nullptr || ring_->close());
}

/// Nothing counts before the segments have it, too. So the files of a running member hold all that is
/// durable.
std::int64_t LogStore::safe_position() const {
    const std::int64_t synced = writer_->durable_position();
    return is_ring_on_ ? std::max(synced, std::min(ring_->durable(), writer_->written_position())) : synced;
}

}  // namespace fulmar::cluster
