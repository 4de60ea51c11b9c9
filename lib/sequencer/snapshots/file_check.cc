#include "sequencer/snapshots/file_check.h"

#include <algorithm>
#include <span>

namespace fulmar::sequencer {

void FileCheck::step() {
    if (next_ == Op::kOpen) {
        ask({.op = Op::kOpen, .name = name_});
    } else if (next_ == Op::kRead) {
        ask({.op = Op::kRead, .file = file_, .offset = checksum_.length(), .into = bytes_});
    } else {
        ask({.op = Op::kClose, .file = file_});
    }
}

void FileCheck::on_answer(port::StorageCompletion& completion) {
    if (!completion.ok()) {
        return fail(archive::storage_error(completion, "cannot read " + name_));
    }
    if (next_ == Op::kOpen) {
        file_ = completion.file;
        bytes_.resize(std::min<std::uint64_t>(kReadLength, completion.value + 1));
        next_ = Op::kRead;
    } else if (next_ == Op::kRead) {
        checksum_.add(std::span(bytes_).first(completion.value));
        next_ = completion.value < bytes_.size() ? Op::kClose : Op::kRead;
    } else {
        finish();
    }
}

}  // namespace fulmar::sequencer
