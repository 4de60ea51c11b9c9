// fulmar-archive: an archive as a process. Runs until a signal ends it.
#include <cerrno>
#include <mutex>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "apps/daemon/invocation.h"
#include "apps/daemon/reload.h"
#include "apps/daemon/supervisor.h"
#include "apps/fulmar-archive/settings.h"
#include "apps/watch/lost_directory.h"
#include "apps/watch/status_pages.h"
#include "config/variables.h"
#include "drivers/driver_runtime/signals.h"
#include "drivers/driver_runtime/version.h"
#include "drivers/memory_map/system_clock.h"
#include "drivers/output/output.h"
#include "drivers/packet_dpdk/address_hold.h"

namespace fulmar::archived {
namespace {

constexpr int kExitFailed = 1;
constexpr int kExitUsage = 2;
constexpr int kErrorCheckMs = 200;

int report(const Error& error, int code) {
    // What keeps an archive from starting is told by its driver first, perhaps on another thread.
    static std::mutex mutex;
    static std::string last;
    const std::scoped_lock lock(mutex);
    if (const std::string line = config::with_variables(error.message, environ);
        std::exchange(last, line) != line) {
        drivers::print_error_line("fulmar-archive: " + line);
    }
    return code;
}

/// The settings from all their sources, as they are read at the start and for each reload.
struct Configuration {
    Configuration() {
        watch::add_settings(table, http);
        daemon::add_timestamps(table, has_timestamps);
    }
    Configuration(const Configuration&) = delete;  // The table refers to the options.
    Configuration& operator=(const Configuration&) = delete;

    [[nodiscard]] Result<daemon::Invocation> read(int argc, char** argv) {
        return daemon::read_invocation(
            {"fulmar-archive",
                "Records, replays and replicates streams: an archive with its own media driver, or attached "
                "to a running one.",
                "Arguments without dashes are Java properties files. Command line > -D > file > environment "
                "(FULMAR_ARCHIVE_..., AERON_ARCHIVE_...).\n"
                "SIGHUP reads the topics and the credentials-file again.\n"
                "An example: fulmar-archive --archive-dir /data/archive --control-channel "
                "'aeron:udp?endpoint=localhost:8010'"},
            argc, argv, environ, loader);
    }

    drivers::ArchiveOptions options = [] {
        drivers::ArchiveOptions defaults;
        defaults.archive_dir = "aeron-archive";
        defaults.driver.threading = MediaDriverOptions::Threading::kAuto;
        defaults.driver.use_environment = true;
        return defaults;
    }();
    watch::HttpOptions http;
    bool has_timestamps = false;
    config::SettingTable table = setting_table(options);
    config::SettingsLoader loader{table, setting_scope()};
};

struct Reloader {
    void poll(drivers::Archive& archive) {
        if (!hangups.take(drivers::SystemClock().now())) {
            return;
        }
        Configuration fresh;
        if (const auto invocation = fresh.read(argc, argv); !invocation) {
            (void)archive.reload(Unexpected{invocation.error()});
        } else if (archive.reload(fresh.options)) {
            daemon::tell_restart_needs(
                at_start, daemon::values_of(fresh.table), {"credentials-file", "topic", "topics"});
            drivers::print_line("reloaded the logins and the topics");
        }
    }

    int argc;
    char** argv;
    daemon::Hangups hangups{};
    daemon::SettingValues at_start{};
};

/// Polls on this thread; looks for signals between rounds, more rarely while there is work.
void poll_until_signal(drivers::Archive& archive, int signal_fd, daemon::Supervisor& supervisor,
    Reloader& reloader, const watch::LostDirectory& directory) {
    int rounds = 0;
    while (!archive.error() && !directory.is_abandoned()) {
        const int work = archive.poll();
        archive.idle(work);
        if (work == 0 || ++rounds % 1024 == 0) {
            supervisor.tell_alive();
            reloader.poll(archive);
            if (drivers::is_signalled(signal_fd, 0)) {
                return;
            }
        }
    }
}

int run(drivers::ArchiveOptions options, const watch::HttpOptions& http,
    const std::vector<std::string>& unused, Reloader& reloader) {
    const int signal_fd = drivers::watch_signals();
    if (signal_fd < 0) {
        return report(
            {ErrorCode::kGeneric, "cannot watch signals: " + std::generic_category().message(errno)},
            kExitFailed);
    }
    const bool is_inline = options.threading == drivers::ArchiveOptions::Threading::kInline;
    options.server.on_error = [](const Error& error) { (void)report(error, 0); };
    options.driver.on_error = [](const Error& error) { (void)report(error, 0); };
    options.driver.on_notice = drivers::print_line;
    const std::string archive_dir = options.archive_dir;
    drivers::hold_addresses();
    auto archive = drivers::Archive::start(std::move(options));
    if (!archive) {
        return report(archive.error(), kExitFailed);
    }
    drivers::print_line("fulmar-archive " + drivers::version_text());
    for (const std::string& name : unused) {
        drivers::print_line("unused setting: " + name);
    }
    for (const std::string& line : (*archive)->description()) {
        drivers::print_line(line);
    }
    const auto pages = watch::serve_pages(http, (*archive)->driver_dir());
    if (!pages) {
        return report(pages.error(), kExitFailed);
    }
    const watch::LostDirectory directory((*archive)->driver_dir(), "fulmar-archive");
    drivers::announce_addresses();
    drivers::print_line("ready in " + archive_dir);
    daemon::Supervisor supervisor;
    supervisor.tell_ready();
    if (is_inline) {
        poll_until_signal(**archive, signal_fd, supervisor, reloader, directory);
    } else {
        while (!(*archive)->error() && !directory.is_abandoned() &&
               !drivers::is_signalled(signal_fd, kErrorCheckMs)) {
            reloader.poll(**archive);
            if ((*archive)->has_polled()) {
                supervisor.tell_alive();
            }
        }
    }
    supervisor.tell_ending();
    const std::optional<Error> error = directory.is_abandoned() ? directory.error() : (*archive)->error();
    (*archive)->close();
    if (error) {
        return report(*error, kExitFailed);
    }
    drivers::print_line("ended: signal");
    return 0;
}

int main_of(int argc, char** argv) {
    Reloader reloader{argc, argv};
    drivers::start_output();
    Configuration configuration;
    auto& [options, http, has_timestamps, table, loader] = configuration;
    const auto invocation = configuration.read(argc, argv);
    if (!invocation) {
        return report(invocation.error(), kExitUsage);
    }
    if (invocation->exit_code) {
        return *invocation->exit_code;
    }
    drivers::stamp_lines(has_timestamps);
    reloader.at_start = daemon::values_of(table);
    daemon::print_warnings("fulmar-archive", loader.warnings());
    if (invocation->prints_config) {
        daemon::print_config(loader);
    }
    if (const Status sound = complete(loader, options); !sound) {
        return report(sound.error(), kExitUsage);
    }
    if (const Status read = watch::read_token(http); !read) {
        return report(read.error(), kExitUsage);
    }
    if (invocation->prints_config) {
        const Status sound = drivers::Archive::check(std::move(options));
        return sound ? 0 : report(sound.error(), kExitUsage);
    }
    return run(std::move(options), http, loader.unused(), reloader);
}

}  // namespace
}  // namespace fulmar::archived

int main(int argc, char** argv) {
    return fulmar::archived::main_of(argc, argv);
}
