#include "archive/storage_task.h"

#include <utility>

#include "base/assert.h"
#include "base/plant.h"

namespace fulmar::archive {
namespace {

using Op = port::StorageRequest::Op;

}  // namespace

Error storage_error(const port::StorageCompletion& completion, const std::string& what) {
    const bool full = completion.code == port::StorageCompletion::Code::kNoSpace;
    return {full ? ErrorCode::kStorageSpace : ErrorCode::kGeneric,
        what + ": " +
            (completion.detail.empty() ? std::string(to_string(completion.code)) : completion.detail)};
}

void StorageTask::poll() {
    if (waiting_) {
        submit();
    } else if (!asked_) {
        go_on();
    }
}

void StorageTask::go_on() {
    if (done_) {
        return;
    }
    if (!error_) {
        step();
    } else if (open_.empty()) {
        done_ = true;
    } else {
        ask({.op = port::StorageRequest::Op::kClose, .file = open_.back()});
    }
}

void StorageTask::ask(port::StorageRequest request) {
    FULMAR_ASSERT(!asked_ && !done_, "one request at a time, and none behind the end");
    asked_ = true;
    if (request.op == Op::kOpen && !hub_.trusts_cache()) {
        opening_.emplace();
    }
    waiting_ = std::move(request);
    submit();
}

void StorageTask::open_from_disk(std::string name) {
    opening_.emplace();
    ask({.op = Op::kOpen, .name = std::move(name)});
}

/// Takes the next step of open_from_disk. After the last one, `completion` is the task's answer.
bool StorageTask::is_opening_over(port::StorageCompletion& completion) {
    if (!opening_) {
        return true;
    }
    const port::FileHandle file = completion.file;
    if (completion.op == Op::kOpen) {
        opening_ = completion;
        if (completion.ok()) {
            ask({.op = Op::kSync, .file = file});
        }
    } else if (completion.op != Op::kClose && !completion.ok()) {
        opening_ = {.op = Op::kOpen, .code = completion.code, .detail = completion.detail};
        ask({.op = Op::kClose, .file = file});
    } else if (completion.op == Op::kSync && !FULMAR_PLANTED(kCacheTrusted)) {
        ask({.op = Op::kEvict, .file = file});
    }
    if (!asked_) {
        completion = *std::exchange(opening_, std::nullopt);
    }
    return !asked_;
}

void StorageTask::submit() {
    if (hub_.submit(*this, *waiting_)) {
        waiting_.reset();
    }
}

void StorageTask::fail(Error error) {
    error_ = std::move(error);
    done_ = open_.empty();
}

void StorageTask::note_open(const port::StorageCompletion& completion) {
    if ((completion.op == Op::kOpen || completion.op == Op::kCreate) && completion.ok()) {
        open_.push_back(completion.file);
    } else if (completion.op == Op::kClose) {
        std::erase(open_, completion.file);
    }
}

void StorageTask::on_storage(port::StorageCompletion& completion) {
    asked_ = false;
    note_open(completion);
    if (!error_ && is_opening_over(completion)) {
        on_answer(completion);
    }
    if (!asked_) {
        go_on();
    }
}

}  // namespace fulmar::archive
