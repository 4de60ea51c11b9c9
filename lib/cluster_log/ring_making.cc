#include "cluster_log/ring_making.h"

#include <string>

#include "cluster_log/ring_format.h"

namespace fulmar::cluster {

/// Every ring is a multiple of the shortest. Short writes let the log's own requests pass in between.
RingMaking::RingMaking(archive::StorageHub& hub, std::size_t length)
    : StorageTask(hub), length_(length), zeros_(ring_length(0)) {}

void RingMaking::step() {
    using enum port::StorageRequest::Op;
    if (is_cancelled_ && state_ == State::kWrite) {
        trouble_ = {ErrorCode::kGeneric, "the log was closed"};
        state_ = State::kClose;
    }
    switch (state_) {
        case State::kRemoveOlder:
        case State::kRemove: return ask({.op = kRemove, .name = std::string(kRingFileName)});
        case State::kCreate:
            return ask({.op = kCreate, .length = length_, .name = std::string(kRingFileName)});
        case State::kWrite: return ask({.op = kWrite, .file = file_, .offset = written_, .data = zeros_});
        case State::kSync: return ask({.op = kSync, .file = file_});
        case State::kSyncDirectory: return ask({.op = kSyncDirectory});
        case State::kClose: return ask({.op = kClose, .file = file_});
    }
}

void RingMaking::on_answer(port::StorageCompletion& completion) {
    const bool is_gone =
        state_ == State::kRemoveOlder && completion.code == port::StorageCompletion::Code::kNotFound;
    if (!completion.ok() && state_ == State::kSyncDirectory) {
        // The names of segments are in doubt then, too.
        return fail(archive::storage_error(completion, "cannot sync the directory"));
    }
    if (!completion.ok() && !is_gone && !trouble_) {
        trouble_ = archive::storage_error(completion, "cannot make " + std::string(kRingFileName));
        state_ = State::kClose;
        return file_ == port::FileHandle::kNone ? finish() : void();
    }
    switch (state_) {
        case State::kRemoveOlder: state_ = State::kCreate; return;
        case State::kCreate:
            file_ = completion.file;
            state_ = State::kWrite;
            return;
        case State::kWrite:
            written_ += zeros_.size();
            state_ = written_ < length_ ? State::kWrite : State::kSync;
            return;
        case State::kSync: state_ = State::kSyncDirectory; return;
        case State::kClose: state_ = State::kRemove; return;
        case State::kSyncDirectory:
        case State::kRemove: return finish();
    }
}

}  // namespace fulmar::cluster
