/// Lists the files of a directory.
/// threads: as StorageTask.  errors: the storage's.
#pragma once

#include <utility>
#include <vector>

#include "archive/storage_task.h"

namespace fulmar::archive {

class DirectoryListing final : public StorageTask {
  public:
    /// `failure` is a literal that begins the error. With `syncs`, the listed names are made durable too.
    DirectoryListing(StorageHub& hub, const char* failure, bool syncs = false)
        : StorageTask(hub), failure_(failure), syncs_(syncs) {}

    /// When it is done well: the files, in any order. The caller may move them away.
    [[nodiscard]] std::vector<port::DirectoryEntry>& entries() { return entries_; }

  private:
    using Op = port::StorageRequest::Op;

    void step() override { ask({.op = Op::kList}); }
    void on_answer(port::StorageCompletion& completion) override {
        if (!completion.ok()) {
            return fail(storage_error(completion, failure_));
        }
        if (completion.op == Op::kList) {
            entries_ = std::move(completion.entries);
            if (syncs_) {
                return ask({.op = Op::kSyncDirectory});
            }
        }
        finish();
    }

    const char* const failure_;
    const bool syncs_;
    std::vector<port::DirectoryEntry> entries_;
};

}  // namespace fulmar::archive
