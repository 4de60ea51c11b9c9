/// Carries out the requests that concern a directory's names, in the order of their arrival.
///
/// Allocating or freeing a segment's blocks can take a tenth of a second. A worker does that, so that writes
/// to open files go on meanwhile. Only later requests in this queue wait for it.
/// A worker also waits up to ten seconds for a free descriptor, so that a short lack ends no recording or
/// log.
/// threads: one owner, and at most one worker at a time.
#pragma once

#include <optional>

#include "drivers/storage_file/directory.h"
#include "drivers/storage_file/slot.h"
#include "port/job.h"
#include "port/workers.h"

namespace fulmar::drivers {

class NameQueue {
  public:
    struct Answer {
        StorageSlot* slot = nullptr;
        SystemOutcome outcome;
        Directory::OpenFile file;  ///< of kOpen and kCreate
    };

    /// Both outlive the queue, which must be empty by then. Without workers the owner's thread does
    /// everything.
    NameQueue(const Directory& directory, port::Workers* workers)
        : directory_(directory), workers_(workers) {}

    /// A kSyncDirectory only waits for its turn here. The owner carries it out when next() returns it.
    void push(StorageSlot& slot) { waiting_.push(slot); }
    /// Returns the oldest request's answer. There is none while the queue is empty or a worker has the
    /// request.
    [[nodiscard]] std::optional<Answer> next();
    [[nodiscard]] bool is_empty() const { return waiting_.first == nullptr && !job_; }

  private:
    [[nodiscard]] Answer carry_out(StorageSlot& slot);
    [[nodiscard]] Answer carry_out_patiently(StorageSlot& slot);

    const Directory& directory_;
    port::Workers* workers_;
    SlotList waiting_;
    std::optional<port::Job> job_;
    Answer workers_answer_;  ///< belongs to the worker until job_ is done
    int pauses_ = 0;         ///< since a file was last opened; belongs to the worker likewise
};

}  // namespace fulmar::drivers
