/// Gives the unused end of a stopped recording's last segment back to the file system. The file keeps its
/// length and its content. A failure changes nothing.
/// threads: as StorageTask.
#pragma once

#include <cstdint>

#include "archive/segment.h"
#include "archive/storage_task.h"

namespace fulmar::archive {

class TailRelease final : public StorageTask {
  public:
    /// The recording's stop position is durable.
    TailRelease(StorageHub& hub, const Recording& recording)
        : StorageTask(hub),
          id_(recording.id),
          base_(segment_base(recording.start_position, recording.stop_position, recording.term_buffer_length,
              recording.segment_file_length)),
          used_(static_cast<std::uint64_t>(recording.stop_position - base_)),
          length_(static_cast<std::uint64_t>(recording.segment_file_length)) {}

  private:
    using Op = port::StorageRequest::Op;

    void step() override { ask({.op = Op::kOpen, .name = segment_name(id_, base_)}); }
    void on_answer(port::StorageCompletion& completion) override {
        if (completion.op == Op::kOpen && completion.ok()) {
            ask({.op = Op::kZero,
                .frees_blocks = true,
                .file = completion.file,
                .offset = used_,
                .length = length_ - used_});
        } else if (completion.op == Op::kZero) {
            ask({.op = Op::kClose, .file = completion.file});
        } else {
            finish();
        }
    }

    const std::int64_t id_;
    const std::int64_t base_;
    const std::uint64_t used_;
    const std::uint64_t length_;
};

}  // namespace fulmar::archive
