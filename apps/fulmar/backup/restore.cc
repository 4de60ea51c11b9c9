// fulmar backup restore: makes the directories of a new cluster from a backup.
#include "backup/restore.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fmt/format.h>
#include <map>
#include <memory>
#include <random>
#include <sys/stat.h>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/fulmar/backup/restore_report.h"
#include "apps/fulmar/backup/verbs.h"
#include "apps/fulmar/stored/backup_directory.h"
#include "apps/fulmar/stored/order_bound.h"
#include "apps/fulmar/work_progress.h"
#include "backup/restore_room.h"
#include "backup/restore_survey.h"
#include "base/parse.h"
#include "drivers/archive_runtime/directory_lock.h"
#include "drivers/files/own_files.h"
#include "drivers/memory_map/user_path.h"
#include "raft/given_up_disks.h"

namespace fulmar::cli {

namespace {

constexpr std::string_view kRestoreVerb = "backup restore";

struct RestoreOptions {
    std::string dir;
    bool json = false;
    std::string to;
    std::string from;
    std::vector<std::string> member_words;
    std::string durability = "quorum";
    std::uint64_t first_manifest = 1;

    backup::RestoreRequest request;
    std::vector<RestoredMember> members;
};

Result<RestoredMember> parse_restored_member(std::string_view word) {
    RestoredMember member;
    const std::string_view id = word.substr(0, word.find('='));
    if (!base::parse_into(id, member.id) || id.size() + 1 >= word.size() || member.id < 0 ||
        member.id >= raft::kGivenUpIds) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "--member: '{}' is not a member's id and directory: write it as 0=/var/lib/fulmar/node",
                word));
    }
    FULMAR_TRY(dir, drivers::expand_home(word.substr(id.size() + 1)));
    member.dir = std::move(dir);
    return member;
}

/// Two spellings of one directory give the same result, also before it exists.
std::filesystem::path real_path_of(const std::string& dir) {
    std::error_code ignored;  // The directory is opened later, which reports what is wrong with it.
    const auto path = std::filesystem::weakly_canonical(std::filesystem::absolute(dir, ignored), ignored);
    return path.empty() ? std::filesystem::path(dir) : path / "";
}

Status complete_restore_options(RestoreOptions& options) {
    FULMAR_TRY(to, parse_to(options.to));
    FULMAR_TRY(from, parse_from(options.from));
    if (to.is(Bound::Kind::kNone)) {
        return fail(ErrorCode::kGeneric, "--to is empty: give an index, a time, or the word end");
    }
    options.request.to = to;
    options.request.from = from;
    for (const std::string& word : options.member_words) {
        FULMAR_TRY(member, parse_restored_member(word));
        for (const RestoredMember& other : options.members) {
            if (other.id == member.id || real_path_of(other.dir) == real_path_of(member.dir)) {
                return fail(ErrorCode::kGeneric,
                    fmt::format(
                        "--member: {}={} repeats the id or the directory of {}={}: give each member its own",
                        member.id, member.dir, other.id, other.dir));
            }
        }
        options.members.push_back(std::move(member));
    }
    return Done{};
}

/// The survey has read only the log after the last member's snapshot.
Status check_needed_files(BackupDirectory& directory, const backup::RestorePlan& plan) {
    for (const backup::Piece& piece : directory.catalog().pieces()) {
        if (piece.end.position > plan.begin.position && piece.begin.position < plan.cut.place.position) {
            if (const Status present = directory.check_presence(piece.file); !present) {
                return fail(present.error().code, present.error().message + backup::kLessLogAdvice);
            }
        }
    }
    const auto check_snapshots = [&](const auto& snapshots) -> Status {
        for (const auto& each : snapshots) {
            if (const Status present = directory.check_presence(each.file); !present) {
                return fail(present.error().code,
                    present.error().message + ", or do without it by --skip " + each.file.name);
            }
        }
        return Done{};
    };
    FULMAR_TRY_VOID(check_snapshots(plan.member_snapshots));
    return check_snapshots(plan.application_snapshots);
}

