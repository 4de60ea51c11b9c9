#include "backup/new_file.h"

#include <algorithm>
#include <utility>

namespace fulmar::backup {

NewFile::NewFile(archive::StorageHub& hub, std::string temporary, std::uint64_t length, IfExists if_exists)
    : StorageTask(hub), temporary_(std::move(temporary)), length_(length), if_exists_(if_exists) {}

bool NewFile::append(std::span<const std::byte> bytes) {
    if (gathered_.size() >= kWriteLength) {
        return false;
    }
    gathered_.append_range(bytes);
    return true;
}

void NewFile::complete(std::string name, std::span<const std::byte> rest) {
    name_ = std::move(name);
    rest_ = rest;
}

void NewFile::abandon() {
    is_abandoned_ = name_.empty();
}

void NewFile::step() {
    using Op = port::StorageRequest::Op;
    switch (state_) {
        case State::kClear:
        case State::kDropCopy:
        case State::kDiscard: return ask({.op = Op::kRemove, .name = temporary_});
        case State::kCreate: return ask({.op = Op::kCreate, .length = length_, .name = temporary_});
        case State::kWrite: return write_next();
        case State::kFlush:
            return ask(
                {.op = Op::kSync, .file = handle_, .length = offset_ - std::exchange(flushed_, offset_)});
        case State::kSync: return ask({.op = Op::kSync, .file = handle_});
        // Nobody reads it soon. The next file can use its cached pages, and pushes out no others.
        case State::kEvict: return ask({.op = Op::kEvict, .file = handle_});
        case State::kClose:
        case State::kDiscardClose:
            return ask({.op = Op::kClose, .file = std::exchange(handle_, port::FileHandle::kNone)});
        case State::kRename: return ask({.op = Op::kRename, .name = temporary_, .new_name = name_});
        case State::kReplace: return ask({.op = Op::kReplace, .name = temporary_, .new_name = name_});
        case State::kSyncDirectory: return ask({.op = Op::kSyncDirectory});
    }
}

void NewFile::write_next() {
    if (is_abandoned_ || (!name_.empty() && left_.empty() && gathered_.empty() && rest_.empty())) {
        state_ = is_abandoned_ ? State::kDiscardClose : State::kSync;
        return;
    }
    if (left_.empty()) {
        if (name_.empty() && gathered_.size() < kWriteLength) {
            return;
        }
        writing_.clear();
        writing_.swap(gathered_);
        left_ = writing_.empty() ? std::exchange(rest_, {}) : writing_;
    }
    const auto bytes = left_.first(std::min<std::uint64_t>(left_.size(), flushed_ + kWriteLength - offset_));
    left_ = left_.subspan(bytes.size());
    ask({.op = port::StorageRequest::Op::kWrite, .file = handle_, .offset = offset_, .data = bytes});
    offset_ += bytes.size();
}

void NewFile::on_answer(port::StorageCompletion& completion) {
    if (state_ == State::kDiscard && failure_) {
        return fail(*failure_);
    }
    if (state_ == State::kDiscard || (state_ == State::kSyncDirectory && completion.ok())) {
        return finish();
    }
    state_ = state_after(completion);
}

NewFile::State NewFile::state_after(const port::StorageCompletion& completion) {
    using Code = port::StorageCompletion::Code;
    if (state_ == State::kRename && completion.code == Code::kExists) {
        has_existed_ = true;
        return if_exists_ == IfExists::kKeep ? State::kDropCopy : State::kReplace;
    }
    const bool may_fail = state_ == State::kClear || state_ == State::kEvict || state_ == State::kReplace ||
                          state_ == State::kDropCopy || state_ == State::kDiscardClose;
    if (!completion.ok() && !may_fail) {
        failure_ = archive::storage_error(completion, "cannot write " + (name_.empty() ? temporary_ : name_));
        if (failure_->code == ErrorCode::kStorageSpace) {
            failure_->message +=
                ": make room on the backup's disk, for example with `fulmar backup prune DIR --keep TIME`";
        }
        return handle_ == port::FileHandle::kNone ? State::kDiscard : State::kDiscardClose;
    }
    switch (state_) {
        case State::kClear: return State::kCreate;
        case State::kCreate: handle_ = completion.file; return State::kWrite;
        case State::kWrite: return offset_ - flushed_ < kWriteLength ? State::kWrite : State::kFlush;
        case State::kFlush: return State::kWrite;
        case State::kSync: return State::kEvict;
        case State::kEvict: return State::kClose;
        case State::kClose: return State::kRename;
        case State::kReplace: return completion.ok() ? State::kSyncDirectory : State::kDropCopy;
        case State::kRename:
        case State::kDropCopy:
        case State::kSyncDirectory: return State::kSyncDirectory;
        case State::kDiscardClose:
        case State::kDiscard: break;
    }
    return State::kDiscard;
}

}  // namespace fulmar::backup
