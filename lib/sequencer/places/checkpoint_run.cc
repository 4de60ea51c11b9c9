#include "sequencer/places/checkpoint_run.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"

namespace fulmar::sequencer {
namespace {

// With many sources the checkpoints move apart. That limits their memory, and the time that it takes to
// compare the sources.
constexpr std::size_t kSpacingsMax = 3;
constexpr std::size_t kRowsPerSpacing = 256;
constexpr std::size_t kSourcesPerSpacing = 16'384;

}  // namespace

bool CheckpointRun::Epoch::describes(const SourceState& source) const {
    // A gateway's writer and its fenced predecessors change only together with one of these fields.
    return number == source.epoch && is_gone == source.is_gone && is_halted == source.is_halted &&
           (source.kind == SourceKind::kGateway ||
               std::ranges::equal(writers, source.writers, {}, &Writer::open_id, &Writer::open_id));
}

bool CheckpointRun::add_row(std::vector<Row>& rows, const SourceState& source, std::int64_t position) {
    const Row* last = rows.empty() ? nullptr : &rows.back();
    const bool is_same_epoch = last != nullptr && last->epoch->describes(source);
    if (is_same_epoch && last->sequence == source.sequence && last->index == source.index) {
        return false;
    }
    auto epoch = is_same_epoch ? last->epoch
                               : std::make_shared<const Epoch>(Epoch{.number = source.epoch,
                                     .previous = source.previous,
                                     .previous_index = source.previous_index,
                                     .is_gone = source.is_gone,
                                     .is_halted = source.is_halted,
                                     .writers = source.writers,
                                     .fenced = source.fenced});
    rows.push_back({position, source.sequence, source.index, std::move(epoch)});
    return true;
}

void CheckpointRun::add(const OrderState& order, std::int64_t position, std::int64_t term) {
    FULMAR_ASSERT(checkpoints_.empty() || checkpoints_.back().place.position < position,
        "checkpoints are added in the order of the log");
    if (FULMAR_PLANTED(kFoundBatchLate) && checkpoints_.size() > 1 &&
        due_at_ == checkpoints_.back().place.position + 1) {
        checkpoints_.back().place.position = position;
        due_at_ = position + spacing_;
        return;
    }
    const std::size_t sources = has_details_ ? order.sources().size() : 0;
    rows_.resize(std::max(rows_.size(), sources));
    std::size_t changed = 0;
    const Checkpoint last = checkpoints_.empty() ? Checkpoint{} : checkpoints_.back();
    for (std::size_t i = 0; i < sources; ++i) {
        const SourceState& source = order.sources()[i];
        const bool is_idle =
            i < last.sources && source.index <= last.place.index && source.changed_at < last.place.index;
        changed += !is_idle && add_row(rows_[i], source, position) && !checkpoints_.empty() ? 1U : 0U;
    }
    checkpoints_.push_back({{position, order.index(), order.time_ns()}, term, sources});
    const std::size_t spacings = 1 + std::max(changed / kRowsPerSpacing, sources / kSourcesPerSpacing);
    due_at_ = position + spacing_ * static_cast<std::int64_t>(std::min(spacings, kSpacingsMax));
    if (FULMAR_PLANTED(kFoundBatchLate) && checkpoints_.size() > 1) {
        due_at_ = position + 1;
    }
}

void CheckpointRun::trim(std::int64_t position) {
    const std::size_t before = checkpoints_.size();
    while (checkpoints_.size() > 1 && checkpoints_.front().place.position < position) {
        checkpoints_.pop_front();
    }
    if (checkpoints_.size() == before) {
        return;
    }
    for (std::vector<Row>& rows : rows_) {
        const auto after =
            std::ranges::upper_bound(rows, checkpoints_.front().place.position, {}, &Row::position);
        if (after != rows.begin()) {
            rows.erase(rows.begin(), std::prev(after));
        }
        if (rows.size() < rows.capacity() / 4) {
            rows.shrink_to_fit();
        }
    }
}

SourceState CheckpointRun::source_at(const Checkpoint& checkpoint, const SourceState& now) const {
    SourceState source;
    source.id = now.id;
    source.kind = now.kind;
    source.name = now.name;
    if (!has_details_) {
        return source;
    }
    FULMAR_ASSERT(now.id > 0 && now.id <= checkpoint.sources, "the source was opened before the checkpoint");
    const std::vector<Row>& rows = rows_[now.id - 1U];
    const auto after = std::ranges::upper_bound(rows, checkpoint.place.position, {}, &Row::position);
    FULMAR_ASSERT(after != rows.begin(), "a source has a row from its first checkpoint on");
    const Row& row = *std::prev(after);
    source.epoch = row.epoch->number;
    source.sequence = row.sequence;
    source.index = row.index;
    source.previous = row.epoch->previous;
    source.previous_index = row.epoch->previous_index;
    source.is_gone = row.epoch->is_gone;
    source.is_halted = row.epoch->is_halted;
    source.writers = row.epoch->writers;
    source.fenced = row.epoch->fenced;
    return source;
}

OrderState CheckpointRun::order_at(const Checkpoint& checkpoint, const OrderState& now) const {
    OrderState order;
    order.restore(checkpoint.place.index, checkpoint.place.time_ns);
    for (const SourceState& source :
        now.sources().first(std::min(checkpoint.sources, now.sources().size()))) {
        const bool is_next = order.restore(source_at(checkpoint, source));
        FULMAR_ASSERT(is_next, "the sources come from a valid order");
    }
    return order;
}

std::size_t CheckpointRun::rows() const {
    std::size_t count = 0;
    for (const std::vector<Row>& rows : rows_) {
        count += rows.size();
    }
    return count;
}

}  // namespace fulmar::sequencer
