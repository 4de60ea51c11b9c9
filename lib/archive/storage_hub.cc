#include "archive/storage_hub.h"

namespace fulmar::archive {

bool StorageHub::submit(StorageUser& user, port::StorageRequest& request) {
    if (free_.empty()) {
        free_.push_back(slots_.size());
        slots_.emplace_back();
    }
    const std::uint64_t index = free_.back();
    const std::uint64_t token = request.token;
    request.token = index;
    if (!storage_.submit(request)) {
        request.token = token;
        return false;
    }
    free_.pop_back();
    slots_[index] = {&user, token};
    return true;
}

int StorageHub::poll(int limit) {
    using enum port::StorageCompletion::Code;
    const int count = storage_.poll(completions_, limit);
    for (port::StorageCompletion& completion : completions_) {
        const std::uint64_t index = completion.token;
        const Slot slot = slots_[index];
        slots_[index] = {};
        free_.push_back(index);
        completion.token = slot.token;
        if (completion.code == kIo || completion.code == kNoSpace) {
            ++disk_failures_;
        }
        slot.user->on_storage(completion);
    }
    return count;
}

}  // namespace fulmar::archive
