#include "apps/fulmar/cluster/tool_client.h"

#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>
#include <utility>

#include "apps/fulmar/cluster_option.h"
#include "apps/fulmar/stream_options.h"
#include "apps/watch/driver_view.h"
#include "drivers/client_runtime/private_driver.h"
#include "drivers/driver_runtime/media_driver.h"
#include "layout/history.h"

namespace fulmar::cli {

namespace {

constexpr Duration kDriverCheckInterval = milliseconds(100);

/// A process of another container seems to be gone too, but it holds the lock on its directory. The drivers
/// that take no lock are those without a history.
bool was_killed(const watch::DriverView& driver) {
    const std::string history = fmt::format("{}/{}", driver.dir(), layout::kHistoryFileName);
    if (::kill(static_cast<pid_t>(driver.cnc().pid()), 0) == 0 || errno != ESRCH ||
        ::access(history.c_str(), F_OK) != 0) {
        return false;
    }
    const int directory = ::open(driver.dir().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) {
        return false;
    }
    const bool is_free = ::flock(directory, LOCK_SH | LOCK_NB) == 0;
    (void)::close(directory);
    return is_free;
}

}  // namespace

bool is_driver_running(const std::string& dir) {
    const auto driver = watch::DriverView::open(dir);
    const std::int64_t age_ms = driver ? driver->heartbeat_age_ms() : -1;
    return age_ms >= 0 && age_ms <= watch::kDriverSilenceMax && !was_killed(*driver);
}

bool has_driver_ended(const std::string& dir) {
    const auto driver = watch::DriverView::open(dir);
    return !driver || driver->heartbeat_age_ms() < 0 || was_killed(*driver);
}

operator_client::CallResult<Done> DriverCheck::poll(const Client& client) {
    if (client.now() < due_) {
        return Done{};
    }
    due_ = client.now() + kDriverCheckInterval;
    if (!client.terminal_error() && !has_driver_ended(client.dir())) {
        return Done{};
    }
    return Unexpected{operator_client::CallError(operator_client::CallCause::kDriverEnded,
        "this machine's member or driver has ended in " + client.dir() +
            ": ask another member, and look at its status before you repeat a command")};
}

Result<ToolClient> ToolClient::open(const Common& common, std::string_view verb) {
    ToolClient tool;
    Common used = common;
    const auto sealing = drivers::Sealing::of(cluster_in_use());
    if (common.dir == default_directory() &&
        !(is_driver_running(common.dir) && drivers::is_suitable_driver(common.dir, sealing))) {
        watch_signals();  // A signal must not leave the driver's directory behind.
        FULMAR_TRY(driver, drivers::start_driver(drivers::private_driver_options(sealing)));
        tool.driver_ = std::move(driver);
        used.dir = tool.driver_->dir();
    }
    FULMAR_TRY(client, connect(used, verb));
    tool.client_ = std::move(client);
    return tool;
}

void ToolClient::drain() {
    client_.reset();
    if (driver_ != nullptr) {
        (void)driver_->drain();
    }
}

}  // namespace fulmar::cli
