// fulmar metrics: the counters of a driver as Prometheus reads them, once or over HTTP.
#include <fmt/format.h>
#include <memory>
#include <string>

#include "apps/fulmar/command.h"
#include "apps/watch/driver_view.h"
#include "apps/watch/monitor.h"
#include "apps/watch/service/service_pages.h"

namespace fulmar::cli {

namespace {

struct MetricsOptions {
    std::string dir;
    watch::HttpOptions http;
};

Status serve(MetricsOptions& options) {
    FULMAR_TRY_VOID(watch::read_token(options.http));
    watch_signals();
    drivers::PageSecurity security = watch::page_security(options.dir);
    FULMAR_TRY(server, watch::serve_member_pages(options.http, options.dir));
    // The driver may come later, or restart in another round. While it is away, nothing changes.
    while (wait_seconds(1)) {
        const auto driver = watch::DriverView::open(options.dir);
        if (driver && driver->heartbeat_age_ms() >= 0 &&
            watch::page_security(driver->counters()) != security) {
            security = watch::page_security(driver->counters());
            server.reset();
            FULMAR_TRY(next, watch::serve_member_pages(options.http, options.dir));
            server = std::move(next);
        }
    }
    return Done{};
}

int run(MetricsOptions& options) {
    if (!options.http.address.empty()) {
        const Status served = serve(options);
        return served ? kExitPass : report("metrics", served.error());
    }
    const auto driver = watch::DriverView::open(options.dir);
    if (!driver) {
        return report("metrics", driver.error());
    }
    watch::Monitor monitor(options.dir);
    fmt::print("{}", watch::metrics_text(monitor));
    return kExitPass;
}

}  // namespace

Run add_metrics(CLI::App& app) {
    auto options = std::make_shared<MetricsOptions>();
    auto* verb = app.add_subcommand("metrics", "print a driver's counters in Prometheus format");
    add_dir(*verb, options->dir);
    auto* http = verb->add_option("--http", options->http.address,
        "serve the live page, /metrics, /api/overview, /healthz and /readyz at this host:port until "
        "interrupted; a port alone, such as 9464, listens on loopback");
    verb->add_option("--token-file", options->http.token_file,
            "file with the token that readers have to send as `Authorization: Bearer TOKEN`")
        ->needs(http);
    return [options] { return run(*options); };
}

}  // namespace fulmar::cli
