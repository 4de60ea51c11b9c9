/// Tells the process that owns an object from a forked child, which has only a copy of it.
/// threads: any. Both values change only in a child, which has none of its parent's other threads.
#pragma once

namespace fulmar::base {

/// The number of forks between the program's start and this process. drivers/memory_map counts them.
inline int fork_depth = 0;

class OwningProcess {
  public:
    [[nodiscard]] bool is_ancestor() const { return depth_ != fork_depth; }
    /// This process carries on with the object, as a daemon does after its parent has left.
    void take_over() {
        if (is_ancestor()) [[unlikely]] {
            depth_ = fork_depth;
        }
    }

  private:
    int depth_ = fork_depth;
};

}  // namespace fulmar::base
