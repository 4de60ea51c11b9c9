/// The device library's folder of this process, where its telemetry listens. Nobody else removes it when a
/// process was killed.
///
/// Containers may share the parent folder and still know nothing of each other's processes, of which several
/// may even have one id. So each process keeps a lock on its folder, which ends with the process.
/// threads: one.
#pragma once

#include <filesystem>
#include <string>

#include "fulmar/result.h"

namespace fulmar::pmd_glue {

class RuntimeDir {
  public:
    /// Of this process, which the library has made.
    void hold(const std::filesystem::path& path);
    /// Removes those of processes that are gone.
    void remove_stale_neighbours() const;
    /// Idempotent. Another process that uses the same folder keeps it.
    void remove();

  private:
    std::filesystem::path path_;
    int fd_ = -1;
};

/// DPDK cannot write its usual folder on a read-only root, or if another user has made /tmp/dpdk first. This
/// then names a folder of the user's own in /tmp, `spare` or /dev/shm, by a variable of the process, and
/// returns it. Otherwise it returns an empty text. Call it before DPDK starts.
/// errors: kGeneric, no folder can be written.
[[nodiscard]] Result<std::string> choose_runtime_dir(const std::string& spare);

}  // namespace fulmar::pmd_glue
