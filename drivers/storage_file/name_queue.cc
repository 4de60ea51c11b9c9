#include "drivers/storage_file/name_queue.h"

#include <chrono>
#include <thread>
#include <utility>

namespace fulmar::drivers {
namespace {

/// A short file is made in less time than its way to a worker and back takes. The length of a file that is to
/// be removed is not known.
bool may_take_long(const port::StorageRequest& request) {
    using enum port::StorageRequest::Op;
    constexpr std::uint64_t kShortFileMax = std::uint64_t{256} * 1024;
    return request.op == kRemove || (request.op == kCreate && request.length > kShortFileMax);
}

}  // namespace

std::optional<NameQueue::Answer> NameQueue::next() {
    if (job_) {
        if (!job_->is_done()) {
            return std::nullopt;
        }
        job_.reset();
        return std::move(workers_answer_);
    }
    if (waiting_.first == nullptr) {
        return std::nullopt;
    }
    StorageSlot& slot = waiting_.pop();
    if (workers_ == nullptr || !may_take_long(slot.request)) {
        Answer answer = carry_out(slot);
        if (workers_ == nullptr || !answer.outcome.lacks_descriptor) {
            return answer;
        }
    }
    job_.emplace(*workers_, [this, &slot] { workers_answer_ = carry_out_patiently(slot); });
    return std::nullopt;
}

/// All requests share the pauses, so they fail immediately once a shortage has used them up.
NameQueue::Answer NameQueue::carry_out_patiently(StorageSlot& slot) {
    constexpr std::chrono::milliseconds kPause(20);
    constexpr int kPausesMax = 500;
    Answer answer = carry_out(slot);
    while (answer.outcome.lacks_descriptor && pauses_ < kPausesMax) {
        ++pauses_;
        std::this_thread::sleep_for(kPause);
        answer = carry_out(slot);
    }
    return answer;
}

NameQueue::Answer NameQueue::carry_out(StorageSlot& slot) {
    using enum port::StorageRequest::Op;
    const port::StorageRequest& request = slot.request;
    Answer answer{.slot = &slot};
    switch (request.op) {
        case kOpen: answer.outcome = directory_.open_file(request.name, answer.file); break;
        case kCreate:
            answer.outcome = directory_.create_file(request.name, request.length, answer.file);
            break;
        case kRename: answer.outcome = directory_.rename(request.name, request.new_name); break;
        case kReplace: answer.outcome = directory_.replace(request.name, request.new_name); break;
        case kRemove: answer.outcome = directory_.remove(request.name); break;
        case kList: answer.outcome = directory_.list(slot.completion.entries); break;
        case kFreeSpace: answer.outcome = directory_.free_space(slot.completion.value); break;
        default: break;
    }
    if (answer.file.fd >= 0) {
        pauses_ = 0;
    }
    return answer;
}

}  // namespace fulmar::drivers
