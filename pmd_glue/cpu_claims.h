/// Keeps two drivers from choosing the same processor.
///
/// A claim is a lock on the processor's folder in sysfs. Any user may take it, it leaves no file, and it ends
/// with its process. A network namespace that mounts its own sysfs has its own locks.
///
/// threads: one.
#pragma once

#include <map>
#include <string>
#include <utility>

namespace fulmar::pmd_glue {

class CpuClaims {
  public:
    /// `root` has /sys; tests have their own.
    explicit CpuClaims(std::string root = "") : root_(std::move(root)) {}
    ~CpuClaims() { release(); }
    CpuClaims(CpuClaims&& other) noexcept
        : root_(std::move(other.root_)), locks_(std::exchange(other.locks_, {})) {}
    CpuClaims& operator=(CpuClaims&& other) noexcept;

    /// False: somebody else has it. True also where the system has no such folder, or no locks.
    [[nodiscard]] bool take(int cpu);
    /// Somebody else has it.
    [[nodiscard]] bool is_taken(int cpu) const;
    void release();

  private:
    [[nodiscard]] int open_folder(int cpu) const;

    std::string root_;
    std::map<int, int> locks_;  ///< file descriptors, by processor
};

}  // namespace fulmar::pmd_glue
