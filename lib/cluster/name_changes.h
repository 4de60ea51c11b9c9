/// Renames and removes files, and makes empty ones, one request after the other. Removing a file that is gone
/// succeeds.
/// threads: as StorageTask.  errors: the storage's. The requests after the one that failed are not made.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "archive/storage_task.h"

namespace fulmar::cluster {

class NameChanges final : public archive::StorageTask {
  public:
    NameChanges(archive::StorageHub& hub, std::vector<port::StorageRequest> requests)
        : StorageTask(hub), requests_(std::move(requests)) {}

  private:
    void step() override { next_ == requests_.size() ? finish() : ask(requests_[next_]); }
    void on_answer(port::StorageCompletion& completion) override {
        const bool is_gone = completion.op == port::StorageRequest::Op::kRemove &&
                             completion.code == port::StorageCompletion::Code::kNotFound;
        if (!completion.ok() && !is_gone) {
            return fail(
                archive::storage_error(completion, "cannot change the names in the member's directory"));
        }
        if (completion.op == port::StorageRequest::Op::kCreate) {
            return ask({.op = port::StorageRequest::Op::kClose, .file = completion.file});
        }
        ++next_;
    }

    const std::vector<port::StorageRequest> requests_;
    std::size_t next_ = 0;
};

}  // namespace fulmar::cluster
