/// Reads a file from front to back, a block at a time, and adds its bytes to a checksum of the type `Sum`.
/// threads: as StorageTask.  errors: one line that names the file.
#pragma once

#include <algorithm>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "archive/storage_task.h"

namespace fulmar::archive {

template <class Sum>
class FileReader : public StorageTask {
  public:
    /// Takes the next bytes. If it returns false, the same bytes come again in a later poll.
    using Sink = std::function<bool(std::span<const std::byte> bytes)>;
    /// The sink of a caller that wants only the checksum.
    static bool discard(std::span<const std::byte> /*bytes*/) { return true; }

    /// When it is done well and has no sink: the content. The caller may move it away.
    [[nodiscard]] std::vector<std::byte>& bytes() { return bytes_; }
    [[nodiscard]] std::uint64_t length_read() const { return offset_; }
    [[nodiscard]] auto hash() const { return sum_.value(); }

  protected:
    using Op = port::StorageRequest::Op;

    /// With a sink it holds one block in memory, and without one the whole file.
    FileReader(StorageHub& hub, std::string name, std::uint64_t block_length, Sink sink)
        : StorageTask(hub), name_(std::move(name)), block_length_(block_length), sink_(std::move(sink)) {}
    ~FileReader() = default;

    void on_answer(port::StorageCompletion& completion) override {
        if (!completion.ok()) {
            fail(storage_error(completion, "cannot read " + name_));
        } else if (completion.op == Op::kOpen) {
            handle_ = completion.file;
            length_ = completion.value;
            bytes_.resize(sink_ ? std::min(block_length_, length_) : length_);
        } else if (completion.op == Op::kClose) {
            finish();
        } else if (completion.value != block_.size()) {
            fail({ErrorCode::kGeneric, name_ + " became shorter while it was read"});
        } else {
            sum_.add(block_);
            offset_ += block_.size();
        }
    }

  private:
    void step() final {
        if (handle_ == port::FileHandle::kNone) {
            return ask({.op = Op::kOpen, .name = name_});
        }
        if (sink_ && !block_.empty() && !sink_(block_)) {
            return;
        }
        if (offset_ == length_) {
            return ask({.op = Op::kClose, .file = handle_});
        }
        block_ = std::span(bytes_).subspan(sink_ ? 0 : offset_, std::min(block_length_, length_ - offset_));
        ask({.op = Op::kRead, .file = handle_, .offset = offset_, .into = block_});
    }

    const std::string name_;
    const std::uint64_t block_length_;
    const Sink sink_;
    port::FileHandle handle_ = port::FileHandle::kNone;
    std::uint64_t length_ = 0;
    std::uint64_t offset_ = 0;
    std::vector<std::byte> bytes_;
    std::span<std::byte> block_;  // what is being read or delivered
    Sum sum_;
};

}  // namespace fulmar::archive
