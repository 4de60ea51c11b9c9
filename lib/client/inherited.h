/// Keeps a forked child from ending its parent's sessions, threads and files.
/// threads: any.
#pragma once

#include <memory>

#include "base/owning_process.h"
#include "fulmar/client.h"

namespace fulmar::client {

/// Drops the object without running its destructor. The child's exit frees the memory.
template <class T>
void leave_to_parent(std::unique_ptr<T>& object) {
    [[maybe_unused]] const T* left = object.release();
}

/// For the destructor of a public class, whose `core` has a client().
template <class Core>
void leave_if_inherited(std::unique_ptr<Core>& core) {
    if (base::fork_depth > 0 && core != nullptr && core->client().is_inherited()) {
        leave_to_parent(core);
    }
}

}  // namespace fulmar::client
