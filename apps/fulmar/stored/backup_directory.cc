#include "apps/fulmar/stored/backup_directory.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "apps/fulmar/work_progress.h"
#include "backup/new_file.h"
#include "backup/prune.h"

namespace fulmar::cli {

Result<BackupDirectory> BackupDirectory::open(
    const std::string& dir, Access access, std::uint64_t first_manifest) {
    const std::string advice = ": name the directory into which `fulmar backup run` writes";
    if (std::error_code failed; !std::filesystem::is_directory(dir, failed)) {
        return fail(ErrorCode::kGeneric,
            "cannot open " + dir + " (" + (failed ? failed.message() : "it is no directory") + ")" + advice);
    }
    const bool writes = access == Access::kChange || access == Access::kFill;
    FULMAR_TRY(
        storage, ArchiveStorage::open(dir, writes ? ArchiveStorage::Use::kAdd : ArchiveStorage::Use::kRead));
    if (access == Access::kVerify) {
        storage.hub().distrust_cache();
    }
    BackupDirectory directory(dir, std::move(storage));
    const backup::LoadOptions options{.keeps_pruned = !writes && access != Access::kPlan,
        .first_manifest = first_manifest,
        .reads_rules = access != Access::kExport && access != Access::kFill};
    directory.read_manifests(options);
    if (directory.fault()) {
        // `prune` may have removed some between the listing and the reading.
        directory.read_manifests(options);
    }
    if (first_manifest > 1 && directory.catalog().is_empty() && !directory.fault()) {
        return fail(ErrorCode::kGeneric, dir + " ends before " + backup::manifest_name(first_manifest) +
                                             ": give a lower --first-manifest");
    }
    if (access != Access::kFill && directory.catalog().is_empty() && !directory.fault()) {
        return fail(ErrorCode::kGeneric, dir + " holds no backup, since it has no manifest" + advice);
    }
    return directory;
}

Status BackupDirectory::check_presence(const backup::FileEntry& file) const {
    const std::vector<port::DirectoryEntry>& entries = load_->entries();
    const auto listed = std::ranges::lower_bound(entries, file.name, {}, &port::DirectoryEntry::name);
    if (listed != entries.end() && listed->name == file.name && listed->length == file.length) {
        return Done{};
    }
    // A listing may skip a file that is created during it.
    std::error_code failed;
    if (std::filesystem::file_size(std::filesystem::path(dir_) / file.name, failed) == file.length &&
        !failed) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        file.name + (failed ? " is missing" : " has been changed, since it has another length") +
            ": fetch it from a copy of the backup");
}

Status BackupDirectory::check_all_present() const {
    const backup::Catalog& all = load_->catalog();
    const std::uint64_t first_kept = all.prunings().empty() ? 0 : all.prunings().back().first_kept;
    const auto check = [&](const auto& listed) -> Status {
        for (const auto& each : listed) {
            if (each.manifest >= first_kept) {
                FULMAR_TRY_VOID(check_presence(each.file));
            }
        }
        return Done{};
    };
    FULMAR_TRY_VOID(check(all.pieces()));
    FULMAR_TRY_VOID(check(all.member_snapshots()));
    return check(all.application_snapshots());
}

void BackupDirectory::keep_reserve() {
    const std::vector<std::byte> zeros(backup::kReserveLength);
    backup::NewFile file(storage_.hub(), "reserve.new", zeros.size(), backup::NewFile::IfExists::kKeep);
    file.complete(backup::kReserveName, zeros);
    run_backup_job(storage_, file, [] {});
}

void BackupDirectory::read_manifests(const backup::LoadOptions& options) {
    load_ = std::make_unique<backup::CatalogLoad>(storage_.hub(), options);
    WorkProgress progress;
    run_backup_job(storage_, *load_,
        [&] { progress.show("reading the backup", load_->length_read(), load_->length_listed()); });
}

}  // namespace fulmar::cli
