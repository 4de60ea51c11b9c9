// fulmar backup run: follows a cluster's log and snapshots into a directory.
#include <algorithm>
#include <csignal>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "apps/daemon/supervisor.h"
#include "apps/fulmar/backup/file_watch.h"
#include "apps/fulmar/backup/members.h"
#include "apps/fulmar/backup/reporter.h"
#include "apps/fulmar/backup/text.h"
#include "apps/fulmar/backup/verbs.h"
#include "apps/fulmar/stored/backup_directory.h"
#include "apps/fulmar/stream_options.h"
#include "archive/catalog.h"
#include "backup/backup_run.h"
#include "backup/prune.h"
#include "base/looks.h"
#include "config/advice_text.h"
#include "drivers/archive_runtime/directory_lock.h"
#include "drivers/files/own_files.h"
#include "drivers/flags/number_flags.h"
#include "drivers/output/output.h"

namespace fulmar::cli {
namespace {

constexpr const char* kRunVerb = "backup run";
constexpr const char* kRunLockName = "backup.lock";

struct BackupRunFlags {
    std::string dir;
    Common common;
    MemberLogin login;
    backup::RunOptions run;
    double piece_interval_s = 5;
    double status_interval_s = 60;
    watch::HttpOptions http;
};

bool may_lack_mount(const backup::BackupRun& run) {
    const std::optional<Error>& error = run.error();
    return error && error->code == ErrorCode::kResourceTemporarilyUnavailable && run.catalog().is_empty();
}

/// Returns the directory and those above it, as far as they do not exist.
std::vector<std::filesystem::path> missing_directories(std::filesystem::path dir) {
    std::vector<std::filesystem::path> missing;
    for (std::error_code failed; dir.has_relative_path() && !std::filesystem::exists(dir, failed);
         dir = dir.parent_path()) {
        missing.push_back(dir);
    }
    return missing;
}

/// Some file systems cannot be mounted on a directory that has entries.
void clear_mount_point(const std::filesystem::path& dir, const std::vector<std::filesystem::path>& created) {
    std::error_code ignored;
    std::filesystem::remove(dir / backup::kReserveName, ignored);
    std::filesystem::remove(dir / kRunLockName, ignored);
    for (const std::filesystem::path& each : created) {
        std::filesystem::remove(each, ignored);
    }
}

/// Polls a backup until it is done, and watches what it stands on.
class BackupLoop {
  public:
    struct Parts {
        const BackupRunFlags& flags;
        const drivers::DirectoryLock& lock;
        Client& client;
        BackupReporter& reporter;
        backup::BackupRun& run;
    };

    explicit BackupLoop(const Parts& parts) : parts_(parts) {}

    /// Returns the exit status.
    int run() {
        supervisor_.tell_ready();
        Waiter& waiter = ArchiveStorage::waiter();
        waiter.watch(parts_.client);
        while (!parts_.run.is_done()) {
            const Instant now = clock_.now();
            const int work = parts_.run.poll(now);
            if (now >= look_at_) {
                look(now);
                look_at_ = now + kLookInterval;
            }
            looks_.on_round(now, work);
            waiter.idle(work, looks_.next());
        }
        supervisor_.tell_ending();
        const backup::RunStatus status = parts_.run.status(clock_.now());
        if (const auto& error = parts_.run.error()) {
            return report(kRunVerb, *error, may_lack_mount(parts_.run) ? kExitFailed : kExitUsage);
        }
        if (failure_) {
            return report(kRunVerb, *failure_);
        }
        parts_.reporter.print_status("ended", status, parts_.run.catalog());
        return kExitPass;
    }

  private:
    static constexpr Duration kLookInterval = milliseconds(50);

    void look(Instant now) {
        supervisor_.tell_alive();
        backup::RunStatus status = parts_.run.status(now);
        if (!status.trouble && !parts_.flags.run.is_once) {
            status.trouble = files_.poll(parts_.run.catalog(), now);
        }
        if (status.trouble) {
            status.trouble->message = config::with_directory(status.trouble->message, "");
        }
        if (!parts_.run.error()) {  // A failed backup must not say that it keeps trying.
            parts_.reporter.update(status, parts_.run.catalog(), now);
        }
        troubled_since_ = status.trouble ? earlier(troubled_since_, now) : Instant::never();
        if (const Status alive = check_client(parts_.client); !alive) {
            fail(alive.error());
        } else if (parts_.lock.is_lost()) {
            fail({ErrorCode::kGeneric, parts_.flags.dir +
                                           " or its lock file was removed or replaced while the " +
                                           "backup ran: put the directory back, and start the backup again"});
        } else if (parts_.flags.run.is_once && status.trouble &&
                   now - troubled_since_ >= parts_.flags.login.timeout()) {
            fail(*status.trouble);
        } else if (stop_requested() && parts_.flags.run.is_once) {
            fail({ErrorCode::kGeneric, "interrupted before the backup was complete: run it again to go on"});
        } else if (stop_requested()) {
            parts_.run.stop();
        }
    }

    void fail(const Error& error) {
        failure_ = failure_.value_or(error);
        parts_.run.stop();
    }

