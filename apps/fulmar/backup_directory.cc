#include "apps/fulmar/backup_directory.h"

#include <filesystem>
#include <system_error>

#include "apps/fulmar/backup_verbs.h"
#include "apps/fulmar/work_progress.h"
#include "backup/new_file.h"
#include "backup/prune.h"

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
    directory.read_manifests();
    if (directory.fault()) {
        directory.read_manifests();  // `prune` may have removed some between the listing and the reading.
    }
    if (access != Access::kFill && directory.catalog().is_empty() && !directory.fault()) {
        return fail(ErrorCode::kGeneric, dir + " holds no backup, since it has no manifest" + advice);
    }
    return directory;
}

void BackupDirectory::keep_reserve() {
    const std::vector<std::byte> zeros(backup::kReserveLength);
    backup::NewFile file(storage_.hub(), "reserve.new", zeros.size(), backup::NewFile::IfExists::kKeep);
    file.complete(backup::kReserveName, zeros);
    run_backup_job(storage_, file, [] {});
}

void BackupDirectory::read_manifests() {
    load_ = std::make_unique<backup::CatalogLoad>(storage_.hub());
    WorkProgress progress;
    run_backup_job(storage_, *load_,
        [&] { progress.show("reading manifests", load_->length_read(), load_->length_listed()); });
}

}  // namespace fulmar::cli
