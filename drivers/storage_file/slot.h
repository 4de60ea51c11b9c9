/// A request on its way to the writer thread, and its completion on its way back.
/// threads: whoever holds the pointer owns the slot.
#pragma once

#include "port/storage.h"
#include "ring/slot_ring.h"

namespace fulmar::drivers {

struct StorageSlot {
    port::StorageRequest request;
    port::StorageCompletion completion;
    StorageSlot* next = nullptr;  ///< the writer's, in one of its lists
};

/// A queue of slots that takes no memory.
struct SlotList {
    StorageSlot* first = nullptr;
    StorageSlot* last = nullptr;

    void push(StorageSlot& slot) {
        slot.next = nullptr;
        (first == nullptr ? first : last->next) = &slot;
        last = &slot;
    }
    /// The list must not be empty.
    StorageSlot& pop() {
        StorageSlot& slot = *first;
        first = slot.next;
        return slot;
    }
};

using SlotRing = ring::SpscSlotRing<StorageSlot*>;

}  // namespace fulmar::drivers