Result<backup::RestorePlan> survey_backup(BackupDirectory& directory, const backup::RestoreRequest& request) {
    const std::optional<Error>& fault = directory.fault();
    if (fault && request.to.is(Bound::Kind::kEnd)) {
        return fail(fault->code,
            fault->message +
                "; or name a place before it with --to, or begin after it with --first-manifest");
    }
    backup::RestoreSurvey survey(directory.storage().hub(), directory.catalog(), request);
    WorkProgress progress;
    run_backup_job(directory.storage(), survey,
        [&] { progress.show("finding the cut", survey.length_read(), survey.length_to_read()); });
    if (survey.error()) {
        return fail(survey.error()->code,
            survey.error()->message +
                (fault ? "; later manifests are ignored without --first-manifest, because " + fault->message
                       : ""));
    }
    backup::RestorePlan plan = survey.plan();
    FULMAR_TRY_VOID(check_needed_files(directory, plan));
    if (fault) {
        plan.warnings.push_back(
            "later manifests are ignored, and may withdraw a snapshot that is used here: " + fault->message);
    }
    return plan;
}

/// A directory that a restore is about to fill.
struct LockedDirectory {
    drivers::DirectoryLock lock;
    ArchiveStorage storage;
};

/// What the directories so far will add to each disk. It is negative where they free more.  units: bytes
using DiskGrowth = std::map<dev_t, std::int64_t>;

Result<LockedDirectory> lock_empty_directory(const std::string& dir, std::uint64_t room, DiskGrowth& growth) {
    std::error_code failed = drivers::make_folders(dir);
    if (failed) {
        return fail(ErrorCode::kGeneric, failed.message());
    }
    FULMAR_TRY(storage, ArchiveStorage::open(dir, false));
    struct stat status {};
    if (::stat(dir.c_str(), &status) != 0) {
        return fail(ErrorCode::kGeneric, std::generic_category().message(errno));
    }
    std::int64_t& added = growth[status.st_dev];
    added += static_cast<std::int64_t>(room);
    // This comes first, so that somebody else's directory gets no lock file.
    backup::RoomCheck check(storage.hub(), drivers::DirectoryLock::kFileName,
        static_cast<std::uint64_t>(std::max<std::int64_t>(added, 0)));
    storage.run(check);
    if (check.error()) {
        return Unexpected{*check.error()};
    }
    added -= static_cast<std::int64_t>(check.leftover_length());
    FULMAR_TRY(lock, drivers::DirectoryLock::take(dir));
    return LockedDirectory{std::move(lock), std::move(storage)};
}

/// Owns what a restore works on. Its storages end before the job does, whose memory they may still use.
class RestoreRun {
  public:
    explicit RestoreRun(BackupDirectory source) : source_(std::move(source)) {}

    [[nodiscard]] BackupDirectory& source() { return source_; }

    Result<NewHistory> write(const RestoreOptions& options, const backup::RestorePlan& plan) {
        std::random_device device;
        std::uniform_int_distribution<std::uint64_t> nonzero(1);
        backup::Restore::Options how{.targets = {},
            .draw = {.term = nonzero(device),
                .history = {nonzero(device), nonzero(device)},
                .time_ns = drivers::SystemClock().epoch_ms() * 1'000'000},
            .names_disks = options.durability != "memory",
            .lock_name = drivers::DirectoryLock::kFileName};
        DiskGrowth growth;
        for (const RestoredMember& member : options.members) {
            auto target = lock_empty_directory(member.dir, backup::room_for(plan), growth);
            if (!target) {
                return fail(
                    target.error().code, "cannot restore into " + member.dir + ": " + target.error().message);
            }
            how.targets.push_back(
                {member.id, {nonzero(device), nonzero(device)}, &target->storage.hub(), member.dir});
            targets_.push_back(*std::move(target));
        }
        job_ = std::make_unique<backup::Restore>(source_.storage().hub(), source_.catalog(), plan, how);
        WorkProgress progress;
        run_backup_job(source_.storage(), *this,
            [&] { progress.show("restoring", job_->length_copied(), plan.length()); });
        if (job_->error()) {
            return Unexpected{*job_->error()};
        }
        return NewHistory{how.draw.history, job_->term()};
    }

