/// The device library's folder of this process, where its telemetry listens. Nobody else removes it when a
/// process was killed.
///
/// Containers may share the parent folder and still know nothing of each other's processes, of which several
/// may even have one id. So each process keeps a lock on its folder, which ends with the process.
/// threads: one.
#pragma once

#include <filesystem>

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

/// Users without a runtime folder all get /tmp/dpdk, which only the first of them may enter. This names
/// another place then, by a variable of the process. Call it before DPDK starts.
void avoid_other_users_runtime_dir();

}  // namespace fulmar::pmd_glue
