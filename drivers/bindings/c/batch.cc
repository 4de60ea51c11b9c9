#include "drivers/bindings/c/batch.h"

#include <utility>

namespace fulmar::c {

const fulmar_batch& Batch::show() {
    std::swap(next_, shown_);
    next_.messages.clear();
    next_.places.clear();
    next_.bytes.clear();
    pointers_.clear();
    shown_.bytes.push_back(0);  // An empty message points somewhere too.
    const std::uint8_t* data = shown_.bytes.data();
    for (fulmar_message& message : shown_.messages) {
        message.data = std::exchange(data, data + message.length);
        message.bookmark = shown_.places.empty() ? nullptr : &shown_.places[pointers_.size()];
        pointers_.push_back(&message);
    }
    return batch_ = {sizeof batch_, pointers_.size(), pointers_.data()};
}

}  // namespace fulmar::c
