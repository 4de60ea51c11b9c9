#include "backup/later_limits.h"

#include <utility>

#include "backup/restore_cut.h"
#include "sequencer/order/keeping_schema.h"

namespace fulmar::backup {

LaterLimits::LaterLimits(
    archive::StorageHub& hub, const Catalog& catalog, std::int64_t cut, sequencer::Claims::Limits at_cut)
    : hub_(hub), catalog_(catalog), at_cut_(std::move(at_cut)), at_end_(at_cut_), from_(cut) {
    const auto& snapshots = catalog.member_snapshots();
    if (!snapshots.empty() && snapshots.back().place.position > cut) {
        from_ = snapshots.back().place.position;
        snapshot_ = std::make_unique<cluster::SnapshotInput>(hub, snapshots.back().file.name,
            [this](std::span<const std::byte> record) { return load_order_record(state_, record); });
    }
}

bool LaterLimits::poll() {
    if (snapshot_ != nullptr) {
        snapshot_->poll();
        if (!snapshot_->is_done()) {
            return false;
        }
        error_ = std::exchange(snapshot_, nullptr)->error();
        at_end_ = error_ ? at_cut_ : state_.claims().limits();
    }
    if (error_ || catalog_.piece_at(from_) == nullptr) {
        return true;
    }
    if (reader_ == nullptr) {
        reader_ = std::make_unique<BackupReader>(hub_, catalog_, from_);
    }
    reader_->poll();
    while (const auto message = reader_->next()) {
        if (const auto entry = sbe::Decoder<sequencer::Limited>::decode(message->bytes)) {
            const sequencer::Claims::Limits::key_type names(
                entry->data<"name">(), entry->data<"application">());
            entry->get<"rate">() < 0 ? void(at_end_.erase(names))
                                     : void(at_end_[names] = entry->get<"rate">());
        }
    }
    error_ = reader_->is_done() ? reader_->error() : std::nullopt;
    return reader_->is_done();
}

sequencer::Claims::Limits LaterLimits::changes() const {
    sequencer::Claims::Limits changed = at_end_;
    for (const auto& [names, rate] : at_cut_) {
        if (changed.try_emplace(names, sequencer::kNoLimit).first->second == rate) {
            changed.erase(names);
        }
    }
    return changed;
}

}  // namespace fulmar::backup
