#include "apps/fulmar/cluster/tool_client.h"

#include <fmt/format.h>
#include <unistd.h>
#include <utility>

#include "apps/fulmar/stream_options.h"
#include "apps/watch/driver_view.h"

namespace fulmar::cli {

namespace {

Result<std::unique_ptr<MediaDriver>> start_own_driver() {
    MediaDriverOptions options;
    options.threading = MediaDriverOptions::Threading::kShared;
    options.dir = fmt::format("/dev/shm/fulmar-{}", ::getpid());
    options.settings = {
        "dir-delete-on-shutdown=true", "term-buffer-sparse-file=true", "counters-buffer-length=1m"};
    return MediaDriver::start(std::move(options));
}

}  // namespace

bool is_driver_running(const std::string& dir) {
    const auto driver = watch::DriverView::open(dir);
    const std::int64_t age_ms = driver ? driver->heartbeat_age_ms() : -1;
    return age_ms >= 0 && age_ms <= watch::kDriverSilenceMax;
}

Result<ToolClient> ToolClient::open(const Common& common, std::string_view verb) {
    ToolClient tool;
    Common used = common;
    if (common.dir == default_directory() && !is_driver_running(common.dir)) {
        watch_signals();  // A signal must not leave the driver's directory behind.
        FULMAR_TRY(driver, start_own_driver());
        tool.driver_ = std::move(driver);
        used.dir = tool.driver_->dir();
    }
    FULMAR_TRY(client, connect(used, verb));
    tool.client_ = std::move(client);
    return tool;
}

}  // namespace fulmar::cli
