/// A backup's directory, opened and with its manifests read. threads: one.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apps/fulmar/archive_storage.h"
#include "backup/catalog_load.h"

namespace fulmar::cli {

class BackupDirectory {
  public:
    enum class Access : std::uint8_t {
        kRead,    ///< It also takes the pruned files that are still there.
        kExport,  ///< It is like kRead, but does without the applications' rules.
        kVerify,  ///< It is like kRead, but reads the disk and not the cache.
        kPlan,    ///< It only reads, and sees what kChange sees.
        kChange,
        kFill,  ///< It may also be empty.
    };

    /// Shows its progress if there are many manifests. A broken chain is no error here: see fault().
    /// errors: the directory cannot be read, or holds no backup.
    [[nodiscard]] static Result<BackupDirectory> open(
        const std::string& dir, Access access = Access::kRead, std::uint64_t first_manifest = 1);

    [[nodiscard]] ArchiveStorage& storage() { return storage_; }
    /// If there is a fault, it has the manifests before it.
    [[nodiscard]] backup::Catalog& catalog() { return load_->catalog(); }
    [[nodiscard]] const std::optional<Error>& fault() const { return load_->error(); }
    [[nodiscard]] backup::CatalogLoad& load() { return *load_; }

    /// Looks at a file without reading it.  errors: it is missing, or has another length than its manifest
    /// says.
    [[nodiscard]] Status check_presence(const backup::FileEntry& file) const;
    /// errors: those of check_presence() for the first file that has one, and is not pruned.
    [[nodiscard]] Status check_all_present() const;

    /// Makes sure that the directory has the reserve by which `prune` works on a full disk, if there is room.
    void keep_reserve();

  private:
    void read_manifests(const backup::LoadOptions& options);

    BackupDirectory(std::string dir, ArchiveStorage storage)
        : dir_(std::move(dir)), storage_(std::move(storage)) {}

    std::string dir_;
    ArchiveStorage storage_;
    std::unique_ptr<backup::CatalogLoad> load_;
};

/// Polls `job` and its storage until it is done, and calls `each_turn` in between. It sleeps while the disk
/// works.
template <class Job, class EachTurn>
void run_backup_job(ArchiveStorage& storage, Job& job, EachTurn&& each_turn) {
    constexpr int kCompletionsMax = 64;
    while (!job.is_done()) {
        job.poll();
        storage.idle(storage.hub().poll(kCompletionsMax));
        each_turn();
    }
}

}  // namespace fulmar::cli
