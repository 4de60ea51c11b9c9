#include "archive/start_up.h"

#include <algorithm>

namespace fulmar::archive {
namespace {

using Op = port::StorageRequest::Op;
using Code = port::StorageCompletion::Code;

constexpr std::size_t kReadMax = 8 << 20;

}  // namespace

StartUp::StartUp(StorageHub& hub, const RecoveryOptions& recovery, std::size_t catalog_capacity)
    : StorageTask(hub), recovery_options_(recovery), capacity_(catalog_capacity) {}

int StartUp::poll(Instant) {
    const int work = hub().poll(64);
    StorageTask::poll();
    return work;
}

void StartUp::step() {
    switch (state_) {
        // A crash may have left a catalog that was not whole yet.
        case State::kTidying: return ask({.op = Op::kRemove, .name = kCatalogUnfinishedName});
        // A killed process may have left the name of a catalog, a vote file or a snapshot unsynced, or a
        // purge in the catalog. Nothing may be removed or promised because of them before they are durable.
        case State::kSyncing: return ask({.op = Op::kSyncDirectory});
        case State::kOpening: return open_from_disk(kCatalogFileName);
        case State::kCreating: return create();
        case State::kReading: return read();
        case State::kMigrating: return migrate();
        case State::kRecovering: recovery_->poll(); return recovery_->is_done() ? recovered() : void();
    }
}

void StartUp::create() {
    if (!creation_) {
        catalog_ = Catalog::create(capacity_);
        (void)catalog_->take_changes();
        creation_.emplace(hub(), kCatalogFileName, catalog_->bytes());
    }
    creation_->poll();
    if (!creation_->is_done()) {
        return;
    }
    if (creation_->error()) {
        return fail(*creation_->error());
    }
    file_ = creation_->file();
    recover();
}

void StartUp::read() {
    if (read_ < bytes_.size()) {
        return ask({.op = Op::kRead,
            .file = file_,
            .offset = read_,
            .into = std::span(bytes_).subspan(read_, std::min(bytes_.size() - read_, kReadMax))});
    }
    auto catalog = Catalog::open(std::move(bytes_));
    if (!catalog) {
        return fail(catalog.error());
    }
    if (catalog->ring_generation() != 0 && !recovery_options_.replays_ring) {
        return fail({ErrorCode::kGeneric,
            "this is the directory of a cluster's member, and its last commands may be only in member.ring: start "
            "that member and stop it first"});
    }
    catalog_ = *std::move(catalog);
    state_ = State::kMigrating;
}

void StartUp::migrate() {
    if (migration_ == nullptr) {
        migration_ = std::make_unique<MigrationResume>(hub(), file_, *catalog_);
    }
    migration_->poll();
    if (!migration_->is_done()) {
        return;
    }
    if (migration_->error()) {
        return fail(*migration_->error());
    }
    if (!migration_->note().empty()) {
        notes_.push_back(migration_->note());
    }
    recover();
}

void StartUp::recover() {
    for (const std::int64_t id : catalog_->take_over(recovery_options_.now_ms)) {
        notes_.push_back(
            "recording " + std::to_string(id) +
            ": its entry in the catalog has changed since it was sealed, by an archive that keeps "
            "no checksums, an interruption or the disk; it is taken as it is");
    }
    recovery_ = std::make_unique<Recovery>(hub(), *catalog_, recovery_options_);
    state_ = State::kRecovering;
}

void StartUp::recovered() {
    if (recovery_->error()) {
        return fail(*recovery_->error());
    }
    finish();
    notes_.insert(notes_.end(), recovery_->notes().begin(), recovery_->notes().end());
    for (const Damage& damage : recovery_->damages()) {
        if (recovery_->is_extendable(damage.recording_id)) {
            continue;
        }
        if (damaged_.empty() || damaged_.back().id != damage.recording_id) {
            damaged_.push_back({damage.recording_id, recovery_->stop_position(damage.recording_id),
                damage.begin, to_string(damage)});
        }
        damaged_.back().begin = std::min(damaged_.back().begin, damage.begin);
    }
}

void StartUp::fail_to(std::string_view what, const port::StorageCompletion& completion) {
    fail(storage_error(completion, "cannot " + std::string(what) + " " + kCatalogFileName));
}

void StartUp::on_opened(const port::StorageCompletion& completion) {
    if (completion.code == Code::kNotFound) {
        state_ = State::kCreating;
        return;
    }
    if (!completion.ok()) {
        return fail_to("open", completion);
    }
    if (completion.value > kCatalogLengthMax) {
        return fail(
            {ErrorCode::kGeneric, std::string(kCatalogFileName) + " has " + std::to_string(completion.value) +
                                      " bytes: that is not a catalog"});
    }
    file_ = completion.file;
    bytes_.resize(completion.value);
    state_ = State::kReading;
}

void StartUp::on_answer(port::StorageCompletion& completion) {
    if (state_ == State::kTidying) {
        if (!completion.ok() && completion.code != Code::kNotFound) {
            return fail_to("remove what was left beside", completion);
        }
        state_ = State::kSyncing;
    } else if (state_ == State::kOpening) {
        on_opened(completion);
    } else if (!completion.ok()) {
        fail_to(state_ == State::kSyncing ? "sync the directory of" : "read", completion);
    } else if (state_ == State::kSyncing) {
        state_ = State::kOpening;
    } else if (completion.value == 0) {
        bytes_.resize(read_);
    } else {
        read_ += completion.value;
    }
}

}  // namespace fulmar::archive
