#include "backup/restore.h"

#include <algorithm>
#include <utility>

#include "backup/restore_room.h"
#include "cluster/snapshot_file.h"
#include "cluster/snapshot_output.h"
#include "cluster_log/log_opening.h"

namespace fulmar::backup {

struct Restore::Directory {
    Target target;
    std::unique_ptr<RoomCheck> check{};
    std::unique_ptr<RoomChange> change{};
    std::unique_ptr<cluster::LogOpening> opening{};
    std::unique_ptr<cluster::LogStore> store{};
    std::int64_t appended = 0;
    std::unique_ptr<cluster::SnapshotOutput> output{};

    [[nodiscard]] Unexpected<Error> failure(const Error& error) const {
        // The parts that write give the advice for a running member.
        if (error.code == ErrorCode::kStorageSpace && change != nullptr) {
            return fail(error.code,
                "cannot restore into " + target.name +
                    ": its disk is full: make room or keep less of the log with --from, and run the restore again");
        }
        return fail(error.code, "cannot restore into " + target.name + ": " + error.message);
    }
};

namespace {

Result<archive::SegmentShape> shape_of_log(const ClusterFacts& cluster) {
    archive::Recording log;
    log.initial_term_id = cluster::kLogInitialTermId;
    log.segment_file_length = cluster.segment_length;
    log.term_buffer_length = cluster.term_length;
    log.mtu_length = cluster.mtu;
    log.stream_id = cluster.stream_id;
    log.start_position = log.stop_position = 0;
    auto shape = archive::SegmentShape::of(log);
    if (!shape) {
        return fail(
            ErrorCode::kGeneric, "the backup's manifests describe no valid log: " + shape.error().message);
    }
    return shape;
}

cluster::LogOpening::Subject new_log(
    const RestorePlan& plan, const raft::DiskId& disk, std::int64_t time_ns) {
    cluster::LogOpening::Subject subject;
    subject.options.stream_id = plan.cluster.stream_id;
    subject.options.term_length = plan.cluster.term_length;
    subject.options.mtu = plan.cluster.mtu;
    subject.options.segment_length = plan.cluster.segment_length;
    subject.begin.position = plan.begin.position;
    subject.begin.term = plan.begin.position == 0 ? 0 : plan.member_snapshots.front().term;
    subject.fresh_disk = disk;
    subject.epoch_ms = time_ns / 1'000'000;
    return subject;
}

}  // namespace

std::uint64_t room_for(const RestorePlan& plan) {
    constexpr std::uint64_t kCatalogAndSmallFiles = std::uint64_t{2} << 20;
    // The last segment is allocated whole, and another one is prepared after it.
    return plan.length() + kCatalogAndSmallFiles +
           2 * static_cast<std::uint64_t>(std::max(plan.cluster.segment_length, 0));
}

Restore::Restore(archive::StorageHub& backup, const Catalog& catalog, RestorePlan plan, Options options)
    : backup_(backup), catalog_(catalog), plan_(std::move(plan)), options_(std::move(options)) {
    if (const Status prepared = prepare(); !prepared) {
        error_ = prepared.error();
        phase_ = Phase::kDone;
    }
}

Restore::~Restore() = default;

Status Restore::prepare() {
    FULMAR_TRY(shape, shape_of_log(plan_.cluster));
    std::vector<raft::Member> members;
    for (const Target& target : options_.targets) {
        members.push_back({.id = target.id, .disk = options_.names_disks ? target.disk : raft::DiskId{}});
        directories_.push_back({.target = target,
            .check = std::make_unique<RoomCheck>(*target.hub, options_.lock_name, room_for(plan_)),
            .appended = plan_.begin.position});
    }
    const cluster::BranchPlan tail = plan_tail(plan_, options_.draw, std::move(members));
    term_ = tail.term;
    FULMAR_TRY(frames, cluster::branch_frames(shape, plan_.cut.place.position, tail));
    tail_ = std::move(frames);
    blocks_ = std::make_unique<RestoreBlocks>(shape, plan_.begin.position);
    for (const ApplicationSnapshot& snapshot : plan_.application_snapshots) {
        copies_.push_back({snapshot.file, snapshot.kept.file_name()});
    }
    for (const MemberSnapshot& snapshot : plan_.member_snapshots) {
        copies_.push_back({snapshot.file, cluster::snapshot_name(snapshot.place.position)});
    }
    return Done{};
}

void Restore::poll(Instant now) {
    if (const Status advanced = advance(now); !advanced) {
        error_ = advanced.error();
        phase_ = Phase::kDone;
    }
}

Status Restore::advance(Instant now) {
    switch (phase_) {
        case Phase::kCheck: return check_rooms(now);
        case Phase::kMark: return mark_rooms(now);
        case Phase::kOpen: return open_logs(now);
        case Phase::kLog: FULMAR_TRY_VOID(read_log()); return write_logs(now);
        case Phase::kCloseLog: return close_logs(now);
        case Phase::kFiles: return copy_file(now);
        case Phase::kUnmark: return unmark_rooms(now);
        case Phase::kDone: break;
    }
    return Done{};
}

template <class Task>
Result<bool> Restore::poll_all(std::unique_ptr<Task> Directory::*task, Instant now) {
    bool are_done = true;
    for (Directory& directory : directories_) {
        Task& each = *(directory.*task);
        if constexpr (requires { each.poll(); }) {
            each.poll();
        } else {
            each.poll(now);
        }
        if (each.is_done() && each.error()) {
            return directory.failure(*each.error());
        }
        are_done = are_done && each.is_done();
    }
    return are_done;
}

// ---- the directories

Status Restore::check_rooms(Instant now) {
    FULMAR_TRY(are_done, poll_all(&Directory::check, now));
    if (are_done) {
        for (Directory& directory : directories_) {
            directory.change = std::make_unique<RoomChange>(*directory.target.hub, *directory.check);
        }
        phase_ = Phase::kMark;
    }
    return Done{};
}

Status Restore::mark_rooms(Instant now) {
    FULMAR_TRY(are_done, poll_all(&Directory::change, now));
    if (are_done) {
        for (Directory& directory : directories_) {
            directory.opening = std::make_unique<cluster::LogOpening>(
                *directory.target.hub, new_log(plan_, directory.target.disk, options_.draw.time_ns));
        }
        phase_ = Phase::kOpen;
    }
    return Done{};
}

Status Restore::unmark_rooms(Instant now) {
    FULMAR_TRY(are_done, poll_all(&Directory::change, now));
    phase_ = are_done ? Phase::kDone : phase_;
    return Done{};
}

// ---- the log

Status Restore::open_logs(Instant now) {
    FULMAR_TRY(are_done, poll_all(&Directory::opening, now));
    if (are_done) {
        for (Directory& directory : directories_) {
            directory.store = directory.opening->take_store();
            directory.store->begin();
        }
        reader_ =
            std::make_unique<BackupReader>(backup_, catalog_, plan_.begin.position, plan_.cut.place.position);
        phase_ = Phase::kLog;
    }
    return Done{};
}

Status Restore::read_log() {
    reader_->poll();
    while (blocks_->has_room()) {
        const auto message = reader_->next();
        if (!message) {
            break;
        }
        FULMAR_TRY_VOID(blocks_->add(message->frames));
    }
    if (reader_->error()) {
        return fail(reader_->error()->code, reader_->error()->message + kLessLogAdvice);
    }
    if (!reader_->is_done() || tail_.empty()) {
        return Done{};
    }
    if (blocks_->end() != plan_.cut.place.position) {
        return fail(ErrorCode::kGeneric,
            "the backup's log does not fit the positions in its manifests: run `fulmar backup verify`");
    }
    for (const std::vector<std::byte>& frames : std::exchange(tail_, {})) {
        FULMAR_TRY_VOID(blocks_->add(frames));
    }
    blocks_->flush();
    return Done{};
}

Status Restore::write_logs(Instant now) {
    std::int64_t written = blocks_->end();
    for (Directory& directory : directories_) {
        cluster::LogStore& store = *directory.store;
        for (auto block = blocks_->block_at(directory.appended); !block.empty() && store.append(block);
             block = blocks_->block_at(directory.appended)) {
            directory.appended += std::ssize(block);
        }
        (void)store.poll(now);
        if (store.error()) {
            return directory.failure(*store.error());
        }
        written = std::min(written, store.written());
    }
    blocks_->release(written);
    if (tail_.empty() && written == blocks_->end()) {
        for (Directory& directory : directories_) {
            directory.store->stop();
        }
        phase_ = Phase::kCloseLog;
    }
    return Done{};
}

Status Restore::close_logs(Instant now) {
    bool are_closed = true;
    for (Directory& directory : directories_) {
        cluster::LogStore& store = *directory.store;
        (void)store.poll(now);
        if (store.error()) {
            return directory.failure(*store.error());
        }
        if (store.is_still()) {
            store.close();
        }
        are_closed = are_closed && store.is_closed();
    }
    if (are_closed) {
        begin_next_file();
    }
    return Done{};
}

// ---- snapshots

void Restore::begin_next_file() {
    if (copies_.empty()) {
        for (Directory& directory : directories_) {
            directory.change = std::make_unique<RoomChange>(*directory.target.hub);
        }
        phase_ = Phase::kUnmark;
        return;
    }
    for (Directory& directory : directories_) {
        directory.output =
            std::make_unique<cluster::SnapshotOutput>(*directory.target.hub, copies_.back().name);
    }
    file_ = std::make_unique<FileRead>(backup_, copies_.back().source,
        [this](std::span<const std::byte> bytes) { return write_to_files(bytes); });
    phase_ = Phase::kFiles;
}

bool Restore::write_to_files(std::span<const std::byte> bytes) {
    if (!std::ranges::all_of(directories_, [](const Directory& each) { return each.output->has_room(); })) {
        return false;
    }
    for (Directory& directory : directories_) {
        directory.output->write(bytes);
    }
    files_copied_ += bytes.size();
    return true;
}

Status Restore::copy_file(Instant now) {
    file_->poll();
    if (file_->is_done()) {
        if (const auto& error = file_->error()) {
            return fail(
                error->code, error->message + ", or do without it by --skip " + copies_.back().source.name);
        }
        for (Directory& directory : directories_) {
            directory.output->end();
        }
    }
    FULMAR_TRY(are_done, poll_all(&Directory::output, now));
    if (are_done) {
        copies_.pop_back();
        begin_next_file();
    }
    return Done{};
}

std::uint64_t Restore::length_copied() const {
    return files_copied_ +
           (reader_ == nullptr ? 0 : static_cast<std::uint64_t>(reader_->position() - plan_.begin.position));
}

}  // namespace fulmar::backup
