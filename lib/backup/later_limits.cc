#include "backup/later_limits.h"

#include <utility>

#include "backup/restore_cut.h"
#include "base/printable.h"
#include "config/advice.h"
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
        at_end_ = state_.claims().limits();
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

std::vector<std::string> LaterLimits::warnings() const {
    if (error_) {
        return {"limits on gateways that were given after the cut are dropped, and cannot be listed: " +
                error_->message};
    }
    std::vector<std::string> lines;
    for (const auto& [names, rate] : at_end_) {
        if (const auto kept = at_cut_.find(names); kept != at_cut_.end() && kept->second == rate) {
            continue;
        }
        std::vector<std::string> options{"--rate", std::to_string(rate)};
        if (!names.second.empty()) {
            options.insert(options.end(), {"--to", names.second});
        }
        lines.push_back(
            "a limit on '" + base::printable(names.first) + "'" +
            " was given after the cut, and is dropped: when that gateway has opened, or at once for a tenant, give it again with " +
            config::advised({"sequencer limit", {names.first}, std::move(options)}));
    }
    for (const auto& [names, rate] : at_cut_) {
        if (!at_end_.contains(names)) {
            lines.push_back(
                "a limit on '" + base::printable(names.first) + "'" +
                " was removed after the cut, and holds again: `fulmar sequencer status` lists it");
        }
    }
    return lines;
}

}  // namespace fulmar::backup