    // It is a job for run_backup_job, which polls the backup's storage.
    void poll() {
        constexpr int kCompletionsMax = 64;
        for (LockedDirectory& target : targets_) {
            (void)target.storage.hub().poll(kCompletionsMax);
        }
        job_->poll(drivers::SystemClock().now());
    }
    [[nodiscard]] bool is_done() const { return job_->is_done(); }

  private:
    std::unique_ptr<backup::Restore> job_;
    BackupDirectory source_;
    std::vector<LockedDirectory> targets_;
};

Status restore_backup(const RestoreOptions& options) {
    FULMAR_TRY(
        source, BackupDirectory::open(options.dir, BackupDirectory::Access::kRead, options.first_manifest));
    RestoreRun run(std::move(source));
    FULMAR_TRY(plan, survey_backup(run.source(), options.request));
    const RestoreReport told(run.source().catalog(), plan, options.members);
    for (const std::string& warning : plan.warnings) {
        (void)report(kRestoreVerb, {ErrorCode::kGeneric, "warning: " + warning});
    }
    if (!options.json) {
        told.print_plan();
    }
    std::optional<NewHistory> made;
    if (!options.members.empty()) {
        FULMAR_TRY(history, run.write(options, plan));
        made = history;
    }
    options.json ? told.print_as_json(made) : told.print_next_steps(made);
    return Done{};
}

}  // namespace

Run add_backup_restore(CLI::App& backup) {
    auto options = std::make_shared<RestoreOptions>();
    auto* verb = backup.add_subcommand("restore", "make the directories of a new cluster from a backup");
    add_backup_directory(*verb, options->dir, options->json);
    verb->add_option("--to", options->to,
            "the last index or time that survives; in a cluster that is no sequencer, a position or a time")
        ->type_name("INDEX|TIME|end")
        ->required();
    verb->add_option("--member", options->member_words,
            "a member of the new cluster and its empty or new directory; repeat it for each member")
        ->type_name("ID=DIR")
        ->allow_extra_args(false);
    verb->add_option("--from", options->from,
            "keep the log from here, or from earlier where an application needs it; by default, what the old "
            "members kept")
        ->type_name("INDEX|TIME|end");
    verb->add_option("--skip", options->request.skipped,
            "do not use this snapshot file of the backup, since it is damaged or wrong; it may be repeated")
        ->type_name("NAME")
        ->allow_extra_args(false);
    verb->add_option("--without", options->request.without,
            "go on although this required application cannot be rebuilt; it may be repeated")
        ->type_name("NAME")
        ->allow_extra_args(false);
    add_first_manifest(*verb, options->first_manifest);
    verb->add_option("--durability", options->durability, "the new members' setting of that name")
        ->check(CLI::IsMember({"quorum", "all", "memory"}))
        ->capture_default_str();
    verb->footer(
        "Without --member it writes nothing, and says what a restore would keep and lose.\n"
        "All directories of a cluster must come from one run: copy them to their machines afterwards.\n"
        "Times are UTC, such as 2026-01-31T12:34:56.789Z, unless they have an offset such as +01:00.");
    return [options] {
        if (const Status valid = complete_restore_options(*options); !valid) {
            return report(kRestoreVerb, valid.error(), kExitUsage);
        }
        const Status done = restore_backup(*options);
        return done ? kExitPass : report(kRestoreVerb, done.error());
    };
}

}  // namespace fulmar::cli
