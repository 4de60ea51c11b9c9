#include "cluster/snapshot_output.h"

#include <algorithm>
#include <utility>

namespace fulmar::cluster {

using Op = port::StorageRequest::Op;
using Code = port::StorageCompletion::Code;

void SnapshotOutput::write(std::span<const std::byte> bytes) {
    if (!failure_) {
        coming_.append_range(bytes);
    }
}

void SnapshotOutput::abandon(Error error) {
    coming_.clear();
    if (!failure_) {
        failure_ = std::move(error);
    }
}

void SnapshotOutput::step() {
    if (failure_) {
        state_ = file_ == port::FileHandle::kNone ? State::kRemove : State::kClose;
    }
    switch (state_) {
        case State::kRemoveOlder: return ask({.op = Op::kRemove, .name = name_});
        case State::kCreate: return ask({.op = Op::kCreate, .name = name_});
        case State::kWrite: return write_next();
        case State::kSyncPart:
        case State::kSync: return ask({.op = Op::kSync, .file = file_});
        case State::kClose: return ask({.op = Op::kClose, .file = file_});
        case State::kRemove: return ask({.op = Op::kRemove, .name = name_});
    }
}

void SnapshotOutput::write_next() {
    if (left_.empty()) {
        writing_.clear();
        writing_.swap(coming_);
        left_ = writing_;
    }
    if (!left_.empty()) {
        part_ = std::min<std::uint64_t>({left_.size(), kWriteMax, synced_ + kUnsyncedMax - written_});
        ask({.op = Op::kWrite, .file = file_, .offset = written_, .data = left_.first(part_)});
    } else if (is_ended_) {
        state_ = State::kSync;
        step();
    }
}

void SnapshotOutput::on_answer(port::StorageCompletion& completion) {
    const bool is_gone = state_ == State::kRemoveOlder && completion.code == Code::kNotFound;
    if (!completion.ok() && !is_gone) {
        abandon(archive::storage_error(completion, "cannot write a snapshot"));
    }
    switch (state_) {
        case State::kRemoveOlder: state_ = State::kCreate; return;
        case State::kCreate:
            file_ = completion.ok() ? completion.file : port::FileHandle::kNone;
            state_ = State::kWrite;
            return;
        case State::kWrite:
            written_ += completion.ok() ? part_ : 0;
            left_ = left_.subspan(part_);
            state_ = written_ - synced_ >= kUnsyncedMax ? State::kSyncPart : state_;
            return;
        case State::kSyncPart:
            synced_ = written_;
            state_ = State::kWrite;
            return;
        case State::kSync: state_ = State::kClose; return;
        case State::kClose: file_ = port::FileHandle::kNone; return failure_ ? void() : finish();
        case State::kRemove: return fail(failure_.value_or(Error{}));
    }
}

}  // namespace fulmar::cluster