    const Parts parts_;
    BackupFileWatch files_{parts_.flags.dir};
    drivers::SystemClock clock_;
    daemon::Supervisor supervisor_;
    base::DoublingLooks looks_;
    Instant look_at_{};
    Instant troubled_since_ = Instant::never();
    std::optional<Error> failure_;
};

Result<drivers::DirectoryLock> lock_backup(const std::string& dir) {
    std::error_code failed;
    if (std::filesystem::exists(std::filesystem::path(dir) / archive::kCatalogFileName, failed)) {
        return fail(ErrorCode::kGeneric,
            dir + " is the directory of a member or an archive: give the backup one of its own");
    }
    failed = drivers::make_folders(dir);
    if (failed) {
        return fail(ErrorCode::kGeneric,
            "cannot create " + dir + ": " + failed.message() + ": name a directory that this user may write");
    }
    return drivers::DirectoryLock::take(dir, kRunLockName);
}

/// A running backup's own catalog lacks the applications' rules.
Status check_end(const std::string& dir) {
    FULMAR_TRY(directory, BackupDirectory::open(dir, BackupDirectory::Access::kPlan));
    const EndLacks lacks = lacks_at_end(directory.catalog());
    return lacks.errors.empty() ? Status(Done{}) : fail(ErrorCode::kGeneric, lacks.errors.front());
}

Result<int> run_backup(BackupRunFlags& flags) {
    watch_signals();
    (void)std::signal(SIGHUP, SIG_IGN);  // It has nothing to reload.
    FULMAR_TRY_VOID(watch::read_token(flags.http));
    const auto created = missing_directories(flags.dir);
    FULMAR_TRY(lock, lock_backup(flags.dir));
    FULMAR_TRY(directory, BackupDirectory::open(flags.dir, BackupDirectory::Access::kFill));
    if (const auto& fault = directory.fault()) {
        if (directory.storage().hub().disk_failures() > 0) {
            return fail(fault->code, fault->message + ": check the disk and the permissions of " + flags.dir +
                                         ", and start the backup again");
        }
        return report(
            kRunVerb, {fault->code, fault->message + ", or run the backup into a new directory"}, kExitUsage);
    }
    directory.keep_reserve();
    BackupReporter reporter(
        {flags.dir, flags.run.name, flags.common.json, timeout_of(flags.status_interval_s)});
    FULMAR_TRY(members, BackupMembers::open(flags.common, flags.login, true));
    FULMAR_TRY_VOID(reporter.serve(flags.http, watch::page_security(members.client().counters())));
    // Old damage is no reason to lose the new log too.
    const Status is_whole = directory.check_all_present();
    if (!is_whole) {
        reporter.warn(
            is_whole.error().message + "; the backup goes on, and `fulmar backup verify` lists all damage");
    }
    const std::int64_t last_gap_ns = directory.catalog().last_gap_ns();

    backup::RunOptions options = flags.run;
    options.piece_interval = timeout_of(flags.piece_interval_s);
    options.on_notice = [&](const std::string& text) { reporter.notice(text); };
    drivers::SystemClock clock;
    backup::BackupRun run(std::move(options), {members.visitor(), directory.storage().hub(), clock},
        std::move(directory.catalog()));
    const int status = BackupLoop({flags, lock, members.client(), reporter, run}).run();
    if (may_lack_mount(run) && !lock.is_lost()) {
        clear_mount_point(flags.dir, created);
    }
    if (status != kExitPass || !flags.run.is_once) {
        return status;
    }
    // A timer that starts it sees only the exit status.
    if (!run.catalog().gaps().empty() && run.catalog().last_gap_ns() != last_gap_ns) {
        return fail(ErrorCode::kGeneric,
            "the backup is up to date, but has a new gap, because the members had purged log that it lacked: run it more often, "
            "or let them keep more");
    }
    FULMAR_TRY_VOID(check_end(flags.dir));
    return is_whole ? kExitPass : kExitFailed;
}

}  // namespace

Run add_backup_run(CLI::App& backup) {
    auto flags = std::make_shared<BackupRunFlags>();
    auto* verb = backup.add_subcommand(
        "run", "copy the committed log and the snapshots into a directory, and keep following them");
    add_backup_directory(*verb, flags->dir, flags->common.json);
    add_backup_members(*verb, flags->common, flags->login);
    verb->get_option("--timeout")
        ->description("with --once: give up when a trouble has lasted so many seconds");
    verb->add_option(
            "--name", flags->run.name, "the name by which the members know this backup; each needs its own")
        ->capture_default_str()
        ->check(backup_name_check());
    verb->add_flag("--once", flags->run.is_once, "end when the backup has all that is committed now");
    drivers::add_size(*verb, "--piece-size", flags->run.piece_size, "cut a piece of the log at this size")
        ->default_str("16m")
        ->check(CLI::Range(backup::RunOptions::kPieceSizeMin, backup::RunOptions::kPieceSizeMax));
    drivers::add_time(*verb, "--piece-interval", flags->piece_interval_s,
        "cut a piece when its first message has waited so many seconds")
        ->capture_default_str()
        ->check(drivers::positive());
    drivers::add_time(
        *verb, "--status-interval", flags->status_interval_s, "seconds between two lines of status")
        ->capture_default_str()
        ->check(drivers::positive());
    verb->add_flag_callback(
        "--timestamps", [] { drivers::stamp_lines(true); }, drivers::kTimestampsHelp);
    auto* http = verb->add_option("--http", flags->http.address,
        "serve /metrics, /healthz and /readyz at this host:port; a port alone, such as 9470, listens on loopback");
    verb->add_option("--token-file", flags->http.token_file,
            "file with the token that readers have to send as `Authorization: Bearer TOKEN`")
        ->needs(http);
    verb->footer(
        "It ends with status 2 if starting it again cannot help, as after a restore or a retirement.");
    return [flags] {
        const Result<int> status = run_backup(*flags);
        return status ? *status : report(kRunVerb, status.error());
    };
}

}  // namespace fulmar::cli
