#include "backup/restore_room.h"

#include <algorithm>

#include "base/assert.h"
#include "base/units.h"
#include "cluster/snapshot_file.h"

namespace fulmar::backup {
namespace {

using RoomOp = port::StorageRequest::Op;

}  // namespace

void RoomCheck::step() {
    ask({.op = is_listed_ ? RoomOp::kFreeSpace : RoomOp::kList});
}

void RoomCheck::on_answer(port::StorageCompletion& completion) {
    if (!completion.ok()) {
        return fail(archive::storage_error(completion, "cannot look at the directory"));
    }
    if (!std::exchange(is_listed_, true)) {
        return take_listing(completion.entries);
    }
    if (length_ > leftover_length_ && length_ - leftover_length_ > completion.value) {
        return fail({ErrorCode::kStorageSpace, "its disk has room for " +
                                                   base::size_text(completion.value + leftover_length_) +
                                                   ", and the restore needs " + base::size_text(length_) +
                                                   ": make room, or keep less of the log with --from"});
    }
    finish();
}

void RoomCheck::take_listing(const std::vector<port::DirectoryEntry>& entries) {
    for (const port::DirectoryEntry& entry : entries) {
        if (entry.name == cluster::kUnfinishedRestoreName) {
            is_marked_ = true;
        } else if (entry.name != lock_name_) {
            leftovers_.push_back(entry.name);
            leftover_length_ += entry.length;
        }
    }
    std::ranges::sort(leftovers_);
    if (!is_marked_ && !leftovers_.empty()) {
        fail({ErrorCode::kGeneric,
            "it is not empty, since it holds " + leftovers_.front() + ": name an empty or a new directory"});
    }
}

RoomChange::RoomChange(archive::StorageHub& hub, const RoomCheck& check) : StorageTask(hub) {
    FULMAR_ASSERT(check.is_done() && (check.is_marked() || check.leftovers().empty()),
        "only the files of an unfinished restore are removed");
    if (!check.is_marked()) {
        requests_.push_back({.op = RoomOp::kCreate, .name = std::string(cluster::kUnfinishedRestoreName)});
        requests_.push_back({.op = RoomOp::kClose});
    }
    for (const std::string& name : check.leftovers()) {
        requests_.push_back({.op = RoomOp::kRemove, .name = name});
    }
    requests_.push_back({.op = RoomOp::kSyncDirectory});
}

RoomChange::RoomChange(archive::StorageHub& hub)
    : StorageTask(hub),
      requests_{{.op = RoomOp::kSyncDirectory},
          {.op = RoomOp::kRemove, .name = std::string(cluster::kUnfinishedRestoreName)},
          {.op = RoomOp::kSyncDirectory}} {}

void RoomChange::step() {
    next_ == requests_.size() ? finish() : ask(requests_[next_]);
}

void RoomChange::on_answer(port::StorageCompletion& completion) {
    if (!completion.ok()) {
        return fail(archive::storage_error(completion, "cannot change the directory"));
    }
    ++next_;
    if (completion.op == RoomOp::kCreate) {
        requests_[next_].file = completion.file;
    }
}

}  // namespace fulmar::backup
