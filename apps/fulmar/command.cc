#include "apps/fulmar/command.h"

#include <atomic>
#include <fmt/format.h>
#include <mutex>
#include <nlohmann/json.hpp>
#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "base/printable.h"
#include "fulmar/client.h"

namespace fulmar::cli {

namespace {

int g_stop_fd = -1;
std::atomic<bool> g_is_stop_requested{false};
std::atomic<bool> g_has_printed_json{false};
std::mutex g_last_report_mutex;  // A client's thread reports too.
std::string g_last_report;

void on_signal(int /*signal*/) {
    g_is_stop_requested = true;
    const std::uint64_t one = 1;
    (void)!::write(g_stop_fd, &one, sizeof one);
}

/// Readable once a signal has come. Whoever waits for a terminal is interrupted, and the second signal ends
/// the process wherever it is.
int stop_fd() {
    static const int fd = [] {
        g_stop_fd = ::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
        struct sigaction action {};
        action.sa_handler = on_signal;
        action.sa_flags = static_cast<int>(SA_RESETHAND);
        ::sigaction(SIGINT, &action, nullptr);
        ::sigaction(SIGTERM, &action, nullptr);
        return g_stop_fd;
    }();
    return fd;
}

}  // namespace

void add_dir(CLI::App& verb, std::string& dir) {
    dir = default_directory();
    verb.add_option("--dir", dir, "the driver's directory")->capture_default_str();
}

void add_common(CLI::App& verb, Common& common) {
    add_dir(verb, common.dir);
    verb.add_flag("--json", common.json, "one JSON object per line");
}

int report(std::string_view verb, const Error& error, int status) {
    fmt::print(stderr, "fulmar {}: {}\n", verb, base::printable(error.message));
    const std::lock_guard lock(g_last_report_mutex);
    g_last_report = error.message;
    return status;
}

void print_failure_json(const std::string& message) {
    const std::lock_guard lock(g_last_report_mutex);
    if (!g_has_printed_json && std::ferror(stdout) == 0) {
        print_json({{"pass", false}, {"error", message.empty() ? g_last_report : message}});
    }
}

void print_json(const nlohmann::ordered_json& object) {
    note_json_printed();
    fmt::print("{}\n", object.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
    std::fflush(stdout);
}

void note_json_printed() {
    g_has_printed_json = true;
}

void watch_signals() {
    stop_fd();
}
bool stop_requested() {
    watch_signals();
    return g_is_stop_requested;
}
bool wait_seconds(double seconds) {
    pollfd entry{stop_fd(), POLLIN, 0};
    (void)::poll(&entry, 1, static_cast<int>(seconds * 1000));
    return !stop_requested();
}

std::string time_text(std::int64_t epoch_ms) {
    const time_t seconds = epoch_ms / 1000;
    tm parts{};
    localtime_r(&seconds, &parts);
    char text[32];
    strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S", &parts);
    return fmt::format("{}.{:03}", text, epoch_ms % 1000);
}

}  // namespace fulmar::cli
