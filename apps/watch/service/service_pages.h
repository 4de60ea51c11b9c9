/// Serves the pages of a driver on which a member may work. They include the view of the whole service.
/// threads: pages are made on the server's threads. Only those with that view may wait for the member.
#pragma once

#include <memory>
#include <string>

#include "apps/watch/status_pages.h"

namespace fulmar::watch {

/// It is serve_pages() with `/api/service`, `/api/latency`, the overview's key `service`, and the pages in
/// `more`.
[[nodiscard]] Result<std::unique_ptr<drivers::StatusServer>> serve_member_pages(const HttpOptions& options,
    const std::string& dir, WhyNotReady why_not_ready = {}, drivers::StatusServer::Pages more = {});

}  // namespace fulmar::watch
