// fulmard: the media driver as a process. Runs until a signal, or a client that may, ends it.
#include <cerrno>
#include <csignal>
#include <poll.h>
#include <sys/eventfd.h>
#include <system_error>
#include <unistd.h>

#include "apps/daemon/invocation.h"
#include "apps/daemon/supervisor.h"
#include "apps/fulmard/event_log.h"
#include "apps/watch/lost_directory.h"
#include "apps/watch/status_pages.h"
#include "config/variables.h"
#include "drivers/driver_runtime/driver_settings.h"
#include "drivers/driver_runtime/idle.h"
#include "drivers/driver_runtime/media_driver.h"
#include "drivers/driver_runtime/privileges.h"
#include "drivers/driver_runtime/signals.h"
#include "drivers/driver_runtime/small_memory.h"
#include "drivers/driver_runtime/version.h"
#include "drivers/output/output.h"
#include "drivers/packet_dpdk/address_hold.h"
#include "fulmar/client.h"

namespace fulmar::fulmard {
namespace {

constexpr int kExitFailed = 1;
constexpr int kExitUsage = 2;

int report(const Error& error, int code) {
    drivers::print_error_line(
        "fulmard: " + (code == 0 ? error.message : config::with_variables(error.message, environ)));
    return code;
}

/// Both ends of one file descriptor; closed with the process.
int stop_event() {
    static const int fd = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return fd;
}

void request_stop() {
    const std::uint64_t one = 1;
    (void)!::write(stop_event(), &one, sizeof one);
}

constexpr const char* kAskedByClient = "a client asked for it";
constexpr const char* kSignal = "signal";
constexpr const char* kDirectoryLost = "its directory is gone";

/// Tells the supervisor for as long as conductor, sender and receiver are at work.
const char* wait_for_end(int signal_fd, MediaDriver& driver, daemon::Supervisor& supervisor,
    const watch::LostDirectory& directory) {
    pollfd watched[2] = {{signal_fd, POLLIN, 0}, {stop_event(), POLLIN, 0}};
    const Duration interval = std::min(supervisor.alive_interval().value_or(seconds(1)), seconds(1));
    const int timeout_ms = static_cast<int>(interval.ns / 1'000'000);
    int events = 0;
    while ((events = ::poll(watched, 2, timeout_ms)) == 0 || (events < 0 && errno == EINTR)) {
        if (directory.is_abandoned()) {
            return kDirectoryLost;
        }
        if (events == 0 && drivers::agents_have_polled(driver)) {
            supervisor.tell_alive();
        }
    }
    return (watched[1].revents & POLLIN) != 0 ? kAskedByClient : kSignal;
}

/// threading=invoker: all agents on this thread. Looks for signals between rounds, more rarely while there is
/// work.
const char* poll_until_end(MediaDriver& driver, config::IdleStrategy strategy, int signal_fd,
    daemon::Supervisor& supervisor, const watch::LostDirectory& directory) {
    drivers::Idle idle(strategy);
    Waiter waiter;
    waiter.watch(driver);
    waiter.watch(signal_fd);
    int rounds = 0;
    while (!driver.terminate_requested()) {
        const int work = driver.poll();
        idle.idle(work, waiter);
        if (work == 0 || ++rounds % 1024 == 0) {
            supervisor.tell_alive();
            if (drivers::is_signalled(signal_fd)) {
                return kSignal;
            }
            if (directory.is_abandoned()) {
                return kDirectoryLost;
            }
        }
    }
    return kAskedByClient;
}

void print_lines(const std::vector<std::string>& lines) {
    for (const std::string& line : lines) {
        drivers::print_line(line);
    }
}

int run(drivers::DriverSettings settings, const watch::HttpOptions& http, const EventLogOptions& events) {
    const int signal_fd = drivers::watch_signals();
    if (signal_fd < 0 || stop_event() < 0) {
        return report(
            {ErrorCode::kGeneric, "cannot watch signals: " + std::generic_category().message(errno)},
            kExitFailed);
    }
    const bool is_polled = settings.threading_mode == config::ThreadingMode::kInvoker;
    const config::IdleStrategy idle = settings.shared_idle;
    drivers::DriverCallbacks callbacks;
    callbacks.on_error = [](const Error& error) {
        // A mistake in a client's channel is no failure of the driver, and Aeron's tests take stderr for one.
        if (error.code == ErrorCode::kInvalidChannel || error.code == ErrorCode::kUnknownHost) {
            drivers::print_line("warning: " + error.message);
        } else {
            (void)report(error, 0);
        }
    };
    callbacks.on_terminate = request_stop;
    callbacks.on_notice = drivers::print_line;
    EventLog event_log(events, settings.notes);
    drivers::hold_addresses();
    auto driver = drivers::start_driver(std::move(settings), std::move(callbacks), is_polled);
    if (!driver) {
        return report(driver.error(), kExitFailed);
    }
    drivers::print_line("fulmard " + drivers::version_text());
    print_lines((*driver)->description());
    const auto pages = watch::serve_pages(http, (*driver)->dir());
    if (!pages) {
        return report(pages.error(), kExitFailed);
    }
    if (const Status logs = event_log.follow((*driver)->dir()); !logs) {
        (void)report({logs.error().code, "event log: " + logs.error().message}, 0);
    }
    const watch::LostDirectory directory((*driver)->dir(), "fulmard");
    drivers::announce_addresses();
    drivers::print_line("ready in " + (*driver)->dir());
    daemon::Supervisor supervisor;
    supervisor.tell_ready();
    const char* why = is_polled ? poll_until_end(**driver, idle, signal_fd, supervisor, directory)
                                : wait_for_end(signal_fd, **driver, supervisor, directory);
    supervisor.tell_ending();
    // It is read before the close, which may delete the directory itself.
    const bool is_abandoned = directory.is_abandoned();
    // A client that ends the driver does so as in Aeron, and has no exit status to look at.
    const std::int64_t left =
        (*driver)->terminate_requested() || is_abandoned ? 0 : drivers::drain_daemon(**driver);
    (*driver)->close();
    if (is_abandoned) {
        return report(directory.error(), kExitFailed);
    }
    if (left > 0) {
        return report({ErrorCode::kGeneric, drivers::undelivered_text(left) +
                                                "; see \"A close reports what is left\" in CHANGELOG.md"},
            kExitFailed);
    }
    drivers::print_line(std::string("ended: ") + why);
    return 0;
}

int main_of(int argc, char** argv) {
    (void)std::signal(SIGHUP, SIG_IGN);  // It has nothing to reload.
    drivers::start_output();
    drivers::raise_file_limit();
    drivers::DriverSettings settings;
    settings.dir = default_directory();
    config::SettingTable table = drivers::driver_setting_table(settings);
    watch::HttpOptions http;
    watch::add_settings(table, http);
    EventLogOptions events;
    add_settings(table, events);
    bool has_timestamps = false;
    daemon::add_timestamps(table, has_timestamps);
    config::SettingsLoader loader(table);
    const auto invocation = daemon::read_invocation(
        {"fulmard", "A media driver for Aeron's protocols, on poll-mode devices or kernel sockets.",
            "Arguments without dashes are Java properties files. Command line > -D > environment > file."},
        argc, argv, environ, loader);
    if (!invocation) {
        return report(invocation.error(), kExitUsage);
    }
    if (invocation->exit_code) {
        return *invocation->exit_code;
    }
    drivers::stamp_lines(has_timestamps);
    if (settings.dir.empty()) {
        settings.dir = default_directory();  // A launcher may leave the variable empty.
    }
    drivers::fit_terms(settings, loader);
    if (const Status sound = drivers::check(settings); !sound) {
        return report(sound.error(), kExitUsage);
    }
    daemon::print_warnings("fulmard", loader.warnings());
    if (invocation->prints_config) {
        daemon::print_config(loader);
    } else if (settings.print_configuration) {
        print_lines(daemon::config_lines(loader));
    }
    if (const Status read = watch::read_token(http); !read) {
        return report(read.error(), kExitUsage);
    }
    if (invocation->prints_config) {
        const Status sound = drivers::check_driver(settings);
        return sound ? 0 : report(sound.error(), kExitUsage);
    }
    for (const std::string& name : loader.unused()) {
        settings.notes.push_back("unused setting: " + name);
    }
    return run(std::move(settings), http, events);
}

}  // namespace
}  // namespace fulmar::fulmard

int main(int argc, char** argv) {
    return fulmar::fulmard::main_of(argc, argv);
}
