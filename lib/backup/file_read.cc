#include "backup/file_read.h"

#include <algorithm>
#include <utility>

namespace fulmar::backup {

FileRead::FileRead(archive::StorageHub& hub, FileEntry file) : FileRead(hub, std::move(file), Sink()) {}

FileRead::FileRead(archive::StorageHub& hub, FileEntry file, Sink sink)
    : StorageTask(hub), file_(std::move(file)), sink_(std::move(sink)), is_listed_(true) {}

FileRead::FileRead(archive::StorageHub& hub, std::string name, std::uint64_t length_max)
    : StorageTask(hub), file_{std::move(name), length_max}, is_listed_(false) {}

void FileRead::step() {
    using Op = port::StorageRequest::Op;
    if (state_ == State::kOpen) {
        return ask({.op = Op::kOpen, .name = file_.name});
    }
    if (state_ == State::kDeliver && !sink_(block_)) {
        return;
    }
    if (offset_ == file_.length) {
        state_ = State::kClose;
        return ask({.op = Op::kClose, .file = handle_});
    }
    state_ = State::kRead;
    block_ = std::span(bytes_).subspan(
        sink_ ? 0 : offset_, std::min<std::uint64_t>(kBlock, file_.length - offset_));
    ask({.op = Op::kRead, .file = handle_, .offset = offset_, .into = block_});
}

void FileRead::on_answer(port::StorageCompletion& completion) {
    if (completion.code == port::StorageCompletion::Code::kNotFound) {
        is_missing_ = true;
        return fail({ErrorCode::kGeneric, file_.name + " is missing: fetch it from a copy of the backup"});
    }
    if (!completion.ok()) {
        return fail(archive::storage_error(completion, "cannot read " + file_.name));
    }
    if (state_ == State::kOpen) {
        return on_opened(completion);
    }
    if (state_ == State::kClose) {
        return is_listed_ && hash() != file_.hash ? fail_changed("its SHA-256 is not the one in its manifest")
                                                  : finish();
    }
    if (completion.value != block_.size()) {
        return fail_changed("it became shorter while it was read");
    }
    sum_.add(block_);
    offset_ += block_.size();
    state_ = sink_ ? State::kDeliver : State::kRead;
}

void FileRead::on_opened(const port::StorageCompletion& completion) {
    if (is_listed_ ? completion.value != file_.length : completion.value > file_.length) {
        return fail_changed("it has " + std::to_string(completion.value) + " bytes, and should have " +
                            (is_listed_ ? "" : "at most ") + std::to_string(file_.length));
    }
    handle_ = completion.file;
    file_.length = completion.value;
    bytes_.resize(sink_ ? std::min<std::uint64_t>(kBlock, file_.length) : file_.length);
    state_ = State::kRead;
}

void FileRead::fail_changed(const std::string& how) {
    fail({ErrorCode::kGeneric,
        file_.name + " has been changed, since " + how + ": fetch it from a copy of the backup"});
}

}  // namespace fulmar::backup
