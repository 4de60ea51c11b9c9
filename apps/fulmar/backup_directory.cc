#include "apps/fulmar/backup_directory.h"

#include <filesystem>
#include <system_error>

#include "apps/fulmar/backup_verbs.h"
#include "apps/fulmar/work_progress.h"

namespace fulmar::cli {

void add_backup_directory(CLI::App& verb, std::string& dir, bool& json) {
    verb.add_option("DIR", dir, "the backup's directory")->required();
    verb.add_flag("--json", json, "one JSON object per line");
}

Result<BackupDirectory> BackupDirectory::open(const std::string& dir, Access access) {
    const std::string advice = ": name the directory into which `fulmar backup run` writes";
    if (std::error_code failed; !std::filesystem::is_directory(dir, failed)) {
        return fail(ErrorCode::kGeneric,
            "cannot open " + dir + " (" + (failed ? failed.message() : "it is no directory") + ")" + advice);
    }
    FULMAR_TRY(storage, ArchiveStorage::open(dir, access == Access::kRead));
    BackupDirectory directory(std::move(storage));
    backup::CatalogLoad& load = directory.load();
    WorkProgress progress;
    run_backup_job(directory.storage(), load,
        [&] { progress.show("reading manifests", load.length_read(), load.length_listed()); });
    if (access != Access::kFill && load.catalog().is_empty() && !load.error()) {
        return fail(ErrorCode::kGeneric, dir + " holds no backup, since it has no manifest" + advice);
    }
    return directory;
}

}  // namespace fulmar::cli
