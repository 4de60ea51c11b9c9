#include "apps/watch/service/service_pages.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "apps/watch/service/latency_history.h"
#include "apps/watch/service/service_json.h"
#include "apps/watch/service/service_monitor.h"

namespace fulmar::watch {

Result<std::unique_ptr<drivers::StatusServer>> serve_member_pages(const HttpOptions& options,
    const std::string& dir, WhyNotReady why_not_ready, drivers::StatusServer::Pages more) {
    const auto service = [monitor = std::make_shared<ServiceMonitor>(dir)] {
        std::optional<ServiceView> view = monitor->look();
        if (!view) {
            return nlohmann::ordered_json();
        }
        view->reader.where = " on this member's machine";
        return service_json(*view);
    };
    more["/api/service"] = [service] {
        const nlohmann::ordered_json view = service();
        return view.is_null()
                   ? drivers::StatusPage{.status = 503, .text = "no member of a cluster uses this driver\n"}
                   : json_page(view);
    };
    const auto history = std::make_shared<LatencyHistory>();
    if (!options.address.empty()) {
        history->follow(dir);
    }
    more["/api/latency"] = [history] { return json_page(history->json()); };
    return serve_pages(options, dir, std::move(why_not_ready), {std::move(more), service});
}

}  // namespace fulmar::watch
